// High-priority pods in a full cluster with all controllers running: they get capacity, and no other pod is disturbed.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { isPodActive } from '../../../../actors/kinds/pod/pod-status.ts';
import { createCluster, testDeployment, type Cluster } from '../replication/cluster.ts';

/** A cluster with 4 CPUs on each node and the priority classes p0 to p3. */
async function fullCluster(seed: number, names: readonly string[]): Promise<Cluster> {
  const cluster = await createCluster(seed, names);
  for (const value of [0, 1, 2, 3]) {
    await cluster.create('PriorityClass', { metadata: { name: `p${value}` }, value });
  }
  return cluster;
}

const deploy = (
  cluster: Cluster,
  name: string,
  replicas: number,
  priorityClassName: string,
  cpu: string,
): Promise<void> => {
  const resources = { requests: { cpu } };
  const spec = { priorityClassName, containers: [{ name: 'a', image: 'x', resources }] };
  const template = { metadata: { labels: { app: name } }, spec };
  return cluster.create('Deployment', testDeployment(name, replicas, { template }));
};

const ready = (cluster: Cluster, app: string): number =>
  cluster.readyPods().filter(({ metadata }) => metadata?.labels?.['app'] === app).length;

/** The messages about pods that had to give way. */
const preempted = (cluster: Cluster): readonly string[] =>
  cluster
    .eye()
    .objects.view.list('Event')
    .filter(({ reason }) => reason === 'Preempted')
    .map(({ message = '' }) => message);

describe('important pods in a full cluster', () => {
  it('preempt as many pods as they need, once', async () => {
    const cluster = await fullCluster(1, ['one', 'two']);
    await deploy(cluster, 'low', 8, 'p0', '1');
    await cluster.until('it is full', () => ready(cluster, 'low') === 8);
    await deploy(cluster, 'high', 3, 'p2', '1');
    await cluster.until('the important ones run', () => ready(cluster, 'high') === 3, 5_000);
    await cluster.run(120_000);
    assert.equal(preempted(cluster).length, 3);
    assert.deepEqual([ready(cluster, 'low'), ready(cluster, 'high')], [5, 3]);
    assert.ok(cluster.pods().every(({ status }) => status?.nominatedNodeName === undefined));
  });

  for (const seed of [1, 2, 3, 4]) {
    it(`preempt only pods whose capacity they then use, and converge (seed ${seed})`, async () => {
      const random = createSeededRandom(seed);
      const cluster = await fullCluster(seed, ['one', 'two', 'three']);
      const below = (limit: number): number => Math.floor(random.float() * limit);
      for (let at = 0; at < 8; at++) {
        const cpu = `${500 * (1 + below(4))}m`;
        await deploy(cluster, `set-${at}`, 1 + below(4), `p${below(4)}`, cpu);
        await cluster.run(below(3_000));
      }
      const bound = new Map<string, string>();
      const note = ({ metadata, spec }: Pod): void => {
        if (spec?.nodeName !== undefined) bound.set(metadata!.uid!, spec.nodeName);
      };
      cluster.pods().forEach(note);
      cluster.eye().objects.view.watch(['Pod'], ({ object }) => object && note(object as Pod));
      await cluster.run(60_000);
      const count = preempted(cluster).length;
      await cluster.run(300_000);
      assert.equal(preempted(cluster).length, count);
      for (const message of preempted(cluster)) {
        const [, uid, node] = /pod (\S+) .* on node (\S+)$/.exec(message)!;
        assert.equal(bound.get(uid!), node, message);
      }
      const waiting = cluster.pods().filter((pod) => isPodActive(pod) && !pod.spec?.nodeName);
      const running = cluster.pods().filter((pod) => isPodActive(pod) && pod.spec?.nodeName);
      const lowest = Math.min(...running.map(({ spec }) => spec!.priority!));
      // No pod stays pending if preempting a single lower-priority pod would have freed enough capacity.
      const sizeOf = (pod: Pod): number =>
        parseInt(pod.spec!.containers[0]!.resources!.requests!['cpu']!, 10);
      for (const pod of waiting) {
        const isHeldBack = running.some(
          (other) => other.spec!.priority! < pod.spec!.priority! && sizeOf(other) >= sizeOf(pod),
        );
        assert.ok(!isHeldBack, `${pod.metadata?.name} waits, and ${lowest} is running`);
      }
    });
  }
});
