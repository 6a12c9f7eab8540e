// The rounds of a drain from the dashboard.

import { deepEqual, equal } from 'node:assert/strict';
import type { DrainedPod, Evict } from '../../../cli/dashboard/drain.ts';
import { drainRound, isDrainOver } from '../../../cli/dashboard/drain.ts';
import type { Pod } from '../../../cli/dashboard/objects.ts';

const pod = (name: string, kind?: string, spec: Pod['spec'] = {}): Pod => ({
  metadata: {
    name,
    uid: name,
    namespace: 'shop',
    ownerReferences: kind === undefined ? [] : [{ kind, name, uid: '', controller: true }],
  },
  spec,
});

const AGENT = pod('agent', 'DaemonSet');
const RISKY = [pod('bare'), pod('cache', 'ReplicaSet', { volumes: [{ name: 'a', emptyDir: {} }] })];

const states = (pods: readonly DrainedPod[]): string =>
  pods.map(({ uid, state }) => `${uid} ${state}`).join(', ');

describe('a drain from the dashboard', () => {
  it('retries a refused eviction, and is over when the evicted pods are gone', async () => {
    const [web, db] = [pod('web', 'ReplicaSet'), pod('db', 'StatefulSet')];
    const budget: Evict = async (one) => (one === db ? 'budget' : undefined);
    const first = await drainRound([], [web, db, AGENT], false, budget);
    equal(states(first), 'web terminating, db blocked');
    const second = await drainRound(first, [db, AGENT], false, async () => undefined);
    equal(states(second), 'web evicted, db terminating');
    const third = await drainRound(second, [AGENT], false, budget);
    deepEqual([first, second, third].map(isDrainOver), [false, false, true]);
  });

  it('evicts pods that lose data or are not replaced only if the user accepts that', async () => {
    const evicted: Pod[] = [];
    const evict: Evict = async (one) => void evicted.push(one);
    equal(states(await drainRound([], RISKY, false, evict)), 'bare kept, cache kept');
    equal(evicted.length, 0);
    await drainRound([], [...RISKY, AGENT], true, evict);
    deepEqual(evicted, RISKY);
  });
});
