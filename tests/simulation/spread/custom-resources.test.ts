// Custom resources in a spread namespace: forwarded to the zone that has them, or mirrored where zones opt in.

import assert from 'node:assert/strict';
import { bodyOf } from '../../../actors/api/request/api-request.ts';
import type { ApiEvent, ApiRequest, User } from '../../../actors/api/request/api-request.ts';
import { admin } from '../api-client.ts';
import { CORE, spreadShop, ZONES, type SpreadShop } from './spread-shop.ts';

const KIND = 'coupons.shop.example.org';
const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const COUPONS = '/apis/shop.example.org/v1/namespaces/shop/coupons';
const OPERATOR: User = { name: 'system:serviceaccount:shop:operator', groups: ['system:masters'] };

const coupon = (name: string, percent = 10): object => ({
  apiVersion: 'shop.example.org/v1',
  kind: 'Coupon',
  metadata: { name },
  spec: { percent },
});

async function define(shop: SpreadShop, zone: string, isMirrored = false): Promise<void> {
  const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  const version = { name: 'v1', served: true, storage: true, subresources: { status: {} } };
  await shop.send(zone, 'POST', DEFINITIONS, {
    metadata: { name: KIND, annotations: { 'skein.dev/mirror': String(isMirrored) } },
    spec: {
      group: 'shop.example.org',
      scope: 'Namespaced',
      names: { plural: 'coupons', kind: 'Coupon' },
      versions: [{ ...version, schema: { openAPIV3Schema } }],
    },
  });
  await shop.zones.pass(2_000);
}

function get(shop: SpreadShop, zone: string, url: string, more: Partial<ApiRequest> = {}) {
  const [path = '', query] = url.split('?');
  const request = {
    method: 'GET',
    path,
    query: new URLSearchParams(query),
    headers: {},
    body: Buffer.alloc(0),
  };
  return shop.settle(
    path,
    shop.peer(zone).gateway.handle({ ...request, certificateUser: admin, ...more }),
  );
}

const stored = (shop: SpreadShop): readonly number[] =>
  ZONES.map((zone) => shop.view(zone).list(KIND).length);

describe('a custom kind that only the home zone defines', () => {
  let shop: SpreadShop;
  before(async () => {
    shop = await spreadShop(381);
    await define(shop, 'paris');
  });

  it('is discovered in other zones by people and not by operators, and is never installed', async () => {
    const { body } = await shop.send('office', 'GET', '/apis/shop.example.org/v1');
    assert.deepEqual(
      body.resources.map(({ name }: { name: string }) => name),
      ['coupons', 'coupons/status'],
    );
    for (const path of ['/apis/shop.example.org/v1', COUPONS]) {
      assert.equal((await get(shop, 'office', path, { certificateUser: OPERATOR })).status, 404);
    }
    assert.equal(shop.view('office').get('CustomResourceDefinition', '', KIND), undefined);
  });

  it('is written and read from any zone, with a warning, and shown in the Placement', async () => {
    const created = await shop.send('office', 'POST', COUPONS, coupon('winter'));
    assert.match(created.warnings.join(), /Coupon winter stays in zone paris/);
    await shop.send('london', 'PUT', `${COUPONS}/winter`, {
      ...created.body,
      spec: { percent: 20 },
    });
    assert.equal(
      (await shop.attempt('office', 'PUT', `${COUPONS}/winter`, created.body)).status,
      409,
    );
    assert.equal((await shop.send('office', 'GET', COUPONS)).body.items[0].spec.percent, 20);
    const headers = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json' };
    assert.equal(
      (bodyOf(await get(shop, 'london', COUPONS, { headers })) as { kind: string }).kind,
      'Table',
    );
    assert.deepEqual(stored(shop), [1, 0, 0]);
    await shop.until('the condition', () => shop.condition('Spread')?.status === 'False');
    assert.equal(shop.condition('Spread')?.message, `Only in paris: ${KIND} winter.`);
  });

  it('is watched from another zone, until the client leaves', async () => {
    const response = await get(shop, 'office', `${COUPONS}?watch=true`);
    assert.ok(response.type === 'watch');
    const events: ApiEvent[] = [];
    const stop = response.start({
      event: (event) => events.push(event) > 0,
      ready: async () => {},
      end: () => {},
    });
    await shop.send('paris', 'POST', COUPONS, coupon('spring'));
    await shop.send('london', 'DELETE', `${COUPONS}/spring`);
    await shop.until('the events', () => events.length === 3);
    assert.deepEqual(
      events.map(({ type }) => type),
      ['ADDED', 'ADDED', 'DELETED'],
    );
    stop();
    await shop.until('the watch ends', () => shop.peer('paris').gateway.counters().watches === 0);
  });

  it("is open to a third zone's administrator, and closed to users without a binding", async () => {
    const of = (group: string): User => ({ name: 'zone:london:ada', groups: [group] });
    const asked = await get(shop, 'office', COUPONS, {
      certificateUser: of('zone:london:system:masters'),
    });
    assert.equal(asked.status, 200, JSON.stringify(bodyOf(asked)));
    assert.equal(
      (await get(shop, 'office', COUPONS, { certificateUser: of('zone:london:staff') })).status,
      403,
    );
    assert.equal(
      (await get(shop, 'paris', `${CORE}/secrets`, { forwardedBy: 'office' })).status,
      403,
    );
  });

  it('stays with its zone when the home zone moves', async () => {
    await shop.isolateParis();
    const home = await shop.failedOver();
    await define(shop, home);
    const refused = await shop.attempt(home, 'GET', COUPONS);
    assert.equal(refused.status, 503);
    assert.match(refused.body.message, /zone paris, which has the coupons/);
    shop.zones.heal();
    await shop.zones.pass(15_000);
    for (const zone of ZONES) await shop.send(zone, 'POST', COUPONS, coupon(zone));
    assert.deepEqual(stored(shop), [4, 0, 0]);
  });
});

