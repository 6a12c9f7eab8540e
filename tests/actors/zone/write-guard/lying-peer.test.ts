// A malicious member lies to the leader, in a zone of whole peers. It can write its own records and nothing else.

import assert from 'node:assert/strict';
import { dutiesHeldBy, dutyKey } from '../../../../actors/zone/duties/duty.ts';
import { allocationKey } from '../../../../actors/objects/scheduling/allocation.ts';
import { formatBehalf, type Behalf } from '../../../../actors/objects/store/write-origin.ts';
import type { Result } from '../../../../runtime/index.ts';
import { createCluster, type Cluster, type UpMember } from '../../../simulation/cluster.ts';

async function settled<T>({ simulation }: Cluster, work: Promise<T>): Promise<T> {
  let isDone = false;
  const done = work.finally(() => (isDone = true));
  assert.ok(await simulation.run({ until: () => isDone, limitMs: 60_000 }), 'it is answered');
  return done;
}

async function threePeers(): Promise<Cluster> {
  const cluster = createCluster({ seed: 7, size: 3 });
  for (const member of cluster.members()) cluster.start(member);
  const isWhole = (): boolean =>
    cluster.up().length === 3 &&
    cluster.up().every(({ life }) => {
      const { store, objects } = life.peer;
      const { leader, voters } = store.status();
      const nodes = objects.view.list('Node').length;
      return leader !== undefined && voters.length === 3 && nodes === 3;
    });
  const { simulation } = cluster;
  assert.ok(await simulation.run({ until: isWhole, limitMs: 120_000 }), 'three peers are one zone');
  // Duties find their holders.
  await simulation.run({ untilMs: simulation.nowMs() + 10_000 });
  return cluster;
}

describe('a peer that lies to the leader', () => {
  it('is refused all that is not its own, also in the names of others, and is told why', async () => {
    const cluster = await threePeers();
    const refusals: unknown[] = [];
    cluster.onLine((_member, level, message) => {
      if (level === 'warn' && message === 'a write was refused by the leader')
        refusals.push(message);
    });
    const leaderOf = ({ life }: UpMember) => life.peer.store.status().role === 'leader';
    const liar = cluster.up().find((member) => !leaderOf(member))!;
    const leader = cluster.up().find(leaderOf)!;
    const { store, objects } = liar.life.peer;
    const put = (key: string, behalf?: Behalf): Promise<Result<unknown>> =>
      store.transact(
        {
          compare: [{ target: 'mod', key, is: '=', to: store.view.get(key)?.modRevision ?? 0 }],
          success: [{ type: 'put', key, value: '{}' }],
        },
        behalf === undefined ? {} : { onBehalfOf: formatBehalf(behalf) },
      );
    const action = {
      verb: 'create',
      group: '',
      resource: 'secrets',
      subresource: '',
      namespace: 'default',
      name: '',
    };
    const secret = '/registry/secrets/default/stolen';
    const theirs = leader.name;
    const lies: readonly Promise<Result<unknown>>[] = [
      put(secret),
      put(secret, { type: 'user', user: { name: 'bob', groups: [] }, action }),
      put(secret, { type: 'duty', duty: 'scheduler' }),
      put(secret, { type: 'leader' }),
      put(secret, { type: 'authority' }),
      put(`/registry/nodes/${theirs}`),
      put(allocationKey(theirs)),
      put(dutyKey('deployment')),
      put('/skein/cluster'),
    ];
    for (const lie of lies) {
      const told = await settled(cluster, lie);
      assert.ok(!told.ok && told.error.details['reason'] === 'judged', JSON.stringify(told));
    }
    assert.equal(store.view.get(secret), undefined);
    assert.equal(refusals.length, 1, 'one line, however many lies');

    // Nor does it take duties from others by ending their leases.
    const held = cluster
      .up()
      .filter(({ name }) => name !== liar.name)
      .flatMap(({ name }) => dutiesHeldBy(store.view, name));
    assert.ok(held.length > 0);
    const ended = await settled(cluster, store.revokeLease(held[0]!.lease));
    assert.ok(!ended.ok && ended.error.code === 'forbidden', JSON.stringify(ended));
    assert.equal(store.view.get(held[0]!.key)?.createRevision, held[0]!.createRevision);

    const own = objects.view.get('Node', '', liar.name)!;
    const labelled = { ...own, metadata: { ...own.metadata, labels: { mine: 'yes' } } };
    const written = objects.write([{ type: 'update', kind: 'Node', object: labelled }]);
    assert.ok((await settled(cluster, written)).ok, 'its own Node it writes');
    assert.deepEqual(cluster.failures, []);
  });
});
