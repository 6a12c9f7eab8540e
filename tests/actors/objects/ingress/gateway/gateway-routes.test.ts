// Which requests the routes of Gateways get, and what their owners are told.

import assert from 'node:assert/strict';
import type { ObjectView } from '../../../../../actors/objects/objects.ts';
import { GATEWAY_KINDS } from '../../../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import type { GatewayRoute } from '../../../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import { sharedHosts } from '../../../../../actors/objects/ingress/gateway/route-parents.ts';
import { httpRoutes } from '../../../../../actors/objects/ingress/route-table.ts';
import { viewOf } from '../../view-of.ts';
import type { TestObject } from '../../../../stored-objects.ts';

const object = (
  kind: TestObject['kind'],
  name: string,
  spec: object,
  namespace?: string,
): TestObject => ({
  kind,
  object: { metadata: { name, ...(namespace !== undefined && { namespace }) }, spec },
});

const base: readonly TestObject[] = [
  object(GATEWAY_KINDS.GatewayClass, 'skein', { controllerName: 'skein.dev/gateway' }),
  object('Service', 'web', { ports: [{ port: 80 }] }, 'default'),
  object('Service', 'far', { ports: [{ port: 80 }] }, 'other'),
];

const gateway = (listener: object = {}): TestObject =>
  object(
    GATEWAY_KINDS.Gateway,
    'front',
    {
      gatewayClassName: 'skein',
      listeners: [{ name: 'http', port: 80, protocol: 'HTTP', ...listener }],
    },
    'default',
  );

const route = (spec: Partial<GatewayRoute['spec']>, namespace = 'default'): TestObject =>
  object(
    GATEWAY_KINDS.HTTPRoute,
    'route',
    { parentRefs: [{ name: 'front', namespace: 'default' }], ...spec },
    namespace,
  );

const to = (name: string, more: object = {}) => ({ backendRefs: [{ name, port: 80, ...more }] });

/** Each route as `HOST PATH SERVICE`, with the status instead of a Service where there is none. */
const lines = (view: ObjectView): readonly string[] =>
  httpRoutes(view).hosts.flatMap(({ host, routes }) =>
    routes.map(
      ({ path, backends, settings }) =>
        `${host || '*'} ${path.path} ${backends[0]?.service ?? settings.answer}`,
    ),
  );

const linesOf = (...objects: readonly TestObject[]): readonly string[] =>
  lines(viewOf([...base, ...objects]));

describe('the routes of Gateways', () => {
  const hosts: readonly (readonly [string, readonly string[], readonly string[]])[] = [
    ['', [], ['']],
    ['', ['a.org'], ['a.org']],
    ['*.a.org', [], ['*.a.org']],
    ['*.a.org', ['x.a.org', 'a.org', 'y.x.a.org', 'b.org'], ['x.a.org', 'y.x.a.org']],
    ['x.a.org', ['*.a.org'], ['x.a.org']],
    ['x.a.org', ['y.a.org'], []],
  ];
  for (const [listener, names, shared] of hosts) {
    it(`are for "${shared.join()}" where the listener has "${listener}" and they "${names.join()}"`, () => {
      assert.deepEqual(sharedHosts(listener, names), shared);
    });
  }

  it('are ordered by specificity', () => {
    const match = (value: string, more = {}) => ({ path: { type: 'PathPrefix', value }, ...more });
    const rules = [
      { matches: [match('/')], ...to('web') },
      { matches: [match('/a', { headers: [{ name: 'x', value: '1' }] })], ...to('web') },
      { matches: [match('/a'), { path: { type: 'Exact', value: '/a' } }], ...to('web') },
    ];
    const [host] = httpRoutes(viewOf([...base, gateway(), route({ rules })])).hosts;
    assert.deepEqual(
      host!.routes.map(({ path, conditions = [] }) => [path.type, path.path, conditions.length]),
      [
        ['exact', '/a', 0],
        ['prefix', '/a', 1],
        ['prefix', '/a', 0],
        ['prefix', '/', 0],
      ],
    );
  });

  it('answer 500 where they refer to what is not there or not theirs', () => {
    const rules = (name: string, more = {}) => ({ rules: [to(name, more)] });
    assert.deepEqual(linesOf(gateway(), route(rules('web'))), ['* / web']);
    assert.deepEqual(linesOf(gateway(), route(rules('nobody'))), ['* / 500']);
    const far = route(rules('far', { namespace: 'other' }));
    assert.deepEqual(linesOf(gateway(), far), ['* / 500']);
    const grant = object(
      GATEWAY_KINDS.ReferenceGrant,
      'grant',
      {
        from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'default' }],
        to: [{ group: '', kind: 'Service' }],
      },
      'other',
    );
    assert.deepEqual(linesOf(gateway(), far, grant), ['* / far']);
  });

  it('are taken from the namespaces that the listener allows', () => {
    const rules = { rules: [to('far')] };
    assert.deepEqual(linesOf(gateway(), route(rules, 'other')), []);
    const open = gateway({ allowedRoutes: { namespaces: { from: 'All' } } });
    assert.deepEqual(linesOf(open, route(rules, 'other')), ['* / far']);
  });

  it('cannot use the SSH port of machines', () => {
    const view = viewOf([...base, gateway({ port: 22 }), route({ rules: [to('web')] })]);
    assert.deepEqual(httpRoutes(view).doors, []);
    assert.deepEqual(lines(view), []);
  });

  it('of other controllers are left to them', () => {
    const foreign = object(GATEWAY_KINDS.GatewayClass, 'skein', {
      controllerName: 'example.com/x',
    });
    assert.deepEqual(
      lines(viewOf([...base, foreign, gateway(), route({ rules: [to('web')] })])),
      [],
    );
  });
});

