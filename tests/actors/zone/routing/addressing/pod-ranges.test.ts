// Each node has a unique pod range, whichever peer assigns it and however often machines come and go.

import assert from 'node:assert/strict';
import { heldRanges } from '../../../../../actors/objects/routing/node-ranges.ts';
import { networkKey, networkOf } from '../../../../../actors/objects/routing/zone-network.ts';
import { addressingDuties } from '../../../../../actors/zone/routing/addressing/addressing-duties.ts';
import { dutyKey, parseHolder } from '../../../../../actors/zone/duties/duty.ts';
import { createCluster, testNode, type Cluster } from '../../replication/cluster.ts';
import type { ZonePeer } from '../../duties/zone.ts';
import type { ObjectWrite } from '../../../../../actors/objects/objects.ts';

const PEERS = ['one', 'two', 'three'];
const MEMBERS = '/members/';

const machine = (name: string) =>
  testNode(name, { metadata: { annotations: { 'skein.dev/drivers': 'cri' } } });

const clusterOf = (seed: number, usedNetworks: readonly string[] = []): Promise<Cluster> =>
  createCluster(seed, PEERS, {
    node: machine,
    duties: ({ store, objects }) =>
      addressingDuties(store, objects, {
        isMember: (node) => store.view.get(`${MEMBERS}${node}`) !== undefined,
        prefix: MEMBERS,
        usedNetworks: () => usedNetworks,
      }),
  });

const rangesOf = ({ eye }: Cluster): readonly (readonly string[])[] =>
  eye()
    .objects.view.list('Node')
    .map(({ metadata, spec }) => [metadata?.name ?? '', ...(spec?.podCIDRs ?? [])]);

const haveAll = (cluster: Cluster, count: number): boolean => {
  const ranges = rangesOf(cluster);
  return ranges.length === count && ranges.every((node) => node.length > 1);
};

/** Writes through a peer that is not cut off. */
async function write(cluster: Cluster, peer: ZonePeer, change: ObjectWrite): Promise<void> {
  let isDone = false;
  void peer.objects.write([change]).then(({ ok }) => (isDone = ok));
  await cluster.until('it is written', () => isDone);
}

const remove = (cluster: Cluster, name: string, peer = cluster.eye()): Promise<void> => {
  const object = peer.objects.view.get('Node', '', name)!;
  return write(cluster, peer, { type: 'delete', kind: 'Node', object });
};

const set = ({ memory }: Cluster, key: string, value: string): void => {
  memory.apply({ compare: [], success: [{ type: 'put', key, value }] });
};

