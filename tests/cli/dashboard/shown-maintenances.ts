// Maintenances for the dashboard to show. The real plan runs against the fixture's API, one round for each poll.

import type { ExtraResource } from '../../../actors/api/extra-resources.ts';
import { callOwnApi } from '../../../actors/api/request/own-calls.ts';
import { performThroughApi } from '../../../actors/objects/maintenance/maintenance-api.ts';
import {
  maintenanceRecords,
  type Maintenance,
} from '../../../actors/objects/maintenance/maintenance-record.ts';
import {
  stepMaintenance,
  type MaintenanceHost,
  type MaintenanceProgress,
} from '../../../actors/objects/maintenance/maintenance-step.ts';
import { viewFacts } from '../../../actors/objects/maintenance/view-facts.ts';
import { maintenances } from '../../../actors/resources/maintenance/maintenance-resource.ts';
import { operations } from '../../../actors/resources/maintenance/operations-resource.ts';
import { createMemoryStore } from '../../actors/objects/memory-store.ts';
import { createTestClock, createTestRandom } from '../../actors/api/api-fixture.ts';
import type { ApiServer } from '../api-server.ts';

type Fixture = ApiServer['fixture'];

const hostOf = ({ options: { objects }, gateway, clock, json }: Fixture): MaintenanceHost => ({
  nowMs: () => clock.wallMs(),
  observe: async () => ({
    ...viewFacts(objects.view),
    mayMark: () => false,
    unplaceable: () => [],
  }),
  perform: async (action, maintenance) => {
    if (action.type === 'evict' || action.type === 'check-eviction')
      return performThroughApi(callOwnApi(gateway, maintenance.user), action, maintenance);
    if (action.type === 'update-node')
      await json('PUT', `/api/v1/nodes/${action.node.metadata.name}`, action.node);
    return { type: 'ok' };
  },
});

export function shownMaintenances(fixtureOf: () => Fixture): readonly ExtraResource[] {
  const store = createMemoryStore();
  const resource = maintenances({
    store,
    authorization: {
      authorize: (...asked) => fixtureOf().options.authorization.authorize(...asked),
    } as Fixture['options']['authorization'],
    peerNamed: (name) => name,
    clock: createTestClock(),
    random: createTestRandom(),
  });
  const results = new Map<string, MaintenanceProgress['results']>();
  const advance = async (before: Maintenance): Promise<void> => {
    const step = await stepMaintenance(hostOf(fixtureOf()), before, results.get(before.id));
    results.set(before.id, step.results);
    store.apply({ compare: [], success: [maintenanceRecords.at(before.id).put(step.maintenance)] });
    if (step.delayMs === 0) await advance(step.maintenance);
  };
  const handler: ExtraResource['handler'] = async (request) => {
    for (const maintenance of maintenanceRecords.list(store.view).values())
      await advance(maintenance);
    return resource.handler(request);
  };
  return [{ ...resource, handler }, operations(store.view)];
}
