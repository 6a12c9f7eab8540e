// What an isolated home zone has accepted reaches its successor when it returns.

import assert from 'node:assert/strict';
import { storedUnreplicatedWrites } from '../../../actors/zone/federation/mirroring/unreplicated-writes.ts';
import { APPS, CLAIMS, claimSpec, workload } from '../zones/shop.ts';
import { CORE, spreadShop, ZONES, type SpreadShop } from './spread-shop.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const named = (name: string, value: string): object => ({ metadata: { name }, data: { value } });

describe('the writes of an isolated home zone', () => {
  let shop: SpreadShop;
  let home: string;
  const valuesOf = (kind: 'ConfigMap' | 'Secret', name: string): readonly unknown[] => [
    ...new Set(ZONES.map((zone) => shop.view(zone).get(kind, 'shop', name)?.data?.['value'])),
  ];

  before(async () => {
    shop = await spreadShop(385);
    const post = (path: string, body: object) => shop.send('paris', 'POST', path, body);
    for (const name of ['changed', 'deleted', 'contested', 'confirmed', 'reapplied'])
      await post(`${CORE}/configmaps`, named(name, 'old'));
    await post(`${CORE}/secrets`, named('changed', base64('old')));
    await post(`${APPS}/deployments`, workload('web'));

    await shop.isolateParis();
    for (const name of ['changed', 'contested', 'confirmed'])
      await shop.send('paris', 'PATCH', `${CORE}/configmaps/${name}`, named(name, 'late'));
    for (const name of ['deleted', 'reapplied'])
      await shop.send('paris', 'DELETE', `${CORE}/configmaps/${name}`);
    await shop.send('paris', 'PATCH', `${CORE}/secrets/changed`, named('changed', base64('late')));
    await shop.send('paris', 'PATCH', `${APPS}/deployments/web`, {
      spec: { template: { metadata: { labels: { version: '2' } } } },
    });
    for (const name of ['new', 'both']) await post(`${CORE}/configmaps`, named(name, 'late'));
    await post(`${CORE}/secrets`, named('new', base64('late')));
    await post(`${CORE}/services`, { metadata: { name: 'db' }, spec: { ports: [{ port: 5432 }] } });
    await post(CLAIMS, { metadata: { name: 'data' }, spec: claimSpec });
    await post(`${APPS}/statefulsets`, workload('db', 'data'));

    home = await shop.failedOver();
    await shop.send(home, 'PATCH', `${CORE}/configmaps/contested`, named('contested', 'theirs'));
    await shop.send(home, 'POST', `${CORE}/configmaps`, named('both', 'theirs'));
    for (const name of ['confirmed', 'reapplied'])
      await shop.send(home, 'PATCH', `${CORE}/configmaps/${name}`, named(name, 'old'));
    shop.zones.heal();
    await shop.zones.pass(40_000);
  });

  it('are replayed: changes, deletions and new objects, with the data of Secrets', () => {
    for (const name of ['changed', 'new']) {
      assert.deepEqual(valuesOf('ConfigMap', name), ['late']);
      assert.deepEqual(valuesOf('Secret', name), [base64('late')]);
    }
    assert.deepEqual(valuesOf('ConfigMap', 'deleted'), [undefined]);
    for (const zone of ZONES) {
      assert.equal(
        shop.view(zone).get('Deployment', 'shop', 'web')?.spec?.template.metadata?.labels?.[
          'version'
        ],
        '2',
      );
      assert.ok(shop.view(zone).get('Service', 'shop', 'db'));
    }
  });

  it("lose against the successor's writes to the same object, also those that changed nothing, and only those are listed", () => {
    for (const name of ['contested', 'both'])
      assert.deepEqual(valuesOf('ConfigMap', name), ['theirs']);
    for (const name of ['confirmed', 'reapplied'])
      assert.deepEqual(valuesOf('ConfigMap', name), ['old']);
    const refusal = `${home} refused it: a user has written the object there since`;
    assert.deepEqual(
      storedUnreplicatedWrites(shop.records('paris')).map(([key, { why }]) => `${key}: ${why}`),
      [
        `/registry/configmaps/shop/both: ${home} has created an object with this name, too`,
        `/registry/configmaps/shop/confirmed: ${refusal}`,
        `/registry/configmaps/shop/contested: ${home} has changed it since`,
        `/registry/configmaps/shop/reapplied: ${refusal}`,
      ],
    );
    assert.equal(shop.condition('Ready')?.status, 'True');
  });

  it('leave a new StatefulSet running where it is, on its volume', async () => {
    const counts = (kind: 'Pod' | 'PersistentVolume'): readonly number[] =>
      ZONES.map(
        (zone) =>
          shop
            .view(zone)
            .list(kind)
            .filter(({ metadata }) => !metadata?.name?.startsWith('web')).length,
      );
    assert.deepEqual(
      [counts('Pod'), counts('PersistentVolume')],
      [
        [1, 0, 0],
        [1, 0, 0],
      ],
    );
    await shop.send('office', 'PATCH', `${APPS}/statefulsets/db`, { spec: { replicas: 0 } });
    await shop.until('it is scaled down', () => String(counts('Pod')) === '0,0,0');
  });
});
