// Pods that are large together exceed a transaction. They still start and fail over, and hold up no other namespace.

import { deepEqual, equal, match } from 'node:assert/strict';
import { findCondition } from '../../actors/kinds/meta/conditions.ts';
import { raiseScene, type Scene } from './scene.ts';
import { createDeployment, steadyContainer } from './steady-workloads.ts';

const APPS = '/apis/apps/v1/namespaces/default';
const labels = { app: 'large' };

const template = (kilobytes: number, spec: object = {}): object => ({
  metadata: { labels },
  spec: { containers: [{ ...steadyContainer, args: ['x'.repeat(kilobytes * 1_000)] }], ...spec },
});

const create = (scene: Scene, path: string, spec: object): Promise<void> =>
  scene.ask({ method: 'POST', path, body: { metadata: { name: 'large' }, spec } });

/** Large objects are parsed at each read, so the condition is tested only when the store has changed. */
async function until(scene: Scene, what: string, holds: () => boolean): Promise<void> {
  let tested = 0;
  const holdsNow = (): boolean => {
    const isNew = tested < scene.view().revision();
    tested = scene.view().revision();
    return isNew && holds();
  };
  await scene.until(what, holdsNow, 60_000);
}

describe('pods that do not fit into one transaction together', () => {
  const selector = { matchLabels: labels };
  const job = { parallelism: 10, template: template(200, { restartPolicy: 'Never' }) };
  const set = { selector, replicas: 10, template: template(200) };

  for (const [path, spec] of [
    [`${APPS}/deployments`, set],
    [`${APPS}/statefulsets`, { ...set, podManagementPolicy: 'Parallel' }],
    ['/apis/batch/v1/namespaces/default/jobs', job],
  ] as const) {
    it(`start and end for ${path}`, async () => {
      const scene = await raiseScene(1, 1);
      await create(scene, path, spec);
      await until(scene, 'all are ready', () => scene.readyPods().length === 10);
      await scene.ask({ method: 'DELETE', path: `${path}/large?propagationPolicy=Foreground` });
      await until(scene, 'all are gone', () => scene.view().list('Pod').length === 0);
    });
  }

  it('are replaced after a power loss, like the small pods of their node', async () => {
    const scene = await raiseScene(2);
    await create(scene, `${APPS}/replicasets`, { selector, replicas: 15, template: template(400) });
    await scene.ask(createDeployment('shop', 3));
    await until(scene, 'all are ready', () => scene.readyPods().length === 18);
    const lost = scene.withRole('follower');
    scene.cluster.crash(lost, 'power');
    const elsewhere = (): number =>
      scene.readyPods().filter(({ spec }) => spec?.nodeName !== lost.name).length;
    await until(scene, 'all run elsewhere', () => elsewhere() === 18);
    deepEqual(scene.cluster.failures, []);
  });

  it('say so in the status of their owner if not even one fits beside it', async () => {
    const scene = await raiseScene(3, 1);
    await create(scene, `${APPS}/replicasets`, { selector, template: template(900) });
    const failure = () =>
      findCondition(
        scene.view().get('ReplicaSet', 'default', 'large')?.status?.conditions,
        'SyncFailure',
      );
    await until(scene, 'it says why', () => failure() !== undefined);
    match(failure()!.message!, /over the limit of 1572864/);
    const body = { spec: { template: template(1) } };
    await scene.ask({ method: 'PATCH', path: `${APPS}/replicasets/large`, body });
    await until(scene, 'its pod is ready', () => scene.readyPods().length === 1);
    await scene.pass(1_000);
    equal(failure(), undefined);
  });
});