describe('the ports of Gateways', () => {
  const doorsOf = (listeners: readonly object[], ...more: readonly TestObject[]): unknown => {
    const front = {
      kind: GATEWAY_KINDS.Gateway,
      object: {
        metadata: { name: 'front', namespace: 'default', uid: 'front' },
        spec: { gatewayClassName: 'skein', listeners },
      },
    } as never;
    return httpRoutes(viewOf([...base, front, ...more])).doors.map(({ port, type }) => [
      port,
      type,
    ]);
  };
  const tcp = (name: string, port: number, protocol = 'TCP') => ({ name, port, protocol });

  it('are never those of the machines where it has addresses of its own', () => {
    const service = {
      kind: 'Service',
      object: {
        metadata: {
          name: 'front-skein',
          namespace: 'default',
          ownerReferences: [{ uid: 'front' }],
        },
        spec: { ports: [{ port: 80, nodePort: 30_080 }] },
      },
    } as never;
    // The Service gets the second port a moment later.
    const listeners = [tcp('first', 80), tcp('second', 443)];
    assert.deepEqual(doorsOf(listeners, service), [[30_080, 'tcp']]);
  });

  it('are served beside a listener of the same port that is not', () => {
    assert.deepEqual(doorsOf([tcp('dns', 53), tcp('datagrams', 53, 'UDP')]), [[53, 'tcp']]);
  });
});

describe('a Gateway field that narrows what is served', () => {
  const portsAt = (address: string, more: object): readonly number[] => {
    const listeners = [{ name: 'http', port: 80, protocol: 'HTTP' }];
    const spec = { gatewayClassName: 'skein', listeners, ...more };
    const status = { addresses: [{ type: 'InternalIP', address }] };
    const view = viewOf([
      ...base,
      object(GATEWAY_KINDS.Gateway, 'front', spec, 'default'),
      { kind: 'Node', object: { metadata: { name: 'a' }, status } },
    ]);
    return httpRoutes(view, 'a').doors.map(({ port }) => port);
  };

  it('keeps it to the machines that have its addresses', () => {
    const addresses = [{ value: '192.0.2.1' }];
    assert.deepEqual(portsAt('192.0.2.1', { addresses }), [80]);
    assert.deepEqual(portsAt('192.0.2.2', { addresses }), []);
  });

  it('closes it if it has parameters', () => {
    const infrastructure = { parametersRef: { group: '', kind: 'ConfigMap', name: 'internal' } };
    assert.deepEqual(portsAt('192.0.2.1', { infrastructure }), []);
  });
});
