// `skein leave` against a peer that stops answering for the zone before the zone has recorded its departure.

import assert from 'node:assert/strict';
import type { ExtraResource } from '../../actors/api/extra-resources.ts';
import { maintenanceStatus, newMaintenance, type MaintenanceSpec } from '../../actors/index.ts';
import {
  skeinResources,
  type ResourceDependencies,
  type SkeinResourceDependencies,
} from '../../actors/resources/skein-resources.ts';
import { createSystemClock, ok } from '../../runtime/index.ts';
import { recordsOf } from '../actors/objects/view-of.ts';
import { startApiServer } from './api-server.ts';

const USER = { name: 'admin', groups: [] };

/** The real resources of a peer that has no zone behind it. */
function ownResources(): readonly ExtraResource[] {
  const status = () => ({ voters: [], learners: [], witnesses: [] });
  const deps = { mesh: { self: 'id' }, store: { status, view: recordsOf({}) } };
  const ports = { name: 'm1', clock: createSystemClock(), leave: async () => ok(undefined) };
  return skeinResources(
    deps as unknown as ResourceDependencies,
    ports as unknown as SkeinResourceDependencies,
  ).filter(({ plural }) => plural === 'peerstatuses' || plural === 'leaves');
}

describe('skein leave', () => {
  it('succeeds although it never sees the last phases of its maintenance', async () => {
    const own = ownResources();
    const leaves = own.find(({ plural }) => plural === 'leaves')!;
    const maintenances: ExtraResource = {
      plural: 'maintenances',
      singular: 'maintenance',
      kind: 'Maintenance',
      verbs: ['get', 'create'],
      handler: async (request) => {
        if (request.verb === 'get') {
          await leaves.handler(request);
          return new Promise(() => undefined);
        }
        const spec = request.body['spec'] as MaintenanceSpec;
        const status = { ...maintenanceStatus(newMaintenance('a', spec, USER, 0)), isOwn: true };
        return ok({ body: { metadata: { name: 'a' }, spec, status } });
      },
    };
    const api = await startApiServer({ extras: [...own, maintenances] });
    try {
      const { code, out } = await api.skein(['leave']);
      assert.deepEqual({ code, out }, { code: 0, out: 'm1 left\n' });
    } finally {
      await api.close();
    }
  });
});
