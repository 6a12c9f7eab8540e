// The zone's custom host names and forwarded domains: which settings are valid, and how queries are answered.

import assert from 'node:assert/strict';
import { decode, encode } from 'dns-packet';
import { createCustomNames } from '../../../../../actors/node/routing/dns/custom-names.ts';
import { createDnsServer } from '../../../../../actors/node/routing/dns/dns-server.ts';
import {
  changedDnsSettings,
  DNS_SETTINGS,
  dnsSettings,
  dnsSettingsKey,
  dnsSettingsRule,
  parseResolver,
} from '../../../../../actors/objects/routing/dns-settings.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { view } from './cluster-zone.ts';

type Change = Parameters<typeof changedDnsSettings>[1];

const OWN = '10.96.0.10';

function createZone() {
  const store = createMemoryStore();
  const { recordsOf, resolversOf } = createCustomNames(store.view);
  const answer = createDnsServer({
    view,
    ranges: () => [],
    customRecords: recordsOf,
    // Each resolver answers with its own address.
    forwarderFor: (name) => (query) => {
      const answers = [{ type: 'A', name, data: resolversOf(name)?.[0] ?? '192.0.2.254' } as const];
      return Promise.resolve(encode({ ...decode(query), type: 'response', answers }));
    },
  });
  return {
    set: (change: Change): void => {
      const next = changedDnsSettings(dnsSettings(store.view), change, OWN);
      assert.ok(next.ok);
      const value = JSON.stringify(next.value);
      store.apply({ compare: [], success: [{ type: 'put', key: dnsSettingsKey, value }] });
    },
    ask: async (name: string, type: 'A' | 'AAAA' = 'A'): Promise<string> => {
      const reply = await answer(encode({ type: 'query', questions: [{ name, type }] }), true, '');
      return (decode(reply!).answers ?? []).map((one) => (one as { data: string }).data).join();
    },
  };
}

describe('custom names', () => {
  it('are stored only for a user who may change the DNS settings', () => {
    const isAllowed = (resource: string): boolean => {
      const behalf = { type: 'user', action: { verb: 'create', resource } };
      return dnsSettingsRule.refuse({} as never, { behalf } as never) === undefined;
    };
    assert.deepEqual([DNS_SETTINGS, 'configmaps'].map(isAllowed), [true, false]);
  });

  it('are answered by the most specific entry, until it is removed', async () => {
    const { set, ask } = createZone();
    set({ hosts: { 'NAS.example.': ['192.0.2.1', '2001:db8::1'], '*.example': ['192.0.2.2'] } });
    assert.equal(await ask('nas.EXAMPLE'), '192.0.2.1');
    assert.equal(await ask('nas.example', 'AAAA'), '2001:db8::1');
    assert.equal(await ask('a.b.example'), '192.0.2.2');
    assert.equal(await ask('a.example', 'AAAA'), '');
    for (const name of ['example', 'constructor']) assert.equal(await ask(name), '192.0.2.254');
    set({ hosts: { 'nas.example': [] } });
    assert.equal(await ask('nas.example'), '192.0.2.2');
  });

  it('may be aliases for a Service or an external name', async () => {
    const { set, ask } = createZone();
    set({ hosts: { 'shop.example': ['web.default.svc.cluster.local'], '*.test': ['lb.test'] } });
    assert.equal(await ask('shop.example'), 'web.default.svc.cluster.local,10.96.7.7');
    assert.equal(await ask('a.test'), 'lb.test,192.0.2.254');
  });

  it('are forwarded to the resolvers of the longest domain, but never those of the cluster', async () => {
    const { set, ask } = createZone();
    set({ forwards: { '.': ['192.0.2.1'], local: ['192.0.2.2'], 'example.com': ['192.0.2.3'] } });
    assert.equal(await ask('notexample.com'), '192.0.2.1');
    assert.equal(await ask('printer.local'), '192.0.2.2');
    assert.equal(await ask('example.com'), '192.0.2.3');
    assert.equal(await ask('web.default.svc.cluster.local'), '10.96.7.7');
    assert.equal(await ask('outside.default.svc.cluster.local'), 'www.example.com,192.0.2.3');
  });

  it('may have a resolver with a port', () => {
    assert.deepEqual(['192.0.2.1:8600', '[2001:db8::1]:54', '2001:db8::1'].map(parseResolver), [
      { host: '192.0.2.1', port: 8_600 },
      { host: '2001:db8::1', port: 54 },
      { host: '2001:db8::1' },
    ]);
  });

  const many = Array.from(
    { length: 101 },
    (_, i) => [`d${i}`, ['192.0.2.1']] as [string, string[]],
  );
  const refused: readonly (readonly [Change, RegExp])[] = [
    [{ hosts: { 'a b': ['192.0.2.1'] } }, /"a b" is not a host name/],
    [{ hosts: { a: ['192.0.2.300'] } }, /not "192.0.2.300"/],
    [{ hosts: { a: ['b', '192.0.2.1'] } }, /one other name, not "b"/],
    [{ hosts: { a: ['a'] } }, /alias for itself/],
    [{ hosts: { '*.cluster.local': ['192.0.2.1'] } }, /cluster's own domain/],
    [{ forwards: { a: ['dns.example'] } }, /not "dns.example"/],
    [{ forwards: { a: ['192.0.2.1:70000'] } }, /not "192.0.2.1:70000"/],
    [{ forwards: { a: [OWN] } }, /own DNS server/],
    [{ forwards: Object.fromEntries(many) }, /101 entries; 100 are allowed/],
  ];
  for (const [change, why] of refused) {
    it(`are refused with ${why.source}`, () => {
      const next = changedDnsSettings({ hosts: {}, forwards: {} }, change, OWN);
      assert.match(next.ok ? '' : next.error.message, why);
    });
  }
});
