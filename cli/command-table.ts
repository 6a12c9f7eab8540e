// All commands, grouped by task in the order of the help. What users seldom type comes last.

import { composeConfigCommand, composeLogsCommand } from './compose/commands/compose.ts';
import { composeBuildCommand } from './compose/commands/compose-build.ts';
import { composeCpCommand } from './compose/commands/compose-cp.ts';
import { composePsCommand } from './compose/commands/compose-ps.ts';
import { composeExecCommands } from './compose/commands/compose-exec.ts';
import { composeLifecycleCommands } from './compose/commands/compose-lifecycle.ts';
import { composeVersionCommands } from './compose/commands/compose-versions.ts';
import { zonesGrowCommand } from './zones/commands/zones-grow.ts';
import type { Command } from './shell/command.ts';
import { alertsCommand } from './health/commands/alerts.ts';
import { alertsSilenceCommand, alertsUnsilenceCommand } from './health/commands/alerts-silence.ts';
import { alertsAllowCommand } from './health/commands/alerts-allow.ts';
import { alertsRulesCommand } from './health/commands/alerts-rules.ts';
import { alertsTestCommand, alertsToCommand } from './health/commands/alerts-to.ts';
import { applyCommand } from './objects/commands/apply.ts';
import { authorityRotateCommand } from './access/commands/authority-rotate.ts';
import { backupCommand } from './backups/commands/backup.ts';
import { backupScheduleCommand } from './backups/commands/backup-schedule.ts';
import {
  certificateListCommand,
  certificateRevokeCommand,
} from './access/commands/certificates.ts';
import { completionCommand } from './shell/commands/completion.ts';
import { cordonCommand, uncordonCommand } from './machines/commands/cordon.ts';
import { cpCommand } from './workloads/commands/cp.ts';
import { createCommands } from './objects/commands/create.ts';
import { createTokenCommand } from './objects/commands/create-token.ts';
import { credentialCommands, credentialTokenCommand } from './compose/commands/credentials.ts';
import { dashboardCommand } from './dashboard/commands/dashboard.ts';
import { dashboardPublishCommand } from './dashboard/commands/dashboard-publish.ts';
import { deleteCommand } from './objects/commands/delete.ts';
import { demoCommand } from './machines/commands/demo.ts';
import { deployCommands } from './compose/commands/deploy.ts';
import { describeCommand } from './objects/commands/describe.ts';
import { diffCommand } from './objects/commands/diff.ts';
import { doctorCommand } from './health/commands/doctor.ts';
import { drainCommand } from './machines/commands/drain.ts';
import { editCommand } from './objects/commands/edit.ts';
import { evacuateCommand } from './zones/commands/evacuate.ts';
import { eventsCommand } from './workloads/commands/events.ts';
import { ingressCommand } from './network/commands/ingress.ts';
import { dnsAddCommand, dnsRemoveCommand } from './network/commands/dns-domains.ts';
import { dnsCommand } from './network/commands/dns.ts';
import { evictionCommand } from './machines/commands/eviction.ts';
import { execCommand } from './workloads/commands/exec.ts';
import { explainCommand } from './objects/commands/explain.ts';
import { exposeCommand } from './objects/commands/expose.ts';
import { getCommand } from './objects/commands/get.ts';
import { installCommand } from './machines/commands/install.ts';
import { uninstallCommand } from './machines/commands/uninstall.ts';
import { kubeconfigCommand } from './access/commands/kubeconfig.ts';
import { annotateCommand, labelCommand } from './objects/commands/label.ts';
import { leaveCommand } from './machines/commands/leave.ts';
import { loginCommand, loginTokenCommand } from './access/commands/login.ts';
import { logoutCommand } from './access/commands/logout.ts';
import { logsCommand } from './workloads/commands/logs.ts';
import { peersCommand } from './health/commands/peers.ts';
import { peersRemoveCommand } from './machines/commands/peers-remove.ts';
import { imagesCommand, imagesSetCommand } from './images/commands/images.ts';
import { imagesLoadCommand, imagesUnloadCommand } from './images/commands/images-load.ts';
import { machinesCommands } from './machines/commands/machines.ts';
import { cloudInitCommand } from './machines/commands/machines-cloud-init.ts';
import { moveCommand } from './zones/commands/move.ts';
import { networkCommand, networkSetCommand } from './network/commands/network.ts';
import { patchCommand } from './objects/commands/patch.ts';
import { portForwardCommand } from './workloads/commands/port-forward.ts';
import { rebalanceCommand } from './machines/commands/rebalance.ts';
import { recoverCommand } from './machines/commands/recover.ts';
import { rejoinCommand } from './machines/commands/rejoin.ts';
import { backupVerifyCommand } from './backups/commands/backup-verify.ts';
import { restoreCommand } from './backups/commands/restore.ts';
import { rolloutCommands } from './workloads/commands/rollout.ts';
import { runCommand } from './workloads/commands/run.ts';
import { scaleCommand } from './workloads/commands/scale.ts';
import { spreadCommand } from './zones/commands/spread.ts';
import { statusCommand } from './health/commands/status.ts';
import { tokenCreateCommand } from './access/commands/token.ts';
import { tokenListCommand, tokenRevokeCommand } from './access/commands/tokens.ts';
import { queryCommand } from './workloads/commands/query.ts';
import { topCommand } from './workloads/commands/top.ts';
import { joinCommand, upCommand } from './machines/commands/up.ts';
import { upgradeCommand, upgradeFinishCommand } from './machines/commands/upgrade.ts';
import { upgradeApplyCommands, upgradeLocalCommand } from './machines/commands/upgrade-apply.ts';
import { userInviteCommand, userListCommand, userRemoveCommand } from './access/commands/user.ts';
import { userOidcCommand } from './access/commands/user-oidc.ts';
import { versionCommand } from './health/commands/version.ts';
import { volumesExportCommand, volumesImportCommand } from './storage/commands/volumes.ts';
import { waitCommand } from './objects/commands/wait.ts';
import { whyCommand } from './health/commands/why.ts';
import { zonesCommand } from './zones/commands/zones.ts';
import { zonesAcceptCommand } from './zones/commands/zones-accept.ts';
import { zonesAllowCommand } from './zones/commands/zones-allow.ts';
import { zonesRecoverCommand, zonesRemoveCommand } from './zones/commands/zones-change.ts';
import { zonesLateCommand } from './zones/commands/zones-late.ts';
import { zonesJoinCommand } from './zones/commands/zones-join.ts';
import { zonesOpenCommand } from './zones/commands/zones-open.ts';
import type { CommandGroups } from './shell/help.ts';
import { protectCommand } from './storage/commands/protect.ts';
import { volumesCommand } from './storage/commands/volumes-list.ts';
import {
  volumesPurgeCommand,
  volumesTrashCommand,
  volumesUndeleteCommand,
} from './storage/commands/volumes-trash.ts';
import { volumesMoveCommand } from './storage/commands/volumes-move.ts';
import { zonesLostCommand } from './zones/commands/zones-lost.ts';
import { composeEnvCommand } from './compose/commands/compose-env.ts';

