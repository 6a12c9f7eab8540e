// Peers that are stopped and started again, and Nodes that are deleted, in a cluster of whole peers in virtual time.

import { deepEqual, equal } from 'node:assert/strict';
import { isPodActive } from '../../actors/kinds/pod/pod-status.ts';
import type { Cluster, Member } from './cluster.ts';
import { settledCluster } from './settled-cluster.ts';

const isNodeLost = (cluster: Cluster, { name }: Member): boolean =>
  cluster
    .up()
    .every(({ life }) =>
      life.peer.objects.view
        .get('Node', '', name)
        ?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'Unknown'),
    );

describe('a peer that is stopped', () => {
  it('finds its pods where they were when it is back, each of three in turn', async () => {
    const { cluster, until, areAllReady, uids } = await settledCluster(11);
    const before = uids();
    for (const member of cluster.members()) {
      const running = member.machine.containers.running().length;
      let hasStopped = false;
      void cluster.stop(member).then(() => (hasStopped = true));
      await until('stopped', () => hasStopped);
      equal(member.machine.containers.running().length, running);
      // Longer than the time after which a peer counts as dead.
      await until('held for lost', () => isNodeLost(cluster, member));
      await cluster.simulation.run({ untilMs: cluster.simulation.nowMs() + 10_000 });
      cluster.start(member);
      await until('back', () => cluster.up().length === 3 && areAllReady());
    }
    deepEqual(uids(), before);
  });

  it('is replaced when it does not come back', async () => {
    const { cluster, until, view } = await settledCluster(12);
    const [, , member] = cluster.members() as [Member, Member, Member];
    void cluster.stop(member);
    await until('replaced', () => {
      const nodes = view()
        .list('Pod', 'default')
        .filter(isPodActive)
        .map(({ spec }) => spec?.nodeName);
      return nodes.length === 6 && !nodes.includes(member.name) && !nodes.includes(undefined);
    });
  });
});

describe('a Node that is deleted while its peer lives', () => {
  it('is there again, and gets pods', async () => {
    const { cluster, until, ask, view, areAllReady } = await settledCluster(13);
    const { name } = cluster.members()[1]!;
    const uid = view().get('Node', '', name)!.metadata?.uid;
    await ask({ method: 'DELETE', path: `/api/v1/nodes/${name}` });
    const now = () => view().get('Node', '', name)?.metadata?.uid;
    await until('made anew', () => now() !== undefined && now() !== uid);
    await until('six pods ready again', areAllReady);
    equal(cluster.failures.length, 0);
  });
});
