// Records that are keyed by a name end with their object, and never apply to a later one of that name.

import assert from 'node:assert/strict';
import { spreadOf } from '../../../actors/objects/federation/charter.ts';
import { originKey } from '../../../actors/objects/federation/mirror-origins.ts';
import { zonesPrefix } from '../../../actors/objects/federation/record-prefixes.ts';
import { acceptedKey } from '../../../actors/zone/federation/mirroring/mirror-conflict.ts';
import { rangeOf } from '../../../actors/zone/federation/mirroring/published-keys.ts';
import { APPS, job, JOBS, openShop, PLACEMENTS, workload, type Shop } from './shop.ts';

describe('the records of a spread namespace', () => {
  let shop: Shop;
  const db = workload('db', undefined, { serviceName: 'db' });
  beforeEach(async () => (shop = await openShop(2)));

  it('let a Job and a StatefulSet run that are created again after the home has moved', async () => {
    const cases = [
      [JOBS, job('migrate')],
      [`${APPS}/statefulsets`, db],
    ] as const;
    for (const [path, body] of cases) await shop.send('POST', path, body);
    for (const [, { metadata }] of cases) await shop.runs(metadata.name, 1, 0);
    await shop.moveHome();
    const origins = () => rangeOf(shop.records('office'), originKey('/')).length;
    assert.equal(origins(), 2);
    for (const [path, body] of cases) {
      const { name } = body.metadata;
      await shop.send(
        'DELETE',
        `${path}/${name}?propagationPolicy=Background`,
        undefined,
        'office',
      );
      await shop.send('POST', path, body, 'office');
      await shop.runs(name, 0, 1);
    }
    assert.equal(origins(), 0);
  });

  it('are harmless where 0.2.0 has left an origin behind', async () => {
    await shop.plant('paris', [
      { type: 'put', key: originKey('/registry/jobs/shop/migrate'), value: '7 office' },
    ]);
    await shop.send('POST', JOBS, job('migrate'));
    await shop.runs('migrate', 1, 0);
  });

  it('are deleted in both zones when it is no longer shared, which waits for what runs once', async () => {
    await shop.send('POST', `${APPS}/deployments`, workload('web', undefined, { replicas: 2 }));
    await shop.send('POST', '/api/v1/namespaces/shop/services', {
      metadata: { name: 'web' },
      spec: { ports: [{ port: 80 }] },
    });
    await shop.send('POST', `${APPS}/statefulsets`, db);
    await shop.runs('web', 1, 1);
    await shop.moveHome();
    await shop.plant('office', [{ type: 'put', key: acceptedKey('other'), value: '' }]);
    await shop.send('PATCH', `${PLACEMENTS}/placement`, { spec: { zones: ['office'] } }, 'office');
    await shop.runs('web', 0, 2);
    await shop.zones.pass(30_000);
    assert.deepEqual(
      [shop.condition('Ready', 'office')?.reason, shop.ready('db')],
      ['Leaving', [1, 0]],
    );
    await shop.send('DELETE', `${APPS}/statefulsets/db`, undefined, 'office');
    await shop.until(
      'it is not shared',
      () => spreadOf(shop.records('paris'), 'shop') === undefined,
    );
    await shop.zones.pass(30_000);
    for (const zone of ['paris', 'office']) {
      const left = rangeOf(shop.records(zone), zonesPrefix).filter(({ key, value }) =>
        /shop|accepted\//.test(key + value),
      );
      assert.deepEqual(left, []);
    }
  });
});
