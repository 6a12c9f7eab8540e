// Jobs in a full cluster with all controllers running: which run first, which are preempted, and that all get their
// turn.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { JobSpec } from 'kubernetes-types/batch/v1.d.ts';
import { prepareCreate } from '../../../../../actors/kinds/write-preparation.ts';
import { isPodActive, isPodHolding } from '../../../../../actors/kinds/pod/pod-status.ts';
import { createCluster, testDeployment, type Cluster } from '../../replication/cluster.ts';

interface Desired {
  readonly cpu?: string;
  readonly pods?: number;
  /** How long each pod runs. */
  readonly runsForMs?: number;
  readonly desiredItems?: Record<string, string>;
  readonly spec?: Partial<JobSpec>;
}

const RUNS_FOR = 'test/runs-for-ms';

/** Nodes with 4 CPUs each, in a zone where Jobs run. */
async function batchCluster(seed: number, names: readonly string[]): Promise<Cluster> {
  const cluster = await createCluster(seed, names, {
    runsForMs: ({ metadata }) => {
      const text = metadata?.annotations?.[RUNS_FOR];
      return text === undefined ? undefined : Number(text);
    },
  });
  return cluster;
}

function submit(cluster: Cluster, name: string, desired: Desired = {}): Promise<void> {
  const { cpu = '1', pods = 1, runsForMs, desiredItems = {}, spec = {} } = desired;
  const annotations = runsForMs === undefined ? {} : { [RUNS_FOR]: String(runsForMs) };
  const resources = { requests: { cpu } };
  const job = {
    metadata: { name, namespace: 'default', annotations: desiredItems },
    spec: {
      parallelism: pods,
      completions: pods,
      ...spec,
      template: {
        metadata: { annotations },
        spec: { restartPolicy: 'Never', containers: [{ name: 'a', image: 'x', resources }] },
      },
    },
  };
  const nowMs = cluster.eye().simulated.clock.wallMs();
  const prepared = prepareCreate('Job', job, { nowMs, uid: `job-${name}` });
  assert.ok(prepared.ok, prepared.ok ? '' : prepared.message);
  return cluster.create('Job', prepared.object);
}

const podsOf = (cluster: Cluster, job: string): readonly Pod[] =>
  cluster.pods().filter(({ metadata }) => metadata?.labels?.['job-name'] === job);
const running = (cluster: Cluster, job: string): number =>
  podsOf(cluster, job).filter((pod) => isPodActive(pod) && isPodHolding(pod)).length;
const isDone = (cluster: Cluster, job: string): boolean =>
  cluster
    .eye()
    .objects.view.get('Job', 'default', job)
    ?.status?.conditions?.some(({ type }) => type === 'Complete') === true;
const GANG = { 'skein.dev/gang': 'true' };
const GIVES_WAY = { 'skein.dev/gives-way': 'true' };

const deploy = (cluster: Cluster, name: string, replicas: number, cpu: string): Promise<void> => {
  const spec = { containers: [{ name: 'a', image: 'x', resources: { requests: { cpu } } }] };
  const template = { metadata: { labels: { app: name } }, spec };
  return cluster.create('Deployment', testDeployment(name, replicas, { template }));
};

