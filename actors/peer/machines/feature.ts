// The feature of machines that come and go: their download, their removal, and the zone's declaration that it grows.

import { ok, spawnLoop } from '../../../runtime/index.ts';
import { createExecutableDownload } from '../../api/machines/executable-download.ts';
import type { ApiOptions } from '../../api/options.ts';
import {
  growthRecord,
  growthSchema,
  isEphemeralNode,
} from '../../objects/scheduling/zone-growth.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import { zoneSettings, type SettingsObject } from '../../resources/zone-settings.ts';
import { controllerDuty } from '../../zone/duties/controller-actor.ts';
import { goneMachines } from '../../zone/machines/gone-machines.ts';
import { volumeMachinesController } from '../../zone/machines/volume-machines.ts';
import { tokenRecords } from '../../zone/pki/records.ts';
import type { Feature, RunningPeer } from '../feature.ts';
import type { Growth } from '../../objects/scheduling/zone-growth.ts';

const PLURAL = 'growthsettings';

const growthRule: RecordRule = {
  prefix: growthRecord.key,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'user' && behalf.action.resource === PLURAL && behalf.action.verb === 'create'
      ? undefined
      : `only a create of ${PLURAL} may write it`,
};

export function executableDownload({
  ports: { machine, clock },
  parts: { store },
}: RunningPeer): ApiOptions['executable'] {
  const { maintenance } = machine;
  return (
    maintenance &&
    createExecutableDownload({
      architecture: maintenance.architecture,
      open: async () => {
        const { digest } = await maintenance.executable();
        const bytes = maintenance.readExecutable();
        return bytes && { digest, bytes };
      },
      keyOf: (id) => {
        const token = tokenRecords.at(id).read(store.view);
        const isUsable =
          token?.machineLimit !== undefined &&
          token.revokedAtMs === undefined &&
          clock.wallMs() < token.expiresAtMs;
        return isUsable ? token.publicKey : undefined;
      },
    })
  );
}

export const machinesFeature: Feature = {
  duties: ({ parts: { objects } }) => [controllerDuty(volumeMachinesController, objects)],
  recordRules: () => [growthRule],
  start: ({ parts }) => {
    const { store, objects, system } = parts;
    spawnLoop(system.spawn, 'gone-machines', goneMachines(parts));
    const settings = zoneSettings(store, {
      plural: PLURAL,
      singular: 'growthsetting',
      kind: 'GrowthSettings',
      description: 'The machines that an autoscaler adds to this zone. See `skein zones grow`.',
      record: growthRecord,
      spec: growthSchema,
      show: (): Omit<GrowthSettings, 'metadata'> => ({
        spec: growthRecord.read(store.view) ?? {},
        status: { machines: objects.view.list('Node').filter(isEphemeralNode).length },
      }),
      change: (growth) => ok(growth),
    });
    return { resources: [settings] };
  },
};

export type GrowthSettings = SettingsObject<{
  spec: Partial<Growth>;
  status: { machines: number };
}>;
