// All commands, in the order of the help.

import { composeCommands } from '../commands/compose.ts';
import { zonesGrowCommand } from '../commands/zones-grow.ts';
import type { Command } from './command.ts';
import { alertsCommand } from '../commands/alerts.ts';
import { alertsSilenceCommand, alertsUnsilenceCommand } from '../commands/alerts-silence.ts';
import { alertsAllowCommand } from '../commands/alerts-allow.ts';
import { alertsRulesCommand } from '../commands/alerts-rules.ts';
import { alertsTestCommand, alertsToCommand } from '../commands/alerts-to.ts';
import { applyCommand } from '../commands/apply.ts';
import { authorityRotateCommand } from '../commands/authority-rotate.ts';
import { backupCommand } from '../commands/backup.ts';
import { backupScheduleCommand } from '../commands/backup-schedule.ts';
import { certificateListCommand, certificateRevokeCommand } from '../commands/certificates.ts';
import { completionCommand } from '../commands/completion.ts';
import { cordonCommand, uncordonCommand } from '../commands/cordon.ts';
import { cpCommand } from '../commands/cp.ts';
import { createCommands } from '../commands/create.ts';
import { credentialCommands } from '../commands/credentials.ts';
import { dashboardCommand } from '../commands/dashboard.ts';
import { dashboardPublishCommand } from '../commands/dashboard-publish.ts';
import { deleteCommand } from '../commands/delete.ts';
import { demoCommand } from '../commands/demo.ts';
import { deployCommand, undeployCommand } from '../commands/deploy.ts';
import { describeCommand } from '../commands/describe.ts';
import { diffCommand } from '../commands/diff.ts';
import { doctorCommand } from '../commands/doctor.ts';
import { drainCommand } from '../commands/drain.ts';
import { editCommand } from '../commands/edit.ts';
import { evacuateCommand } from '../commands/evacuate.ts';
import { eventsCommand } from '../commands/events.ts';
import { ingressCommand } from '../commands/ingress.ts';
import { dnsAddCommand, dnsRemoveCommand } from '../commands/dns-domains.ts';
import { dnsCommand } from '../commands/dns.ts';
import { evictionCommand } from '../commands/eviction.ts';
import { execCommand } from '../commands/exec.ts';
import { explainCommand } from '../commands/explain.ts';
import { exposeCommand } from '../commands/expose.ts';
import { getCommand } from '../commands/get.ts';
import { installCommand } from '../commands/install.ts';
import { uninstallCommand } from '../commands/uninstall.ts';
import { kubeconfigCommand } from '../commands/kubeconfig.ts';
import { annotateCommand, labelCommand } from '../commands/label.ts';
import { leaveCommand } from '../commands/leave.ts';
import { loginCommand, loginTokenCommand } from '../commands/login.ts';
import { logoutCommand } from '../commands/logout.ts';
import { logsCommand } from '../commands/logs.ts';
import { peersCommand } from '../commands/peers.ts';
import { peersRemoveCommand } from '../commands/peers-remove.ts';
import { imagesCommand, imagesSetCommand } from '../commands/images.ts';
import { imagesLoadCommand, imagesUnloadCommand } from '../commands/images-load.ts';
import { machinesCommands } from '../commands/machines.ts';
import { moveCommand } from '../commands/move.ts';
import { networkCommand, networkSetCommand } from '../commands/network.ts';
import { patchCommand } from '../commands/patch.ts';
import { portForwardCommand } from '../commands/port-forward.ts';
import { rebalanceCommand } from '../commands/rebalance.ts';
import { recoverCommand } from '../commands/recover.ts';
import { rejoinCommand } from '../commands/rejoin.ts';
import { restoreCommand } from '../commands/restore.ts';
import { rolloutCommands } from '../commands/rollout.ts';
import { runCommand } from '../commands/run.ts';
import { scaleCommand } from '../commands/scale.ts';
import { spreadCommand } from '../commands/spread.ts';
import { statusCommand } from '../commands/status.ts';
import { tokenCreateCommand } from '../commands/token.ts';
import { tokenListCommand, tokenRevokeCommand } from '../commands/tokens.ts';
import { queryCommand } from '../commands/query.ts';
import { topCommand } from '../commands/top.ts';
import { joinCommand, upCommand } from '../commands/up.ts';
import { upgradeCommand, upgradeFinishCommand } from '../commands/upgrade.ts';
import { upgradeApplyCommands } from '../commands/upgrade-apply.ts';
import { userInviteCommand, userListCommand, userRemoveCommand } from '../commands/user.ts';
import { userOidcCommand } from '../commands/user-oidc.ts';
import { versionCommand } from '../commands/version.ts';
import { volumesExportCommand, volumesImportCommand } from '../commands/volumes.ts';
import { waitCommand } from '../commands/wait.ts';
import { whyCommand } from '../commands/why.ts';
import { zonesCommand } from '../commands/zones.ts';
import { zonesAcceptCommand } from '../commands/zones-accept.ts';
import { zonesAllowCommand } from '../commands/zones-allow.ts';
import { zonesRecoverCommand, zonesRemoveCommand } from '../commands/zones-change.ts';
import { zonesLateCommand } from '../commands/zones-late.ts';
import { zonesJoinCommand } from '../commands/zones-join.ts';
import { zonesOpenCommand } from '../commands/zones-open.ts';
import type { CommandGroups } from './help.ts';
import { protectCommand } from '../commands/protect.ts';
import { volumesCommand } from '../commands/volumes-list.ts';
import {
  volumesPurgeCommand,
  volumesTrashCommand,
  volumesUndeleteCommand,
} from '../commands/volumes-trash.ts';
import { volumesMoveCommand } from '../commands/volumes-move.ts';
import { zonesLostCommand } from '../commands/zones-lost.ts';

