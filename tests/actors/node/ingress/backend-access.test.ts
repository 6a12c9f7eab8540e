// What a namespace can reach through the ingress proxy, and how network policies see the proxy. No traffic is sent.

import assert from 'node:assert/strict';
import { resolveHosts } from '../../../../actors/node/ingress/external-hosts.ts';
import { policyProblems } from '../../../../actors/node/ingress/policy-problems.ts';
import { serversOf } from '../../../../actors/node/ingress/proxy-servers.ts';
import type { HttpBackend } from '../../../../actors/objects/ingress/http-routes.ts';
import { serviceBackend } from '../../../../actors/objects/ingress/service-backends.ts';
import { FIRST_NETWORK } from '../../../../actors/objects/routing/zone-network.ts';
import { explainConnection } from '../../../../actors/resources/routing/connection-explanation.ts';
import { ingressOf } from '../../objects/ingress/proxy-objects.ts';
import { viewOf } from '../../objects/view-of.ts';
import type { TestObject } from '../../../stored-objects.ts';

const object = (kind: string, id: string, rest: object, labels = {}): TestObject => {
  const [name, namespace] = id.split('/').toReversed();
  return {
    kind,
    object: { metadata: { name, namespace, uid: `${kind}/${id}`, labels }, ...rest },
  } as TestObject;
};
const node = (i: number): TestObject =>
  object('Node', `n${i}`, {
    spec: { podCIDRs: [`10.244.${i}.0/24`] },
    status: { addresses: [{ type: 'InternalIP', address: `192.0.2.${i}` }] },
  });
const service = (id: string, endpoint: object): readonly TestObject[] => [
  object('Service', id, { spec: { ports: [{ port: 80 }] } }),
  object(
    'EndpointSlice',
    id,
    { addressType: 'IPv4', ports: [{ port: 8_080 }], endpoints: [endpoint] },
    { 'kubernetes.io/service-name': id.split('/')[1] },
  ),
];
const alias = (externalName: string): TestObject =>
  object('Service', 'front/web', { spec: { type: 'ExternalName', externalName } });
const inNamespace = (name: string): object => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
});
const admitting = (...from: readonly object[]): TestObject =>
  object('NetworkPolicy', 'shop/only', { spec: { podSelector: {}, ingress: [{ from }] } });

const CLUSTER = [
  node(1),
  node(2),
  ...['shop', 'front'].map((name) =>
    object('Namespace', name, {}, { 'kubernetes.io/metadata.name': name }),
  ),
  object('Pod', 'shop/web', {
    spec: { nodeName: 'n1', containers: [] },
    status: { podIP: '10.244.1.5' },
  }),
  ...service('shop/web', {
    addresses: ['10.244.1.5'],
    nodeName: 'n1',
    targetRef: { kind: 'Pod', uid: 'Pod/shop/web' },
  }),
  ...service('default/kubernetes', { addresses: ['192.0.2.1'] }),
];

/** The servers of the Service front/web, if every external name resolves to these addresses. */
function reached(
  objects: readonly TestObject[],
  resolved: readonly string[] = [],
  change = {},
): readonly string[] {
  const view = viewOf([...CLUSTER, ...objects]);
  const backend = {
    ...(serviceBackend(view, 'front', 'web', { number: 80 }) as HttpBackend),
    ...change,
  };
  return serversOf(backend, {
    view,
    network: { ...FIRST_NETWORK, pool: ['198.51.100.50'] },
    ownAddresses: ['172.17.0.1'],
    hostAddresses: new Map([['example.org', resolved]]),
    endpointHealth: { node: 'n1', isReachable: () => true, isDoubted: () => false },
    isDirect: () => true,
    listenerOf: () => undefined,
  }).map(({ address }) => address);
}