export const commandGroups: CommandGroups = [
  [
    'Compose projects',
    [
      ...deployCommands,
      composePsCommand,
      composeLogsCommand,
      ...composeExecCommands,
      composeCpCommand,
      composeBuildCommand,
      ...composeLifecycleCommands,
      ...composeVersionCommands,
      composeConfigCommand,
      composeEnvCommand,
      ...credentialCommands,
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
      explainCommand,
    ],
  ],
  ['New objects', [...createCommands, createTokenCommand, runCommand, exposeCommand]],
  [
    'Workloads',
    [
      scaleCommand,
      ...rolloutCommands,
      logsCommand,
      eventsCommand,
      execCommand,
      cpCommand,
      portForwardCommand,
      topCommand,
      queryCommand,
    ],
  ],
  ['Images', [imagesCommand, imagesSetCommand, imagesLoadCommand, imagesUnloadCommand]],
  [
    'Networks and DNS',
    [
      networkCommand,
      networkSetCommand,
      ingressCommand,
      dnsCommand,
      dnsAddCommand,
      dnsRemoveCommand,
    ],
  ],
  [
    'Volumes and backups',
    [
      protectCommand,
      volumesCommand,
      volumesMoveCommand,
      volumesImportCommand,
      volumesExportCommand,
      volumesTrashCommand,
      volumesUndeleteCommand,
      volumesPurgeCommand,
      backupCommand,
      backupScheduleCommand,
      backupVerifyCommand,
      restoreCommand,
    ],
  ],
  [
    'Health and alerts',
    [
      whyCommand,
      doctorCommand,
      peersCommand,
      statusCommand,
      dashboardCommand,
      dashboardPublishCommand,
      alertsCommand,
      alertsToCommand,
      alertsTestCommand,
      alertsRulesCommand,
      alertsSilenceCommand,
      alertsUnsilenceCommand,
      alertsAllowCommand,
    ],
  ],
  [
    'Machines',
    [
      ...machinesCommands,
      cloudInitCommand,
      peersRemoveCommand,
      upgradeCommand,
      ...upgradeApplyCommands,
      upgradeFinishCommand,
      cordonCommand,
      uncordonCommand,
      drainCommand,
      rebalanceCommand,
      evictionCommand,
    ],
  ],
  [
    'Zones',
    [
      zonesCommand,
      spreadCommand,
      moveCommand,
      evacuateCommand,
      zonesOpenCommand,
      zonesLostCommand,
      zonesJoinCommand,
      zonesAllowCommand,
      zonesGrowCommand,
      zonesAcceptCommand,
      zonesLateCommand,
      zonesRemoveCommand,
      zonesRecoverCommand,
    ],
  ],
  [
    'Access',
    [
      userInviteCommand,
      userListCommand,
      userRemoveCommand,
      userOidcCommand,
      loginCommand,
      logoutCommand,
      kubeconfigCommand,
      tokenCreateCommand,
      tokenListCommand,
      tokenRevokeCommand,
      certificateListCommand,
      certificateRevokeCommand,
      authorityRotateCommand,
    ],
  ],
  ['This program', [demoCommand, versionCommand, completionCommand]],
  [
    'On one machine, by hand',
    [
      installCommand,
      uninstallCommand,
      upCommand,
      joinCommand,
      leaveCommand,
      recoverCommand,
      rejoinCommand,
    ],
  ],
  ['Called by other commands', [upgradeLocalCommand, loginTokenCommand, credentialTokenCommand]],
];

export const commands: readonly Command[] = commandGroups.flatMap(([, all]) => all);