export const commandGroups: CommandGroups = [
  ['Compose projects', [deployCommand, undeployCommand, ...composeCommands, ...credentialCommands]],
  [
    'Peers',
    [
      upCommand,
      joinCommand,
      ...machinesCommands,
      installCommand,
      uninstallCommand,
      tokenCreateCommand,
      tokenListCommand,
      tokenRevokeCommand,
      peersCommand,
      statusCommand,
      doctorCommand,
      alertsCommand,
      alertsRulesCommand,
      alertsToCommand,
      alertsAllowCommand,
      alertsTestCommand,
      alertsSilenceCommand,
      alertsUnsilenceCommand,
      dashboardCommand,
      dashboardPublishCommand,
      leaveCommand,
      peersRemoveCommand,
      backupCommand,
      restoreCommand,
      backupScheduleCommand,
      protectCommand,
      volumesCommand,
      volumesMoveCommand,
      volumesImportCommand,
      volumesExportCommand,
      volumesTrashCommand,
      volumesUndeleteCommand,
      volumesPurgeCommand,
      networkCommand,
      networkSetCommand,
      ingressCommand,
      dnsCommand,
      dnsAddCommand,
      dnsRemoveCommand,
      imagesCommand,
      imagesSetCommand,
      imagesLoadCommand,
      imagesUnloadCommand,
      authorityRotateCommand,
      upgradeCommand,
      ...upgradeApplyCommands,
      upgradeFinishCommand,
    ],
  ],
  [
    'Users',
    [
      userInviteCommand,
      userListCommand,
      userRemoveCommand,
      userOidcCommand,
      loginCommand,
      loginTokenCommand,
      logoutCommand,
      certificateListCommand,
      certificateRevokeCommand,
    ],
  ],
  [
    'Zones',
    [
      zonesCommand,
      zonesJoinCommand,
      zonesAllowCommand,
      zonesGrowCommand,
      spreadCommand,
      evacuateCommand,
      moveCommand,
      zonesOpenCommand,
      zonesAcceptCommand,
      zonesLateCommand,
      zonesLostCommand,
      zonesRemoveCommand,
      zonesRecoverCommand,
    ],
  ],
  [
    'Objects',
    [
      applyCommand,
      diffCommand,
      deleteCommand,
      getCommand,
      describeCommand,
      labelCommand,
      annotateCommand,
      patchCommand,
      editCommand,
      waitCommand,
      eventsCommand,
      whyCommand,
      explainCommand,
    ],
  ],
  ['New objects', [...createCommands, runCommand, exposeCommand]],
  [
    'Workloads',
    [
      scaleCommand,
      ...rolloutCommands,
      logsCommand,
      execCommand,
      cpCommand,
      portForwardCommand,
      topCommand,
      queryCommand,
    ],
  ],
  ['Nodes', [cordonCommand, uncordonCommand, drainCommand, rebalanceCommand, evictionCommand]],
  ['After a loss, on a stopped peer', [recoverCommand, rejoinCommand]],
  ['Also', [kubeconfigCommand, completionCommand, versionCommand, demoCommand]],
];

export const commands: readonly Command[] = commandGroups.flatMap(([, all]) => all);