describe('an ExternalName backend', () => {
  it('reaches external hosts, but no machine, pod, Service or metadata address', () => {
    const refused = [
      '127.0.0.1',
      '::1',
      '::ffff:127.0.0.1',
      '::ffff:7f00:1',
      '0.0.0.0',
      '169.254.169.254',
      'fe80::1',
      'fd00:ec2::254',
      '192.0.2.2',
      '172.17.0.1',
      '10.96.0.1',
      '10.244.1.5',
      '198.51.100.50',
    ];
    const allowed = ['203.0.113.9', '10.0.0.9', '2001:db8::1'];
    assert.deepEqual(reached([alias('Example.org.')], [...refused, ...allowed]), allowed);
    assert.deepEqual(reached([alias('kubernetes.default.svc')]), []);
  });

  it('reaches a machine only as an authentication server at the ports of Ingresses', () => {
    const at = (port: number) =>
      reached([alias('example.org')], ['192.0.2.2', '127.0.0.1'], { isAuthServer: true, port });
    assert.deepEqual([at(443), at(6_443)], [['192.0.2.2'], []]);
  });

  it("obeys its namespace's egress policies", () => {
    const egress = [{ to: [{ ipBlock: { cidr: '203.0.113.0/24' } }] }];
    const policy = object('NetworkPolicy', 'front/out', {
      spec: { podSelector: {}, policyTypes: ['Egress'], egress },
    });
    assert.deepEqual(reached([alias('example.org'), policy], ['203.0.113.9', '10.0.0.9']), [
      '203.0.113.9',
    ]);
  });

  it("reaches another namespace's pods only if they admit its own namespace, like a hand-written EndpointSlice", () => {
    for (const front of [
      [alias('web.shop.svc.cluster.local')],
      [alias('web.shop')],
      service('front/web', { addresses: ['10.244.1.5'] }),
    ]) {
      assert.deepEqual(reached(front), ['10.244.1.5']);
      assert.deepEqual(reached([...front, admitting(inNamespace('front'))]), ['10.244.1.5']);
      assert.deepEqual(reached([...front, admitting(inNamespace('ingress-nginx'))]), []);
    }
  });

  it('is reported if it leads to itself', () => {
    const found = serviceBackend(viewOf([alias('web.front.svc')]), 'front', 'web', { number: 80 });
    assert.match('problem' in found ? found.problem : '', /in a loop/);
  });

  it('keeps its addresses while DNS gives no answer, and loses them with its name', async () => {
    const resolver = {
      resolve: async (host: string) => (host === 'gone' ? [] : undefined),
      ownAddresses: () => [],
    };
    const known = new Map(['gone', 'silent', 'unused'].map((host) => [host, ['203.0.113.9']]));
    assert.deepEqual(
      [...(await resolveHosts(resolver, ['gone', 'silent'], known))],
      [
        ['gone', []],
        ['silent', ['203.0.113.9']],
      ],
    );
  });
});

describe('the ingress proxy under a NetworkPolicy', () => {
  const problems = (id: string, ...objects: readonly TestObject[]): string => {
    const view = viewOf([...CLUSTER, ...objects, ingressOf(id, ['x.org/'])]);
    return policyProblems(view, view.list('Ingress')[0]!, {}).join();
  };
  const why = (from: string, policy: TestObject): string => {
    const view = viewOf([...CLUSTER, policy]);
    const answer = explainConnection(
      view,
      view.list('Pod')[0]!,
      { from, port: '8080' },
      () => true,
    );
    return 'text' in answer ? answer.text : answer.why;
  };
  const machines = admitting({ ipBlock: { cidr: '192.0.2.0/24' } });

  it('is admitted by the selectors for ingress-nginx, and reported if it is shut out', () => {
    const byLabel = {
      namespaceSelector: {},
      podSelector: { matchLabels: { 'app.kubernetes.io/name': 'ingress-nginx' } },
    };
    for (const from of [inNamespace('ingress-nginx'), { namespaceSelector: {} }, byLabel]) {
      assert.equal(problems('shop/i', admitting(from)), '');
    }
    for (const policy of [machines, admitting({ podSelector: {} })]) {
      assert.match(
        problems('shop/i', policy),
        /^networkpolicy shop\/only keeps the proxies .* port 8080 .*=ingress-nginx$/,
      );
    }
    assert.match(
      problems('front/i', alias('web.shop.svc'), machines),
      /would refuse pods of namespace front/,
    );
  });

  it('is explained with the source address that the pod sees', () => {
    assert.match(
      why('192.0.2.2', machines),
      /nothing from 192.0.2.2 \(source address 10.244.2.0\).*\n.*nothing from the ingress proxy of n2 \(source address 10.244.2.255\)/,
    );
    assert.match(
      why('192.0.2.1', admitting({ podSelector: {} })),
      /^Network policies let 192.0.2.1 connect/,
    );
    const nginx = admitting(inNamespace('ingress-nginx'));
    assert.match(why('ingress', nginx), /^Network policies let the ingress proxy of n2/);
    assert.match(why('192.0.2.2', nginx), /^pod shop\/web accepts nothing from 192.0.2.2/);
  });
});