describe('the ranges of nodes for their pods', () => {
  it('are parts of that of the zone, kept while the machine may come back, then free', async () => {
    const cluster = await clusterOf(1);
    await cluster.until('all have one', () => haveAll(cluster, 3));
    assert.deepEqual(
      new Set(rangesOf(cluster).map(([, range]) => range)),
      new Set(['10.244.0.0/24', '10.244.1.0/24', '10.244.2.0/24']),
    );
    const own = rangesOf(cluster).find(([name]) => name === 'three');
    set(cluster, `${MEMBERS}three`, '');
    await remove(cluster, 'three');
    await cluster.create('Node', machine('four'));
    await cluster.until('the new one has another', () => haveAll(cluster, 3));
    await cluster.create('Node', machine('three'));
    await cluster.until('the old one has its own again', () => haveAll(cluster, 4));
    assert.deepEqual(
      rangesOf(cluster).find(([name]) => name === 'three'),
      own,
    );
    await remove(cluster, 'three');
    assert.equal(heldRanges(cluster.memory.view).size, 4);
    cluster.memory.apply({ compare: [], success: [{ type: 'delete', key: `${MEMBERS}three` }] });
    await cluster.until('it is free', () => heldRanges(cluster.memory.view).size === 3);
  });

  it('are never allocated twice, even if two peers believe that they hold the duty', async () => {
    for (let seed = 2; seed < 5; seed++) {
      const cluster = await clusterOf(seed);
      const holder = () => {
        const lock = cluster.memory.view.get(dutyKey('pod-ranges'));
        return cluster.peers.find(({ name }) => name === parseHolder(lock?.value ?? '')?.peer);
      };
      for (let round = 0; round < 4; round++) {
        await cluster.until('somebody has the duty', () => holder() !== undefined);
        const cut = holder()!;
        const other = cluster.peers.find((peer) => peer !== cut)!;
        // It goes on as if nothing had happened, and another takes over.
        cut.cut(true);
        cluster.memory.apply({
          compare: [],
          success: [{ type: 'delete', key: dutyKey('pod-ranges') }],
        });
        for (const index of [0, 1, 2]) {
          const object = machine(`n${round}-${index}`);
          await write(cluster, other, { type: 'create', kind: 'Node', object });
        }
        cut.cut(false);
        if (round > 0) await remove(cluster, `n${round - 1}-0`, other);
      }
      const count = PEERS.length + 4 * 3 - 3;
      await cluster.until('all have one', () => haveAll(cluster, count));
      const ranges = rangesOf(cluster).map(([, range]) => range);
      assert.equal(new Set(ranges).size, count);
      await cluster.until('no more are held', () => heldRanges(cluster.memory.view).size === count);
    }
  });

  it('are missing, with a message, when none is left, and allocated once a range is added', async () => {
    const cluster = await clusterOf(9);
    await cluster.until('all have one', () => haveAll(cluster, 3));
    const network = (pods: readonly string[]) => JSON.stringify({ pods });
    set(cluster, networkKey, network(['10.244.0.0/23', '10.244.2.0/24']));
    await cluster.create('Node', machine('late'));
    const events = () => cluster.eye().objects.view.list('Event');
    const told = () => events().find(({ reason }) => reason === 'CIDRNotAvailable');
    await cluster.until('that is told', () => told() !== undefined);
    assert.match(told()?.message ?? '', /skein network set --pod-range/);
    set(cluster, networkKey, network(['10.244.0.0/23', '10.244.2.0/24', '10.9.0.0/20']));
    await cluster.until('it has one', () => haveAll(cluster, 4));
    assert.deepEqual(
      rangesOf(cluster).find(([name]) => name === 'late'),
      ['late', '10.9.0.0/24'],
    );
  });

  /** A zone whose three node ranges are allocated, and a fourth node. */
  async function fullCluster(used: readonly string[]): Promise<Cluster> {
    const cluster = await clusterOf(12, used);
    await cluster.until('all have one', () => haveAll(cluster, 3));
    const pods = ['10.244.0.0/23', '10.244.2.0/24'];
    set(cluster, networkKey, JSON.stringify({ pods, growsPods: true, pool: ['10.246.0.9'] }));
    await cluster.create('Node', machine('late'));
    return cluster;
  }

  it('come from a range that the zone adds, outside the networks that are in use', async () => {
    const cluster = await fullCluster(['10.245.0.0/16']);
    await cluster.until('it has one', () => haveAll(cluster, 4));
    assert.deepEqual(networkOf(cluster.memory.view).pods.slice(2), ['10.247.0.0/16']);
    assert.equal(rangesOf(cluster).find(([name]) => name === 'late')?.[1], '10.247.0.0/24');
  });

  it('are missing with the reason, if the zone cannot grow', async () => {
    const cluster = await fullCluster(['0.0.0.0/0']);
    const events = () => cluster.eye().objects.view.list('Event');
    await cluster.until('that is told', () =>
      events().some(({ message }) => /is in use/.test(message ?? '')),
    );
    assert.equal(networkOf(cluster.memory.view).pods.length, 2);
  });

  it('go to a waiting node when another node is permanently gone', async () => {
    const cluster = await clusterOf(11);
    await cluster.until('all have one', () => haveAll(cluster, 3));
    set(cluster, networkKey, JSON.stringify({ pods: ['10.244.0.0/23', '10.244.2.0/24'] }));
    await cluster.create('Node', machine('late'));
    await cluster.until('it has none', () => rangesOf(cluster).length === 4);
    await cluster.run(10_000);
    const free = rangesOf(cluster).find(([name]) => name === 'three')?.[1];
    await remove(cluster, 'three');
    await cluster.until('it has that of the other', () => haveAll(cluster, 3));
    assert.equal(rangesOf(cluster).find(([name]) => name === 'late')?.[1], free);
  });

  it('are of both families where the zone has both', async () => {
    const cluster = await clusterOf(10);
    set(cluster, networkKey, JSON.stringify({ pods: ['10.244.0.0/16', 'fd00:1:2::/48'] }));
    await cluster.until('all have both', () =>
      rangesOf(cluster).every((node) => node.length === 3),
    );
    assert.deepEqual(
      new Set(rangesOf(cluster).map(([, , range]) => range)),
      new Set(['fd00:1:2::/64', 'fd00:1:2:1::/64', 'fd00:1:2:2::/64']),
    );
  });
});
