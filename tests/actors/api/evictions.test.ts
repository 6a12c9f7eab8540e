// Evictions check the disruption budget first, and no two of them use the same allowed disruption.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { PodDisruptionBudgetStatus } from 'kubernetes-types/policy/v1.d.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { SINGLE_WRITER } from '../../../actors/kinds/pod/single-writer.ts';
import { bodyOf } from '../../../actors/api/request/api-request.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import type { Status } from '../../../actors/api/status.ts';
import { reconcileDisruption } from '../../../actors/zone/replication/disruption/disruption-controller.ts';
import { createSeededRandom } from '../../../runtime/index.ts';
import { createFixture, deployment, pod, type Fixture } from './api-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';
const BUDGETS = '/apis/policy/v1/namespaces/default/poddisruptionbudgets';

describe('evictions', () => {
  let fixture: Fixture;
  beforeEach(async () => {
    fixture = await createFixture();
  });

  const setReady = async (name: string, status: 'True' | 'False' = 'True'): Promise<void> => {
    const objects = createObjects(fixture.store);
    const known = objects.view.get('Pod', 'default', name) as Pod;
    const object: Pod = {
      ...known,
      spec: { ...known.spec!, nodeName: 'n1' },
      status: { phase: 'Running', conditions: [{ type: 'Ready', status }] },
    };
    assert.ok((await objects.write([{ type: 'update', kind: 'Pod', object }])).ok);
  };
  const runPods = async (count: number, more: JsonObject = {}): Promise<void> => {
    for (let i = 0; i < count; i++) {
      const metadata = { name: `p${i}`, labels: { app: 'web' }, ...more };
      await fixture.json('POST', PODS, pod(`p${i}`, { metadata }));
      await setReady(`p${i}`);
    }
  };
  const count = async (name = 'web'): Promise<PodDisruptionBudgetStatus> => {
    const { clock } = fixture;
    const objects = createObjects(fixture.store);
    const moment = { nowMs: clock.wallMs(), random: createSeededRandom(1) };
    const { writes } = reconcileDisruption(
      objects.view,
      fixture.store.view,
      `default/${name}`,
      moment,
    );
    if (writes.length > 0) assert.ok((await objects.write(writes)).ok);
    return objects.view.get('PodDisruptionBudget', 'default', name)!.status!;
  };
  const budget = async (spec: JsonObject): Promise<void> => {
    const selector = { matchLabels: { app: 'web' } };
    const body = { metadata: { name: 'web' }, spec: { selector, ...spec } };
    assert.equal((await fixture.ask('POST', BUDGETS, body)).status, 201);
  };
  const evict = async (name: string, by: Fixture = fixture): Promise<Status | undefined> => {
    const body = { kind: 'Eviction', apiVersion: 'policy/v1', metadata: { name } };
    const answer = await by.ask('POST', `${PODS}/${name}/eviction`, body);
    return answer.status === 201 ? undefined : (bodyOf(answer) as Status);
  };

  it('are refused with 429 once the budget is spent, in the words that kubectl expects', async () => {
    await runPods(3);
    await budget({ minAvailable: 2 });
    const early = await evict('p0');
    assert.match(early?.details?.causes?.[0]?.message ?? '', /still being processed/);
    assert.equal(early?.details?.retryAfterSeconds, 10);
    const counted = await count();
    assert.deepEqual(
      [counted.disruptionsAllowed, counted.expectedPods, counted.desiredHealthy],
      [1, 3, 2],
    );
    assert.equal(counted.conditions?.[0]?.reason, 'SufficientPods');
    assert.equal(await evict('p0'), undefined);
    const refused = await evict('p1');
    assert.equal(refused?.code, 429);
    assert.equal(
      refused.message,
      "Cannot evict pod as it would violate the pod's disruption budget.",
    );
    assert.deepEqual(refused.details?.causes, [
      {
        reason: 'DisruptionBudget',
        message: 'The disruption budget web needs 2 healthy pods and has 3 currently',
      },
    ]);
    assert.equal((await count()).conditions?.[0]?.reason, 'InsufficientPods');
    assert.notEqual(await evict('p1'), undefined);
    assert.equal(await evict('p0'), undefined, 'what goes already is no new disruption');
  });

  it('mark the pod as disrupted', async () => {
    await runPods(1);
    assert.equal(await evict('p0'), undefined);
    const { status } = createObjects(fixture.store).view.get('Pod', 'default', 'p0')!;
    const told = status?.conditions?.map(({ type, reason }) => [type, reason]);
    assert.deepEqual(told, [
      ['Ready', undefined],
      ['DisruptionTarget', 'EvictionByEvictionAPI'],
    ]);
  });

  it('at two peers at once do not use the same allowed disruption', async () => {
    await runPods(4);
    await budget({ maxUnavailable: 1 });
    const unscaled = await count();
    assert.equal(unscaled.disruptionsAllowed, 0, 'pods of nobody have no scale');
    await fixture.json('DELETE', `${BUDGETS}/web`);
    await budget({ minAvailable: 3 });
    await count();
    const other = await createFixture({ store: fixture.store });
    const answers = await Promise.all([
      evict('p0'),
      evict('p1', other),
      evict('p2'),
      evict('p3', other),
    ]);
    assert.equal(answers.filter((answer) => answer === undefined).length, 1);
    const { view } = createObjects(fixture.store);
    const going = view.list('Pod').filter(({ metadata }) => metadata?.deletionTimestamp);
    assert.equal(going.length, 1);
  });

  it('count percentages of what the workload wants, not of what is there', async () => {
    const made = await fixture.json(
      'POST',
      '/apis/apps/v1/namespaces/default/deployments',
      deployment('web', 10),
    );
    const { uid } = made['metadata'] as { uid: string };
    const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid, controller: true };
    await runPods(9, { ownerReferences: [owner] });
    await budget({ maxUnavailable: '20%' });
    const { expectedPods, desiredHealthy, disruptionsAllowed } = await count();
    assert.deepEqual([expectedPods, desiredHealthy, disruptionsAllowed], [10, 8, 1]);
  });

  it('allow evicting unready pods, always or while enough others are ready', async () => {
    await runPods(3);
    await budget({ minAvailable: 2 });
    await setReady('p0', 'False');
    await count();
    assert.equal(await evict('p0'), undefined);
    await setReady('p1', 'False');
    await count();
    assert.match(JSON.stringify(await evict('p1')), /unhealthyPodEvictionPolicy: AlwaysAllow/);
    const patch = { spec: { unhealthyPodEvictionPolicy: 'AlwaysAllow' } };
    const headers = { 'content-type': 'application/merge-patch+json' };
    await fixture.ask('PATCH', `${BUDGETS}/web`, patch, headers);
    await count();
    assert.equal(await evict('p1'), undefined);
    assert.notEqual(await evict('p2'), undefined);
  });

  it('of a pod with two budgets need both, and count both down', async () => {
    await runPods(3);
    await budget({ minAvailable: 0 });
    const spec = { selector: { matchLabels: { app: 'web' } }, minAvailable: 2 };
    await fixture.ask('POST', BUDGETS, { metadata: { name: 'other' }, spec });
    await Promise.all([count(), count('other')]);
    assert.equal(await evict('p0'), undefined);
    const refused = await evict('p1');
    assert.match(refused?.details?.causes?.[0]?.message ?? '', /budget other needs 2/);
    const { view } = createObjects(fixture.store);
    assert.equal(view.get('PodDisruptionBudget', 'default', 'web')!.status!.disruptionsAllowed, 2);
  });

  it('are not blocked by the finished pod of a Job', async () => {
    const ownerReferences = [
      { apiVersion: 'batch/v1', kind: 'Job', name: 'migrate', uid: 'job', controller: true },
    ];
    await runPods(1, { ownerReferences });
    await budget({ maxUnavailable: 1 });
    assert.equal((await count()).conditions?.[0]?.reason, 'SyncFailed');
    const objects = createObjects(fixture.store);
    const object = { ...objects.view.get('Pod', 'default', 'p0')!, status: { phase: 'Succeeded' } };
    assert.ok((await objects.write([{ type: 'update', kind: 'Pod', object }])).ok);
    assert.notEqual((await count()).conditions?.[0]?.reason, 'SyncFailed');
  });

  it('do not apply to a plain delete, which warns if a single writer may still run', async () => {
    await runPods(1, { annotations: { [SINGLE_WRITER]: 'true' } });
    const gentle = await fixture.ask('DELETE', `${PODS}/p0`);
    assert.equal(gentle.headers['warning'], undefined);
    const forced = await fixture.ask('DELETE', `${PODS}/p0?gracePeriodSeconds=0`);
    assert.match(String(forced.headers['warning']), /single writer .* runs on node n1/);
    assert.equal((await fixture.ask('GET', `${PODS}/p0`)).status, 404);
  });

  it('warn too while a finalizer holds the single writer, which is removed with the finalizer', async () => {
    const finalizers = ['example.com/backup'];
    await runPods(1, { annotations: { [SINGLE_WRITER]: 'true' }, finalizers });
    const forced = await fixture.ask('DELETE', `${PODS}/p0?gracePeriodSeconds=0`);
    assert.match(String(forced.headers['warning']), /single writer .* runs on node n1/);
    const headers = { 'content-type': 'application/merge-patch+json' };
    const patch = { metadata: { finalizers: [] } };
    assert.equal((await fixture.ask('PATCH', `${PODS}/p0`, patch, headers)).status, 200);
    assert.equal((await fixture.ask('GET', `${PODS}/p0`)).status, 404);
  });

  it('use the single-writer mark that the pod was created with', async () => {
    await runPods(1);
    const patch = { metadata: { annotations: { [SINGLE_WRITER]: 'true' } } };
    const headers = { 'content-type': 'application/merge-patch+json' };
    assert.equal((await fixture.ask('PATCH', `${PODS}/p0`, patch, headers)).status, 422);
  });
});
