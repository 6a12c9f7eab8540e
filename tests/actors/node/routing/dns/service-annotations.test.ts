// DNS answers for Services with a virtual IP or with aliases, and the warnings about those annotations.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { serviceWarnings } from '../../../../../actors/kinds/warnings/service-warnings.ts';
import { recordsAt } from '../../../../../actors/node/routing/dns/cluster-records.ts';
import { routedVirtualIps } from '../../../../../actors/node/routing/services/virtual-ip-routes.ts';
import { viewOf } from '../../../objects/view-of.ts';
import { asStored } from '../../../../stored-objects.ts';

type Service = Stored<'Service'>;

const service = (name: string, clusterIP: string, annotations = {}, year = 2020): Service => ({
  metadata: {
    name,
    namespace: 'shop',
    uid: name,
    annotations,
    creationTimestamp: `${year}-01-01T00:00:00Z`,
  },
  spec: { clusterIP, selector: { app: name } },
});
const aliases = (names: string) => ({ 'skein.dev/dns-aliases': names });
const virtual = (address: string) => ({
  'skein.dev/virtual-ip': 'true',
  'skein.dev/virtual-ip-addresses': address,
});
const slice = (name: string, address: string, ready = true): Stored<'EndpointSlice'> =>
  asStored({
    addressType: 'IPv4',
    metadata: { name, namespace: 'shop', labels: { 'kubernetes.io/service-name': name } },
    endpoints: [{ addresses: [address], hostname: 'pod', conditions: { ready } }],
  });

const holders: Readonly<Record<string, string>> = {
  '10.96.0.5': 'db',
  '10.96.0.6': 'idle',
  '10.96.0.7': 'host',
};
const view = viewOf([
  ...['shop', 'other'].map((name) => ({
    kind: 'Namespace' as const,
    object: { metadata: { name } },
  })),
  ...[
    service('db', 'None', { ...virtual('10.96.0.5'), ...aliases('My_DB, 1st,a.b.c.d.e,shared') }),
    service('idle', 'None', virtual('10.96.0.6')),
    service('host', 'None', virtual('10.96.0.7')),
    service('forged', 'None', virtual('10.96.0.5')),
    service('down', 'None'),
    service('api', '10.96.0.9', aliases('shared,db,down,pod.db,pod.down,x.db'), 2021),
  ].map((object) => ({ kind: 'Service' as const, object })),
  ...[
    slice('db', '10.244.0.2'),
    slice('host', '192.0.2.1'),
    slice('forged', '10.244.0.3'),
    slice('down', '10.244.0.4', false),
  ].map((object) => ({ kind: 'EndpointSlice' as const, object })),
]);
const virtualIpsOf = (one: Service): readonly string[] =>
  routedVirtualIps(
    view,
    one,
    (address) => holders[address],
    (address) => address.startsWith('10.244.'),
  );
const resolve = (name: string, namespace = 'shop'): string | undefined =>
  recordsAt(`${name}.${namespace}.svc`.split('.'), { ...view, virtualIpsOf })
    ?.flatMap((record) => (record.type === 'A' ? record.data : []))
    .join();

describe('the name of a Service with a virtual IP', () => {
  it('has that address, also without pods, while its pods keep theirs', () => {
    assert.deepEqual(
      ['db', 'idle', 'pod.db'].map((name) => resolve(name)),
      ['10.96.0.5', '10.96.0.6', '10.244.0.2'],
    );
  });

  it("has its pods' addresses where the kernel cannot route it, or if another Service holds the address", () => {
    assert.deepEqual(recordsAt(['db', 'shop', 'svc'], view), [{ type: 'A', data: '10.244.0.2' }]);
    assert.equal(resolve('host'), '192.0.2.1');
    assert.equal(resolve('forged'), '10.244.0.3');
  });
});

describe('a DNS alias', () => {
  it('answers like its Service, in its own namespace only', () => {
    for (const name of ['my_db', '1st', 'a.b.c.d.e']) assert.equal(resolve(name), '10.96.0.5');
    assert.equal(resolve('x.db'), '10.96.0.9');
    assert.equal(resolve('my_db', 'other'), undefined);
  });

  it("yields to an older Service's alias, and to Services and pods even while they are not ready", () => {
    assert.deepEqual(
      ['shared', 'db', 'pod.db', 'down', 'pod.down'].map((name) => resolve(name)),
      ['10.96.0.5', '10.96.0.5', '10.244.0.2', undefined, undefined],
    );
  });
});

describe("Skein's annotations of a Service", () => {
  it('give a warning for each value that has no effect', () => {
    const count = (clusterIP: string, annotations: object): number =>
      serviceWarnings(service('s', clusterIP, annotations)).length;
    assert.equal(count('None', { ...virtual('10.96.0.5'), ...aliases('my_db, api.local') }), 0);
    assert.equal(count('None', { 'skein.dev/virtual-ip': 'yes' }), 1);
    assert.equal(count('10.96.0.9', { 'skein.dev/virtual-ip': 'true' }), 1);
    assert.equal(count('None', aliases('ok,a b,a..b,-a,10.0.0.1,a.b.c.d.e.f')), 5);
    assert.equal(count('None', aliases('a,'.repeat(65))), 1);
  });
});

describe('the names of a shared network', () => {
  const member = (
    namespace: string,
    name: string,
    clusterIP: string,
    networks: string,
  ): Service => {
    const { metadata, spec } = service(name, clusterIP, {
      ...aliases(`${name}_1,${name}.example.org`),
      'skein.dev/shared-networks': networks,
    });
    return { metadata: { ...metadata, namespace, uid: `${namespace} ${name}` }, spec: spec! };
  };
  const shared = viewOf([
    ...['shop', 'blog', 'wiki'].map((name) => ({
      kind: 'Namespace' as const,
      object: { metadata: { name } },
    })),
    ...[
      member('shop', 'db', '10.96.0.1', 'data'),
      member('shop', 'web', '10.96.0.2', 'data'),
      member('blog', 'web', '10.96.0.3', 'data'),
      member('wiki', 'web', '10.96.0.4', 'other'),
    ].map((object) => ({ kind: 'Service' as const, object })),
  ]);
  const addressOf = (name: string): unknown =>
    recordsAt(`${name}.svc`.split('.'), shared)?.[0]?.data;

  it("resolve in its other namespaces, after the namespace's own, unless they have a dot", () => {
    assert.deepEqual(
      ['db.blog', 'db_1.blog', 'web.blog', 'db.example.org.blog', 'db.wiki'].map(addressOf),
      ['10.96.0.1', '10.96.0.1', '10.96.0.3', undefined, undefined],
    );
  });
});
