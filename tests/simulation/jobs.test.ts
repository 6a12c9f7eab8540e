// Jobs in a simulated cluster: each pod is counted once, at whatever point the peer that runs the Job controller dies.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { DUTY_PREFIX, parseHolder } from '../../actors/zone/duties/duty.ts';
import type { Cluster, Member } from './cluster.ts';
import { raiseStage, type Stage } from './stage.ts';

const JOBS = '/apis/batch/v1/namespaces/default/jobs';

const manifest = (name: string, exitCode: number, spec: object) => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name },
  spec: {
    ...spec,
    template: {
      spec: {
        restartPolicy: 'Never',
        terminationGracePeriodSeconds: 1,
        containers: [
          {
            name: 'main',
            image: 'hello',
            command: ['simulate', `exit=${exitCode}`, 'after=700'],
            resources: { requests: { cpu: '50m', memory: '16Mi' } },
          },
        ],
      },
    },
  },
});

const viewOf = ({ cluster }: Stage) => cluster.up()[0]?.life.peer.objects.view;
const isOver = (stage: Stage, name: string): boolean =>
  viewOf(stage)
    ?.get('Job', 'default', name)
    ?.status?.conditions?.some(({ type }) => type === 'Complete' || type === 'Failed') === true;

/** The peer that currently runs the Job controller. */
function holderOf({ cluster }: Stage): Member | undefined {
  const lock = cluster.up()[0]?.life.peer.store.view.get(`${DUTY_PREFIX}job`);
  const holder = parseHolder(lock?.value ?? '')?.peer;
  return cluster.up().find(({ name }) => name === holder);
}

/** Watches all peers. The returned function gives the number of pods that a Job ever had. */
function followPods(cluster: Cluster): (job: string) => number {
  const seen = new Map<string, string>();
  cluster.onUp((_member, { objects }) => {
    objects.view.watch(['Pod'], ({ object }) => {
      const [owner] = object?.metadata?.ownerReferences ?? [];
      if (owner?.kind === 'Job') seen.set(object?.metadata?.uid ?? '', owner.name);
    });
  });
  return (job) => [...seen.values()].filter((name) => name === job).length;
}

describe('Jobs of a simulated cluster', function () {
  it('end with Kubernetes’ counts', async () => {
    const stage = await raiseStage({ seed: 1 });
    await stage.create(JOBS, manifest('sum', 0, { completions: 5, parallelism: 2 }));
    await stage.until('it is over', () => isOver(stage, 'sum'), 30_000);
    const { succeeded, failed, active } = viewOf(stage)!.get('Job', 'default', 'sum')!.status!;
    deepEqual([succeeded, failed, active], [5, undefined, undefined]);
  });

  it('go with their pods when their time is over', async () => {
    const stage = await raiseStage({ seed: 1 });
    const spec = { completions: 2, parallelism: 2, ttlSecondsAfterFinished: 2 };
    await stage.create(JOBS, manifest('sum', 0, spec));
    await stage.until('it is over', () => isOver(stage, 'sum'), 30_000);
    const isGone = (): boolean =>
      viewOf(stage)?.list('Job').length === 0 && viewOf(stage)?.list('Pod').length === 0;
    await stage.until('nothing is left', isGone, 30_000);
  });

  for (const seed of [1, 2, 3]) {
    it(`count each pod once when whoever counts dies after each of its writes (${seed})`, async () => {
      let podsOf = (_job: string): number => 0;
      const stage = await raiseStage({ seed }, (cluster) => (podsOf = followPods(cluster)));
      const { cluster, until, create, isWhole } = stage;
      await create(JOBS, manifest('sum', 0, { completions: 6, parallelism: 2, backoffLimit: 99 }));
      await create(JOBS, manifest('fail', 1, { backoffLimit: 2 }));
      let deaths = 0;
      const revisionOf = (name: string): string | undefined =>
        viewOf(stage)?.get('Job', 'default', name)?.metadata?.resourceVersion;
      while (!isOver(stage, 'sum') || !isOver(stage, 'fail')) {
        const before = [revisionOf('sum'), revisionOf('fail')];
        const hasWritten = (): boolean =>
          (isOver(stage, 'sum') && isOver(stage, 'fail')) ||
          [revisionOf('sum'), revisionOf('fail')].some((now, i) => now !== before[i]);
        await until('somebody writes about a Job', hasWritten, 60_000);
        const victim = holderOf(stage);
        if (victim === undefined) continue;
        deaths++;
        cluster.crash(victim);
        await until('another peer decides', () => holderOf(stage) !== undefined, 20_000);
        cluster.start(victim);
        await until('all are up again', isWhole, 30_000);
      }
      const view = viewOf(stage)!;
      const [sum, fail] = ['sum', 'fail'].map((name) => view.get('Job', 'default', name)!.status!);
      equal(sum!.succeeded, 6);
      equal((sum!.succeeded ?? 0) + (sum!.failed ?? 0), podsOf('sum'));
      equal(fail!.failed, podsOf('fail'));
      ok(deaths > 2, `only ${deaths} deaths`);
    });
  }
});
