// In-place resizing of running pods: the node's allocation and the pod's status, also when peers die meanwhile.

import { deepEqual, equal, match } from 'node:assert/strict';
import type { Stored } from '../../actors/kinds/kinds.ts';
import { allocationKey, readAllocation } from '../../actors/objects/scheduling/allocation.ts';
import { call, type ApiAnswer } from './api-client.ts';
import { raiseStage, type Stage } from './stage.ts';

const PODS = '/api/v1/namespaces/default/pods';
const requests = (cpu: string) => ({ resources: { requests: { cpu } } });

const manifest = (name: string, cpu: string, more: object = {}) => ({
  metadata: { name },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [{ name: 'main', image: 'hello', command: ['serve'], ...requests(cpu), ...more }],
  },
});

const viewOf = ({ cluster }: Stage) => cluster.up()[0]!.life.peer.objects.view;
const podOf = (stage: Stage, name: string): Stored<'Pod'> | undefined =>
  viewOf(stage).get('Pod', 'default', name);
const mainOf = (stage: Stage, name: string) => podOf(stage, name)?.status?.containerStatuses?.[0];
const hasCpu = (stage: Stage, name: string, cpu: string): boolean =>
  (mainOf(stage, name) as { resources?: { requests?: { cpu?: string } } } | undefined)?.resources
    ?.requests?.cpu === cpu;
const resizeOf = (stage: Stage, name: string) =>
  podOf(stage, name)?.status?.conditions?.find(({ type }) => type.startsWith('PodResize'));

/** The pod's CPU allocation in its node's record, in millicores. */
function promised(stage: Stage, name: string): number | undefined {
  const { metadata, spec } = podOf(stage, name)!;
  const { view } = stage.cluster.up()[0]!.life.peer.store;
  return readAllocation(view.get(allocationKey(spec!.nodeName!)))[metadata.uid]?.cpuMillis;
}

async function resize(stage: Stage, name: string, cpu: string): Promise<void> {
  const body = { spec: { containers: [{ ...manifest(name, cpu).spec.containers[0] }] } };
  const asked = { method: 'PATCH', path: `${PODS}/${name}/resize`, body } as const;
  let answer: ApiAnswer | undefined;
  void call(stage.cluster, stage.cluster.up()[0]!, asked).then((given) => (answer = given));
  await stage.until('an answer', () => answer !== undefined, 20_000);
  equal(answer?.status, 200, JSON.stringify(answer?.body));
}

async function stageWith(pods: readonly object[]): Promise<Stage> {
  const stage = await raiseStage({ seed: 1 });
  for (const pod of pods) await stage.create(PODS, pod);
  const isRunning = ({ status }: Stored<'Pod'>): boolean => status?.phase === 'Running';
  const all = () => viewOf(stage).list('Pod', 'default');
  await stage.until(
    'pods run',
    () => all().length === pods.length && all().every(isRunning),
    20_000,
  );
  return stage;
}

describe('running pods of a simulated cluster', function () {
  it('get other resources in place, and their node promises as much', async () => {
    const stage = await stageWith([manifest('p', '200m')]);
    const { containerID, restartCount } = mainOf(stage, 'p')!;
    equal(promised(stage, 'p'), 200);
    for (const [cpu, millis] of [
      ['500m', 500],
      ['100m', 100],
    ] as const) {
      await resize(stage, 'p', cpu);
      await stage.until(cpu, () => hasCpu(stage, 'p', cpu) && !resizeOf(stage, 'p'), 5_000);
      equal(promised(stage, 'p'), millis);
    }
    const now = mainOf(stage, 'p')!;
    deepEqual([now.containerID, now.restartCount], [containerID, restartCount]);
    deepEqual(stage.cluster.failures, []);
  });

  it('wait for room until others leave, and are told when there never will be', async () => {
    // Each machine has one CPU, so no two of these pods fit on the same one.
    const stage = await stageWith(['a', 'b', 'c', 'd'].map((name) => manifest(name, '400m')));
    const all = viewOf(stage).list('Pod', 'default');
    const [one, other] = all.filter((pod) =>
      all.some((more) => more !== pod && more.spec?.nodeName === pod.spec?.nodeName),
    );
    const [name, neighbour] = [one!.metadata.name, other!.metadata.name];
    await resize(stage, name, '800m');
    await stage.until('it waits', () => resizeOf(stage, name) !== undefined, 5_000);
    equal(resizeOf(stage, name)?.type, 'PodResizePending');
    equal(resizeOf(stage, name)?.reason, 'Deferred');
    match(resizeOf(stage, name)?.message ?? '', /cpu, requested: 800, used: 400, capacity: 1000$/);
    deepEqual([promised(stage, name), hasCpu(stage, name, '400m')], [400, true]);
    const path = `${PODS}/${neighbour}`;
    void call(stage.cluster, stage.cluster.up()[0]!, { method: 'DELETE', path });
    await stage.until('it has room', () => hasCpu(stage, name, '800m'), 20_000);
    equal(promised(stage, name), 800);
    await resize(stage, name, '2');
    const isTooMuch = (): boolean => resizeOf(stage, name)?.reason === 'Infeasible';
    await stage.until('it is too much', isTooMuch, 5_000);
    deepEqual([promised(stage, name), hasCpu(stage, name, '800m')], [800, true]);
    await resize(stage, name, '800m');
    await stage.until('all is well', () => resizeOf(stage, name) === undefined, 5_000);
  });

  it('restart when their policy says so', async () => {
    const resizePolicy = [{ resourceName: 'cpu', restartPolicy: 'RestartContainer' }];
    const stage = await stageWith([manifest('p', '200m', { resizePolicy })]);
    await resize(stage, 'p', '300m');
    await stage.until('a restart', () => mainOf(stage, 'p')?.restartCount === 1, 20_000);
    deepEqual([promised(stage, 'p'), hasCpu(stage, 'p', '300m')], [300, true]);
  });

  for (const afterMs of [1, 5, 25, 60]) {
    it(`get there though their peer dies ${afterMs} ms later`, async () => {
      const stage = await stageWith([manifest('p', '200m')]);
      const { cluster, until, pass, isWhole } = stage;
      const voters = (): number => cluster.up()[0]!.life.peer.store.status().voters.length;
      await until('the zone survives a death', () => voters() === 3, 20_000);
      const host = cluster.up().find(({ name }) => name === podOf(stage, 'p')!.spec!.nodeName)!;
      await resize(stage, 'p', '300m');
      await pass(afterMs);
      cluster.crash(host);
      cluster.start(host);
      await until('all are up', isWhole, 30_000);
      await until('it has more', () => hasCpu(stage, 'p', '300m') && !resizeOf(stage, 'p'), 30_000);
      equal(promised(stage, 'p'), 300);
      deepEqual(cluster.failures, []);
    });
  }
});