describe('a custom kind that zones opt in to', () => {
  let shop: SpreadShop;
  before(async () => {
    shop = await spreadShop(382);
    await define(shop, 'paris', true);
    await shop.send('paris', 'POST', COUPONS, coupon('winter'));
    await define(shop, 'london', true);
    await define(shop, 'office');
  });

  it('is mirrored only to those zones, each with its own status', async () => {
    const { warnings } = await shop.send('london', 'POST', COUPONS, coupon('spring'));
    assert.deepEqual(warnings, []);
    await shop.send('office', 'PATCH', `${COUPONS}/spring`, { spec: { percent: 5 } });
    await shop.send('london', 'PATCH', `${COUPONS}/spring/status`, { status: { by: 'london' } });
    await shop.send('paris', 'PATCH', `${COUPONS}/spring/status`, { status: { atHome: true } });
    await shop.zones.pass(2_000);
    const { body } = await shop.send('london', 'GET', `${COUPONS}/spring`);
    assert.deepEqual([body.spec, body.status], [{ percent: 5 }, { by: 'london' }]);
    const ofStatus = body.metadata.managedFields.filter((entry: object) => 'subresource' in entry);
    assert.doesNotMatch(JSON.stringify(ofStatus), /f:atHome/);
    assert.deepEqual(stored(shop), [2, 2, 0]);
  });

  it('arrives when a zone opts in, and goes when it opts out', async () => {
    const opt = (value: string) =>
      shop.send('office', 'PATCH', `${DEFINITIONS}/${KIND}`, {
        metadata: { annotations: { 'skein.dev/mirror': value } },
      });
    await opt('true');
    await shop.until('it arrives', () => String(stored(shop)) === '2,2,2');
    await opt('false');
    await shop.until('it goes', () => String(stored(shop)) === '2,2,0');
    await opt('true');
    await shop.until('it arrives again', () => String(stored(shop)) === '2,2,2');
  });

  it('survives the loss of the home zone, which then learns of deletions', async () => {
    await shop.isolateParis();
    await shop.failedOver();
    await shop.send('office', 'DELETE', `${COUPONS}/winter`);
    shop.zones.heal();
    await shop.until('all agree', () => String(stored(shop)) === '1,1,1');
  });
});

describe('a custom kind that the zones opt in to after a failover', () => {
  it('loses no object', async () => {
    const shop = await spreadShop(383);
    await define(shop, 'paris');
    await shop.send('paris', 'POST', COUPONS, coupon('winter'));
    for (const zone of ['london', 'office']) await define(shop, zone, true);
    await shop.isolateParis();
    await shop.failedOver();
    shop.zones.heal();
    await shop.zones.pass(15_000);
    await shop.send('paris', 'PATCH', `${DEFINITIONS}/${KIND}`, {
      metadata: { annotations: { 'skein.dev/mirror': 'true' } },
    });
    await shop.until('all have it', () => String(stored(shop)) === '1,1,1');
  });
});
