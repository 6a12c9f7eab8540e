// Adding a delegated domain, and choosing its name servers.

import assert from 'node:assert/strict';
import { parentRecords, withDomain } from '../../../../actors/objects/global-dns/domains.ts';
import { unwrap } from '../../../../runtime/index.ts';
import { DOMAIN, ENDPOINTS } from './federated-store.ts';

const serversOf = (...args: Parameters<typeof withDomain>): readonly string[] =>
  unwrap(withDomain(...args))
    .at(-1)!
    .servers.map(({ name, zone, node }) => `${name.split('.')[0]} ${zone}/${node}`);

describe('a delegated domain', () => {
  it('gets a name server in each zone, or two in a single zone', () => {
    assert.deepEqual(serversOf({}, 'a.org', [], ENDPOINTS), [
      'ns1 london/m1',
      'ns2 oslo/o1',
      'ns3 paris/m1',
    ]);
    assert.deepEqual(serversOf({}, 'a.org', [], ENDPOINTS.slice(2)), [
      'ns1 paris/m1',
      'ns2 paris/m2',
    ]);
  });

  it('keeps its servers and their names when it is added again', () => {
    const charter = { domains: [DOMAIN] };
    assert.deepEqual(serversOf(charter, DOMAIN.name, [], ENDPOINTS), [
      'ns1 london/m1',
      'ns2 paris/m1',
    ]);
    assert.deepEqual(serversOf(charter, DOMAIN.name, ['paris/m1', 'o1'], ENDPOINTS), [
      'ns1 oslo/o1',
      'ns2 paris/m1',
    ]);
  });

  it('is refused with a bad or overlapping name, or without clear servers', () => {
    const names = [
      '',
      'org',
      'a b.org',
      '*.a.org',
      '192.0.2.1',
      'x.cluster.local',
      'example.org',
      `x.${DOMAIN.name}`,
      `${'a.'.repeat(40)}org`,
    ];
    const outcomes = [
      ...names.map((name) => withDomain({ domains: [DOMAIN] }, name, [], ENDPOINTS)),
      ...['m1', 'm9'].map((server) => withDomain({}, 'a.org', [server], ENDPOINTS)),
      withDomain({}, 'a.org', [], []),
    ];
    for (const outcome of outcomes) assert.equal(outcome.ok || outcome.error.code, 'invalid');
  });

  it('has NS and glue records for its parent', () => {
    const server = {
      name: 'ns1.a.org',
      zone: 'z',
      node: 'n',
      addresses: ['192.0.2.1', '2001:db8::1'],
    };
    assert.deepEqual(parentRecords({ name: 'a.org', servers: [server] }), [
      'a.org. NS ns1.a.org.',
      'ns1.a.org. A 192.0.2.1',
      'ns1.a.org. AAAA 2001:db8::1',
    ]);
  });
});
