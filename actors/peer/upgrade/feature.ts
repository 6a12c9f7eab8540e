// The upgrade feature: rolling upgrades and reboots of machines, and the zone's format level.

import { spawnLoop } from '../../../runtime/index.ts';
import type { MachineMaintenance } from '../../node/upgrade/machine-maintenance.ts';
import { ownRebootLoop } from '../../node/upgrade/own-reboot.ts';
import { ownUpgradeLoop, serveReleases } from '../../node/upgrade/own-upgrade.ts';
import { bootFactLoop, kernelRefusal, modulesAtRisk } from '../../node/upgrade/reboot-refusal.ts';
import { membersIn } from '../../resources/health/doctor-dependencies.ts';
import { maintenanceResources } from '../../resources/upgrade/maintenance-resources.ts';
import { upgrades } from '../../resources/upgrade/upgrade-resource.ts';
import { levelRule } from '../../resources/upgrade/upgrade.ts';
import { maintenanceRules, rolloutDuty } from '../../zone/upgrade/rollout-duty.ts';
import type { Feature, RunningPeer, StartedFeature } from '../feature.ts';

function startMaintenance(
  { options, parts, ports: { clock, random }, authorization, holds }: RunningPeer,
  machine: MachineMaintenance,
): StartedFeature {
  const deps = { ...parts, machine, clock, isCoordinatingHold: holds.isCoordinating };
  const { blobs } = machine;
  const risks = { node: options.name, view: parts.objects.view, machine };
  spawnLoop(parts.system.spawn, 'boot-fact', bootFactLoop(parts.mesh, risks));
  spawnLoop(parts.system.spawn, 'own-upgrade', ownUpgradeLoop(deps));
  spawnLoop(
    parts.system.spawn,
    'own-reboot',
    ownRebootLoop({ ...deps, kernelRefusal: () => kernelRefusal(risks) }),
  );
  return {
    resources: maintenanceResources({
      ...parts,
      blobs,
      clock,
      random,
      isAdministrator: authorization.mayAll,
    }),
    survey: async () => ({ lostModules: [...modulesAtRisk(risks)] }),
    prepareStop: serveReleases(deps),
  };
}

export const upgradeFeature: Feature = {
  duties: ({ parts }) => [rolloutDuty(parts)],
  recordRules: ({ authorization }) => [levelRule, ...maintenanceRules(authorization.mayAll)],
  start: (peer) => {
    const { parts, ports } = peer;
    const started = ports.machine.maintenance && startMaintenance(peer, ports.machine.maintenance);
    const level = upgrades({ ...parts, members: () => membersIn(parts.store) });
    return { ...started, resources: [level, ...(started?.resources ?? [])] };
  },
};
