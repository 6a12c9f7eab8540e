// Services of one family or both, as the zone has them.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { networkKey } from '../../../actors/objects/routing/zone-network.ts';
import { addressKey } from '../../../actors/objects/routing/service-addresses.ts';
import { createFixture, type Fixture } from './api-fixture.ts';

const SERVICES = '/api/v1/namespaces/default/services';
const BOTH = ['10.96.0.0/12', 'fd00:96::/108'];

describe('the families of a Service', () => {
  const within = async (services: readonly string[]): Promise<Fixture> => {
    const fixture = await createFixture();
    const value = JSON.stringify({ services });
    fixture.store.apply({ compare: [], success: [{ type: 'put', key: networkKey, value }] });
    return fixture;
  };
  const make = (fixture: Fixture, spec: JsonObject) =>
    fixture.json('POST', SERVICES, {
      metadata: { name: 'a' },
      spec: { ports: [{ port: 80 }], ...spec },
    });
  const specOf = (object: JsonObject) =>
    object['spec'] as { ipFamilies: string[]; clusterIPs: string[]; ipFamilyPolicy: string };

  const given: readonly (readonly [readonly string[], JsonObject, string])[] = [
    [BOTH, {}, 'SingleStack IPv4'],
    [BOTH, { ipFamilies: ['IPv6'] }, 'SingleStack IPv6'],
    [BOTH, { clusterIP: 'fd00:96::77' }, 'SingleStack IPv6'],
    [BOTH, { ipFamilyPolicy: 'PreferDualStack' }, 'PreferDualStack IPv4,IPv6'],
    [
      BOTH,
      { ipFamilyPolicy: 'RequireDualStack', ipFamilies: ['IPv6'] },
      'RequireDualStack IPv6,IPv4',
    ],
    [['fd00:96::/108'], {}, 'SingleStack IPv6'],
    [['10.96.0.0/12'], { ipFamilyPolicy: 'PreferDualStack' }, 'PreferDualStack IPv4'],
  ];
  for (const [services, asked, expected] of given) {
    it(`are ${expected} for ${JSON.stringify(asked)} in ${services.join(' and ')}`, async () => {
      const spec = specOf(await make(await within(services), asked));
      assert.equal(`${spec.ipFamilyPolicy} ${spec.ipFamilies.join()}`, expected);
      const families = spec.clusterIPs.map((one) => (one.includes(':') ? 'IPv6' : 'IPv4'));
      assert.deepEqual(families, spec.ipFamilies);
    });
  }

  const refused: readonly (readonly [readonly string[], JsonObject, string])[] = [
    [['10.96.0.0/12'], { ipFamilies: ['IPv6'] }, 'spec.ipFamilies[0]'],
    [['10.96.0.0/12'], { ipFamilyPolicy: 'RequireDualStack' }, 'spec.ipFamilyPolicy'],
    [BOTH, { ipFamilies: ['IPv4', 'IPv6'] }, 'spec.ipFamilyPolicy'],
    [BOTH, { ipFamilies: ['IPv4'], clusterIP: 'fd00:96::7' }, 'spec.clusterIPs[0]'],
  ];
  for (const [services, asked, field] of refused) {
    it(`are refused for ${JSON.stringify(asked)} in ${services.join(' and ')}`, async () => {
      const answer = await make(await within(services), asked);
      const { causes } = answer['details'] as { causes: { field: string }[] };
      assert.deepEqual([answer['code'], causes[0]?.field], [422, field]);
    });
  }

  it('share no address, however it is written', async () => {
    const fixture = await within(['fd00:96::/108']);
    const ask = (name: string, clusterIP: string) =>
      fixture.json('POST', SERVICES, {
        metadata: { name },
        spec: { ports: [{ port: 80 }], clusterIP },
      });
    const asked = 'FD00:96::00A1';
    assert.deepEqual(specOf(await ask('a', asked)).clusterIPs, [asked]);
    assert.equal((await ask('b', 'fd00:96::a1'))['code'], 422);
    assert.equal((await ask('names', 'fd00:96::000a'))['code'], 422, 'the address of the DNS');
    await fixture.json('DELETE', `${SERVICES}/a`);
    assert.deepEqual(specOf(await ask('b', 'fd00:96::a1')).clusterIPs, ['fd00:96::a1']);
  });

  it('can be added or removed later, which frees the second address', async () => {
    const fixture = await within(BOTH);
    const first = specOf(await make(fixture, {})).clusterIPs;
    const patch = async (ipFamilyPolicy: string) => {
      const headers = { 'content-type': 'application/merge-patch+json' };
      const body = { spec: { ipFamilyPolicy } };
      return specOf(await fixture.json('PATCH', `${SERVICES}/a`, body, headers)).clusterIPs;
    };
    const both = await patch('PreferDualStack');
    assert.deepEqual([both.length, both[0]], [2, first[0]]);
    assert.ok(fixture.store.view.get(addressKey(both[1]!)));
    assert.deepEqual(await patch('SingleStack'), first);
    assert.equal(fixture.store.view.get(addressKey(both[1]!)), undefined);
  });
});
