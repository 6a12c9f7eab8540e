// The steps of a drain when responses are lost, and when a workload counts as recovered.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import {
  performThroughApi,
  type CallApi,
} from '../../../../actors/objects/maintenance/maintenance-api.ts';
import {
  isMaintenanceOver,
  newMaintenance,
} from '../../../../actors/objects/maintenance/maintenance-record.ts';
import {
  stepMaintenance,
  type MaintenanceHost,
  type MaintenanceProgress,
} from '../../../../actors/objects/maintenance/maintenance-step.ts';
import { hasRecovered } from '../../../../actors/objects/maintenance/workloads.ts';

const podOn = (nodeName: string, uid: string, ready = 'True'): Stored<'Pod'> =>
  ({
    metadata: {
      namespace: 'shop',
      name: 'db-0',
      uid,
      ownerReferences: [{ kind: 'StatefulSet', name: 'db', controller: true }],
    },
    spec: { nodeName },
    status: { conditions: [{ type: 'Ready', status: ready }] },
  }) as Stored<'Pod'>;

/** No eviction gets a response, and the first `lost` have no effect. Resolves with the uids that they named. */
async function drainWithoutResponses(lost: number): Promise<readonly string[]> {
  const node = { metadata: { name: 'm1' }, spec: { unschedulable: true } } as Stored<'Node'>;
  const evicted: string[] = [];
  let pod = podOn('m1', 'old');
  let nowMs = 0;
  const call: CallApi = async ({ body }) => {
    const { deleteOptions } = body as { deleteOptions: { preconditions: { uid: string } } };
    if (evicted.push(deleteOptions.preconditions.uid) > lost) pod = podOn('m2', 'new');
    return { status: 503 };
  };
  const host: MaintenanceHost = {
    nowMs: () => nowMs,
    observe: async () => ({
      nodes: [node],
      podsOn: (name) => (pod.spec?.nodeName === name ? [pod] : []),
      podsOf: () => [pod],
      deployment: () => undefined,
      claim: () => undefined,
      hostsOf: () => [],
      unplaceable: () => [],
      mayMark: () => false,
    }),
    perform: (action, maintenance) =>
      action.type === 'evict'
        ? performThroughApi(call, action, maintenance)
        : assert.fail(action.type),
  };
  const spec = { type: 'drain', machines: ['m1'], timeoutSeconds: 600 } as const;
  let step: MaintenanceProgress = {
    maintenance: newMaintenance('1', spec, { name: 'admin', groups: [] }, nowMs),
    results: new Map(),
    delayMs: 0,
  };
  while (!isMaintenanceOver(step.maintenance)) {
    nowMs += step.delayMs;
    step = await stepMaintenance(host, step.maintenance, step.results);
  }
  assert.equal(step.maintenance.phase, 'done');
  return evicted;
}

describe('a drain', () => {
  it('does not evict the replacement of a pod after a lost response', async () => {
    assert.deepEqual(await drainWithoutResponses(0), ['old']);
  });

  it('repeats an eviction that was lost, also through minutes without a leader', async () => {
    assert.deepEqual(
      await drainWithoutResponses(100),
      Array.from({ length: 101 }, () => 'old'),
    );
  });

  it('waits for a replacement, but not for replicas that were scaled away', () => {
    const ready = podOn('m1', 'a');
    assert.equal(hasRecovered([ready], 2, false), false);
    assert.equal(hasRecovered([ready, podOn('m1', 'b', 'False')], 2, true), false);
    assert.equal(hasRecovered([ready], 2, true), true);
  });
});
