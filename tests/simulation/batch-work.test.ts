// The batch queue in a simulated cluster: a gang is scheduled while leaders die, and a Job is preempted and resumes.

import { deepEqual, equal } from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isPodActive, isPodHolding } from '../../actors/kinds/pod/pod-status.ts';
import type { ObjectView } from '../../actors/objects/objects.ts';
import { DUTY_PREFIX, parseHolder } from '../../actors/zone/duties/duty.ts';
import { call } from './api-client.ts';
import type { Member } from './cluster.ts';
import { raiseStage, type Stage } from './stage.ts';

const JOBS = '/apis/batch/v1/namespaces/default/jobs';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';

const podSpec = (cpu: string, command: readonly string[]) => ({
  terminationGracePeriodSeconds: 1,
  containers: [{ name: 'main', image: 'hello', command, resources: { requests: { cpu } } }],
});

const job = (name: string, pods: number, cpu: string, command: string, desired = '') => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name, annotations: desired === '' ? {} : { [desired]: 'true' } },
  spec: {
    parallelism: pods,
    completions: pods,
    backoffLimit: 0,
    template: { spec: { restartPolicy: 'Never', ...podSpec(cpu, command.split(' ')) } },
  },
});

const running = (view: ObjectView, name: string): number =>
  view
    .list('Pod')
    .filter((pod: Pod) => pod.metadata?.labels?.['job-name'] === name)
    .filter((pod) => isPodActive(pod) && isPodHolding(pod)).length;

const viewOf = ({ cluster }: Stage): ObjectView => cluster.up()[0]!.life.peer.objects.view;

describe('batch work in a simulated cluster', function () {
  it('starts all pods of a gang at one revision, though whoever decides dies', async () => {
    const first = new Set<number>();
    const stage = await raiseStage({ seed: 1 }, (cluster) =>
      cluster.onUp((_member, { objects }) => {
        let hasBegun = false;
        objects.view.watch(['Pod'], () => {
          const count = running(objects.view, 'gang');
          if (count > 0 && !hasBegun) first.add(count);
          hasBegun ||= count > 0;
        });
      }),
    );
    const { cluster, until, create } = stage;
    await until(
      'all vote',
      () => cluster.up().every(({ life }) => life.peer.store.status().voters.length === 3),
      20_000,
    );
    await create(JOBS, job('filler', 3, '600m', 'simulate exit=0 after=15000'));
    await until('it is full', () => running(viewOf(stage), 'filler') === 3, 20_000);
    await create(JOBS, job('gang', 4, '450m', 'simulate', 'skein.dev/gang'));
    const decider = (): Member | undefined => {
      const lock = cluster.up()[0]!.life.peer.store.view.get(`${DUTY_PREFIX}scheduler`);
      const holder = parseHolder(lock?.value ?? '')?.peer;
      return cluster.up().find(({ name }) => name === holder);
    };
    const victim = decider()!;
    cluster.crash(victim);
    await until('another decides', () => decider() !== undefined, 20_000);
    cluster.start(victim);
    await until('the gang runs', () => running(viewOf(stage), 'gang') === 4, 120_000);
    deepEqual([...first], [4]);
  });

  it('lets a Job give way to a service, and brings it back without a failure', async () => {
    const stage = await raiseStage({ seed: 3 });
    const { cluster, until, create } = stage;
    await create(JOBS, job('report', 3, '800m', 'simulate', 'skein.dev/gives-way'));
    await until('it runs', () => running(viewOf(stage), 'report') === 3, 20_000);
    const labels = { app: 'web' };
    const template = { metadata: { labels }, spec: podSpec('600m', ['simulate']) };
    const spec = { replicas: 2, selector: { matchLabels: labels }, template };
    await create(DEPLOYMENTS, { metadata: { name: 'web' }, spec });
    const ready = (): number | undefined =>
      viewOf(stage).get('Deployment', 'default', 'web')?.status?.readyReplicas;
    await until('the service runs', () => ready() === 2, 30_000);
    await until('one pod is left', () => running(viewOf(stage), 'report') === 1, 10_000);
    const patch = { method: 'PATCH', path: `${DEPLOYMENTS}/web`, body: { spec: { replicas: 0 } } };
    let status = 0;
    void call(cluster, cluster.up()[0]!, patch as never).then((answer) => (status = answer.status));
    await until('the service goes', () => status === 200, 10_000);
    await until('it is back', () => running(viewOf(stage), 'report') === 3, 30_000);
    equal(viewOf(stage).get('Job', 'default', 'report')?.status?.failed, undefined);
  });
});