describe('the queue for batch work', () => {
  it('starts Jobs that did not fit in the order in which they came', async () => {
    const cluster = await batchCluster(1, ['one']);
    const names = ['a', 'b', 'c', 'd', 'e'];
    const started: string[] = [];
    cluster.eye().objects.view.watch(['Pod'], ({ object, previous }) => {
      const [now, before] = [object as Pod | undefined, previous as Pod | undefined];
      if (now?.spec?.nodeName === undefined || before?.spec?.nodeName !== undefined) return;
      started.push(now.metadata?.labels?.['job-name'] ?? '');
    });
    for (const name of names) {
      await submit(cluster, name, { cpu: '3', runsForMs: 7_000 });
      await cluster.run(3_000);
    }
    await cluster.until('all are done', () => names.every((name) => isDone(cluster, name)), 90_000);
    assert.deepEqual(started, names);
  });

  it('starts a large Job in the end, though small ones keep coming', async () => {
    const cluster = await batchCluster(2, ['one']);
    let count = 0;
    const trickle = async (): Promise<void> => {
      await submit(cluster, `small-${count++}`, { cpu: '2', runsForMs: 9_000 });
      await cluster.run(4_000);
    };
    while (count < 5) await trickle();
    await submit(cluster, 'large', { cpu: '4', runsForMs: 6_000 });
    await submit(cluster, 'never', { cpu: '5' });
    while (running(cluster, 'large') === 0 && count < 40) await trickle();
    assert.ok(count > 12, `they passed it at first: ${count}`);
    assert.ok(count < 25, `it waited for ${count} others`);
    const before = count;
    while (count < before + 5) await trickle();
    await cluster.run(60_000);
    assert.ok(isDone(cluster, `small-${count - 1}`), 'what can never fit holds up the others');
  });

  it('starts all pods of a gang in one transaction, or none', async () => {
    const cluster = await batchCluster(3, ['one', 'two']);
    await submit(cluster, 'first', { pods: 3, runsForMs: 20_000 });
    await cluster.until('the first runs', () => running(cluster, 'first') === 3);
    const seen: number[] = [];
    cluster.eye().objects.view.watch(['Pod'], () => seen.push(running(cluster, 'gang')));
    await submit(cluster, 'gang', { pods: 6, desiredItems: GANG, runsForMs: 5_000 });
    await cluster.run(10_000);
    const [pod] = podsOf(cluster, 'gang');
    const said = pod?.status?.conditions?.find(({ type }) => type === 'PodScheduled');
    assert.match(said?.message ?? '', /^All pods of its Job must start together\. 0\/2 nodes/);
    assert.ok(seen.every((count) => count === 0));
    await cluster.until('it is done', () => isDone(cluster, 'gang'), 60_000);
    assert.equal(
      seen.find((count) => count > 0),
      6,
    );
  });

  it('lets two gangs that each lost pods not wait for each other', async () => {
    const cluster = await batchCluster(4, ['one', 'two', 'three']);
    for (const name of ['older', 'younger']) {
      await submit(cluster, name, { pods: 3, cpu: '2', desiredItems: GANG });
      await cluster.until(`${name} runs`, () => running(cluster, name) === 3);
      await cluster.run(2_000);
    }
    cluster.kill('three');
    await cluster.until(
      'pods are lost',
      () => running(cluster, 'older') + running(cluster, 'younger') === 4,
      70_000,
    );
    await cluster.until('the older is whole', () => running(cluster, 'older') === 3, 200_000);
    assert.equal(running(cluster, 'younger'), 0);
    await cluster.run(120_000);
    assert.deepEqual([running(cluster, 'older'), running(cluster, 'younger')], [3, 0]);
  });

  it('preempts a preemptible Job for a service, and runs it again later', async () => {
    const cluster = await batchCluster(5, ['one']);
    await submit(cluster, 'stays', { cpu: '1' });
    await submit(cluster, 'yields', {
      cpu: '1',
      pods: 3,
      desiredItems: GIVES_WAY,
      spec: { backoffLimit: 0 },
    });
    await cluster.until(
      'both run',
      () => running(cluster, 'stays') + running(cluster, 'yields') === 4,
    );
    await deploy(cluster, 'web', 2, '1');
    await cluster.until(
      'the service runs',
      () => cluster.readyPods().length === 4 && running(cluster, 'yields') === 1,
      10_000,
    );
    await cluster.run(60_000);
    assert.equal(running(cluster, 'stays'), 1);
    assert.equal(running(cluster, 'yields'), 1);
    assert.equal(podsOf(cluster, 'yields').filter(isPodActive).length, 3);
    const { status } = cluster.eye().objects.view.get('Job', 'default', 'yields')!;
    assert.equal(status?.failed, undefined);
    await cluster.change('Deployment', 'web', (one) => ({
      ...one,
      spec: { ...one.spec!, replicas: 0 },
    }));
    await cluster.until('it is back', () => running(cluster, 'yields') === 3, 20_000);
  });
});
