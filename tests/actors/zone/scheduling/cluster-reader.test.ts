// The scheduler's view follows what changes, though it looks at nothing else.

import { deepEqual, equal } from 'node:assert/strict';
import { allocationKey } from '../../../../actors/objects/scheduling/allocation.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { createClusterReader } from '../../../../actors/zone/scheduling/cluster-reader.ts';
import { createPodCounts } from '../../../../actors/zone/scheduling/affinity/pod-counts.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { testNode } from '../replication/cluster.ts';

const load = { cpu: 0.5, memory: 0.25 };

async function zone() {
  const store = createMemoryStore();
  const objects = createObjects(store);
  const reader = createClusterReader({
    objects: objects.view,
    records: store.view,
    podCounts: createPodCounts(objects.view),
    nominated: () => [],
    mesh: { member: () => undefined, memberNamed: () => ({ facts: { load } }) as never },
  });
  objects.view.watch(['Node'], reader.follow);
  const nodes = () => reader.read(0).nodes;
  const used = (): Record<string, number> =>
    Object.fromEntries(nodes().map(({ traits, use }) => [traits.name, use.cpuMillis]));
  const record = async (node: string, cpuMillis?: number): Promise<void> => {
    const key = allocationKey(node);
    const value = JSON.stringify({ pod: { cpuMillis, memoryBytes: 0, hostPorts: [] } });
    const success = [
      cpuMillis === undefined
        ? ({ type: 'delete', key } as const)
        : ({ type: 'put', key, value } as const),
    ];
    const result = await store.transact({ compare: [], success });
    equal(result.ok, true);
    reader.followRecord(node);
  };
  for (const name of ['a', 'b']) {
    await objects.write([{ type: 'create', kind: 'Node', object: testNode(name) }]);
  }
  return { objects, nodes, used, record };
}

describe('the view of the scheduler', () => {
  it("follows a node's allocations as they are added and released", async () => {
    const { used, record } = await zone();
    deepEqual(used(), { a: 0, b: 0 });
    await record('a', 100);
    deepEqual(used(), { a: 100, b: 0 });
    await record('a', 300);
    await record('b', 50);
    deepEqual(used(), { a: 300, b: 50 });
    await record('a');
    deepEqual(used(), { a: 0, b: 50 });
  });

  it('has new nodes with their records, changed ones, and no deleted ones', async () => {
    const { objects, nodes, used, record } = await zone();
    await record('c', 70);
    await objects.write([{ type: 'create', kind: 'Node', object: testNode('c') }]);
    deepEqual(used(), { a: 0, b: 0, c: 70 });
    const node = objects.view.get('Node', '', 'b')!;
    const object = { ...node, spec: { ...node.spec, unschedulable: true } };
    await objects.write([{ type: 'update', kind: 'Node', object }]);
    deepEqual(
      nodes().map(({ traits }) => traits.isCordoned),
      [false, true, false],
    );
    await objects.write([
      { type: 'delete', kind: 'Node', object: objects.view.get('Node', '', 'a')! },
    ]);
    deepEqual(used(), { b: 0, c: 70 });
  });

  it('is the same while nothing changes, except for the load from gossip', async () => {
    const { nodes } = await zone();
    equal(nodes(), nodes());
    deepEqual(nodes()[0]!.load(), load);
  });
});
