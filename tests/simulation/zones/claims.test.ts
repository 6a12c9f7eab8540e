// A pod with a claim runs where its data is, and in no other zone.

import assert from 'node:assert/strict';
import { charterKey, charterOf, spreadOf } from '../../../actors/objects/federation/charter.ts';
import {
  distributionKey,
  distributionOf,
} from '../../../actors/objects/federation/zone-records.ts';
import { APPS, CLAIMS, claimSpec, job, JOBS, openShop, PLACEMENTS, workload } from './shop.ts';
import type { Shop } from './shop.ts';

const DEPLOYMENTS = `${APPS}/deployments`;
const STORE = { resource: 'deployments', namespace: 'shop', name: 'store' } as const;

describe('a claim in a spread namespace', () => {
  let shop: Shop;
  const choose = (zones: string | null) =>
    shop.send('PATCH', `${CLAIMS}/data`, {
      metadata: { annotations: { 'skein.dev/zones': zones } },
    });
  const scale = (replicas: number) =>
    shop.send('PATCH', `${DEPLOYMENTS}/store`, { spec: { replicas } });
  const deploy = async (): Promise<readonly string[]> => {
    const { warnings } = await shop.send('POST', DEPLOYMENTS, workload('store', 'data'));
    await shop.runs('store', 0, 1);
    return warnings;
  };
  const waits = (zone: string, app: string, why: RegExp) =>
    shop.until(`${app} waits in ${zone}`, () =>
      shop.pods(zone, app).some(({ status }) => why.test(JSON.stringify(status?.conditions ?? []))),
    );

  beforeEach(async () => {
    shop = await openShop(1);
    await shop.send('POST', CLAIMS, { metadata: { name: 'data' }, spec: claimSpec });
  });

  it('keeps its Deployment in one zone through scaling and evacuation, and the user is told', async () => {
    assert.match(String(await deploy()), /claim data run only in one zone/);
    await scale(3);
    await shop.runs('store', 0, 3);
    await shop.evacuate('office');
    await shop.zones.pass(60_000);
    assert.deepEqual(shop.ready('store'), [0, 3]);
    await scale(0);
    await shop.runs('store', 0, 0);
    await scale(1);
    await shop.runs('store', 0, 1);
    assert.deepEqual(shop.volumes(), [0, 1]);
    assert.match(shop.condition('Volumes')?.message ?? '', /data in office/);
  });

  it('is not replaced when its zone is lost, until the user chooses another zone', async () => {
    await deploy();
    shop.zones.cut('paris', 'office');
    await shop.until(
      'the loss is shown',
      () => shop.condition('Volumes')?.reason === 'ZoneUnreachable',
    );
    await shop.zones.pass(90_000);
    assert.deepEqual(
      [shop.ready('store'), shop.volumes()],
      [
        [0, 1],
        [0, 1],
      ],
    );
    await choose('paris');
    await shop.runs('store', 1, 1);
    shop.zones.heal();
    await shop.runs('store', 1, 0);
    assert.deepEqual(shop.volumes(), [1, 1]);
  });

  it('keeps its zone in the namespace when the Placement excludes that, even without a pod', async () => {
    await deploy();
    await shop.send('DELETE', `${DEPLOYMENTS}/store`);
    await shop.send('PATCH', `${PLACEMENTS}/placement`, { spec: { zones: ['paris'] } });
    await shop.zones.pass(30_000);
    assert.equal(shop.condition('Ready')?.reason, 'Leaving');
    await deploy();
    await shop.send('DELETE', `${DEPLOYMENTS}/store`);
    await shop.send('DELETE', `${CLAIMS}/data`);
    await shop.until(
      'the office leaves',
      () => spreadOf(shop.records('paris'), 'shop') === undefined,
    );
  });

  it('gets no empty volume after its zone was removed', async () => {
    await deploy();
    await shop.until('it is reported', () => shop.condition('Volumes') !== undefined);
    shop.zones.cut('paris', 'office');
    const charter = charterOf(shop.records('paris'))!;
    const zones = { paris: charter.zones['paris'] };
    const value = JSON.stringify({
      ...charter,
      version: charter.version + 1,
      zones,
      namespaces: {},
    });
    await shop.plant('paris', [{ type: 'put', key: charterKey, value }]);
    await waits('paris', 'store', /has its volume in zone office/);
    assert.deepEqual(shop.volumes(), [0, 1]);
    await choose('paris');
    await shop.runs('store', 1, 1);
  });

  it('takes other Deployments to its zone, and makes other workloads wait', async () => {
    await deploy();
    await shop.send('PATCH', `${PLACEMENTS}/placement`, { spec: { zones: ['paris', 'office'] } });
    await shop.send('POST', DEPLOYMENTS, workload('reader', 'data', { replicas: 2 }));
    await shop.runs('reader', 0, 2);
    await shop.send('POST', `${APPS}/daemonsets`, workload('agent', 'data'));
    const { warnings } = await shop.send('POST', JOBS, job('dump', 'data'));
    assert.match(String(warnings), /run only in zone office/);
    await shop.runs('agent', 0, 1);
    for (const app of ['agent', 'dump']) await waits('paris', app, /has its volume in zone office/);
    assert.deepEqual(shop.volumes(), [0, 1]);
  });

  it('gets one volume when a Deployment in both zones begins to mount it', async () => {
    await shop.send('POST', DEPLOYMENTS, workload('store', undefined, { replicas: 2 }));
    await shop.runs('store', 1, 1);
    await shop.send('PATCH', `${DEPLOYMENTS}/store`, workload('store', 'data'));
    await shop.runs('store', 0, 2);
    assert.deepEqual(shop.volumes(), [0, 1]);
  });

  it('gets one volume with a class that binds immediately', async () => {
    const { provisioner } = shop.view('paris').get('StorageClass', '', 'skein-local')!;
    for (const zone of ['paris', 'office']) {
      const body = { metadata: { name: 'now' }, provisioner };
      await shop.send('POST', '/apis/storage.k8s.io/v1/storageclasses', body, zone);
    }
    await shop.send('POST', CLAIMS, {
      metadata: { name: 'now' },
      spec: { ...claimSpec, storageClassName: 'now' },
    });
    await shop.until('it is bound', () => shop.volumes()[0] === 1);
    await shop.send('POST', DEPLOYMENTS, workload('store', 'now', { replicas: 2 }));
    await shop.runs('store', 2, 0);
    assert.deepEqual(shop.volumes(), [1, 0]);
  });

  it('stays in a former home zone, also for a StatefulSet that is created again', async () => {
    const volumeClaimTemplates = [{ metadata: { name: 'own' }, spec: claimSpec }];
    const db = workload('db', undefined, { serviceName: 'db', volumeClaimTemplates });
    await shop.send('POST', `${APPS}/statefulsets`, db);
    await shop.send('POST', JOBS, job('migrate', 'data'));
    await shop.send('POST', DEPLOYMENTS, workload('store', 'data'));
    for (const app of ['db', 'migrate', 'store']) await shop.runs(app, 1, 0);
    await shop.moveHome();
    await shop.send('DELETE', `${APPS}/statefulsets/db`, undefined, 'office');
    await shop.send('POST', `${APPS}/statefulsets`, db, 'office');
    await waits('office', 'db', /own-db-0\\" has its volume in zone paris/);
    assert.deepEqual(
      [shop.ready('store'), shop.volumes()],
      [
        [1, 0],
        [2, 0],
      ],
    );
  });

  it('keeps its data when the home moves to a zone that had created the namespace itself', async () => {
    shop = await openShop(1, ['paris', 'office']);
    await shop.send('POST', CLAIMS, { metadata: { name: 'data' }, spec: claimSpec });
    await shop.send('POST', `${APPS}/statefulsets`, workload('db', 'data', { serviceName: 'db' }));
    await shop.runs('db', 1, 0);
    await shop.moveHome();
    assert.deepEqual(
      [shop.ready('db'), shop.volumes()],
      [
        [1, 0],
        [1, 0],
      ],
    );
  });

  it('keeps all pods and volumes where 0.2.0 has started it in several zones', async () => {
    await choose('office,paris');
    await shop.send('POST', DEPLOYMENTS, workload('store', 'data', { replicas: 2 }));
    await shop.runs('store', 1, 1);
    await shop.zones.pass(1_000);
    const uids = () =>
      ['paris', 'office'].map((zone) => shop.pods(zone, 'store')[0]?.metadata?.uid);
    const before = uids();
    const standIns = { office: { paris: 1 }, paris: { office: 1 } };
    const value = JSON.stringify({ generation: 1, copies: { office: 1, paris: 1 }, standIns });
    await choose(null);
    await shop.plant('paris', [{ type: 'put', key: distributionKey(STORE), value }]);
    await shop.until(
      'it is pinned',
      () => distributionOf(shop.records('paris'), STORE)?.claims !== undefined,
    );
    await shop.evacuate('office');
    await shop.zones.pass(60_000);
    assert.deepEqual([uids(), shop.ready('store'), shop.volumes()], [before, [1, 1], [1, 1]]);
    assert.equal(shop.condition('Volumes')?.reason, 'Diverged');
  });
});
