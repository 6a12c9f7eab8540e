// Where an Ingress routes each request, and what its owner is told.

import assert from 'node:assert/strict';
import type { IngressSpec } from 'kubernetes-types/networking/v1.d.ts';
import type { HttpRoutes } from '../../../../actors/objects/ingress/http-routes.ts';
import { httpRoutes, routeOf } from '../../../../actors/objects/ingress/route-table.ts';
import { createAuthority } from '../../api/certificates.ts';
import { viewOf } from '../view-of.ts';
import type { TestObject } from '../../../stored-objects.ts';

const service = (name: string, spec: object = {}): TestObject => ({
  kind: 'Service',
  object: {
    metadata: { name, namespace: 'default' },
    spec: { ports: [{ name: 'http', port: 80 }], ...spec },
  },
});

const ingressClass = (name: string, controller: string, isDefault = false): TestObject => ({
  kind: 'IngressClass',
  object: {
    metadata: {
      name,
      annotations: { 'ingressclass.kubernetes.io/is-default-class': String(isDefault) },
    },
    spec: { controller },
  },
});

const base = [
  ingressClass('skein', 'skein.dev/ingress'),
  ...['a', 'b', 'c'].map((n) => service(n)),
];

let age = 0;
const ingress = (name: string, spec: IngressSpec, annotations = {}): TestObject => ({
  kind: 'Ingress',
  object: {
    metadata: {
      name,
      namespace: 'default',
      annotations,
      creationTimestamp: new Date(++age * 1_000).toISOString(),
    },
    spec,
  },
});

const to = (name: string, port: object = { number: 80 }) => ({ service: { name, port } });
/** `HOST PATH TYPE SERVICE`, each path in a rule of its own. */
const rules = (...lines: readonly string[]): IngressSpec => ({
  rules: lines.map((line) => {
    const [host = '', path = '', pathType = '', name = ''] = line.split(' ');
    const paths = [{ path, pathType, backend: to(name) }];
    return { ...(host !== '-' && { host }), http: { paths } };
  }),
});

const routesOf = (...objects: readonly TestObject[]): HttpRoutes =>
  httpRoutes(viewOf([...base, ...objects]));

/** The Service that answers `HOST/PATH`; `503` for none behind a route, `404` without a route. */
function answer(routes: HttpRoutes, url: string): string {
  const slash = url.indexOf('/');
  const route = routeOf(routes, url.slice(0, slash), url.slice(slash));
  return route === undefined ? '404' : (route.backends[0]?.service ?? '503');
}

const cases: Readonly<Record<string, readonly [IngressSpec, Readonly<Record<string, string>>]>> = {
  'Exact means the whole path': [
    rules('x.org /foo Exact a'),
    { 'x.org/foo': 'a', 'x.org/foo/': '404', 'x.org/foo/bar': '404', 'X.ORG/foo': 'a' },
  ],
  'Prefix means whole elements': [
    rules('x.org /foo Prefix a', 'x.org /bar/ Prefix b'),
    {
      'x.org/foo': 'a',
      'x.org/foo/': 'a',
      'x.org/foo/bar': 'a',
      'x.org/foobar': '404',
      'x.org/bar': 'b',
      'x.org/barn': '404',
    },
  ],
  'ImplementationSpecific is a prefix, with or without a star': [
    rules('x.org /foo/* ImplementationSpecific a', 'y.org  ImplementationSpecific b'),
    { 'x.org/foo/bar': 'a', 'x.org/foobar': '404', 'y.org/any': 'b' },
  ],
  'the longest path counts, and Exact before it': [
    rules('x.org / Prefix a', 'x.org /foo Prefix b', 'x.org /foo Exact c'),
    { 'x.org/': 'a', 'x.org/foo': 'c', 'x.org/foo/bar': 'b' },
  ],
  'a wildcard is one label, and gives way to the host itself': [
    rules('*.x.org / Prefix a', 'w.x.org /own Prefix b', '- / Prefix c'),
    {
      'v.x.org/': 'a',
      'x.org/': 'c',
      'u.v.x.org/': 'c',
      'w.x.org/own': 'b',
      'w.x.org/other': '404',
    },
  ],
  'a default backend has all hosts': [
    { defaultBackend: to('a') },
    { 'x.org/': 'a', 'y.org/any': 'a' },
  ],
  'a default backend beside rules has what their hosts leave': [
    { ...rules('x.org /foo Prefix a'), defaultBackend: to('b') },
    { 'x.org/foo': 'a', 'x.org/bar': 'b', 'y.org/': '404' },
  ],
  'a port may be named': [
    {
      rules: [
        { http: { paths: [{ pathType: 'Exact', path: '/', backend: to('a', { name: 'http' }) }] } },
      ],
    },
    { 'x.org/': 'a' },
  ],
};

describe('the routes of Ingresses', () => {
  for (const [name, [spec, expected]] of Object.entries(cases)) {
    it(name, () => {
      const routes = routesOf(ingress('one', spec));
      const found = Object.keys(expected).map((url) => [url, answer(routes, url)]);
      assert.deepEqual(Object.fromEntries(found), expected);
      assert.deepEqual(routes.problems, []);
    });
  }

  it('are merged where Ingresses share a host, and the older one wins conflicts', () => {
    const routes = routesOf(
      ingress('z', rules('x.org /foo Prefix a')),
      ingress('b', rules('x.org /foo Prefix b', 'x.org /bar Prefix b')),
    );
    assert.equal(answer(routes, 'x.org/foo'), 'a');
    assert.equal(answer(routes, 'x.org/bar'), 'b');
    assert.deepEqual(
      routes.problems.map(({ owner, reason, message }) => [owner.name, reason, message]),
      [
        [
          'b',
          'PathTaken',
          'x.org with the path /foo belongs to Ingress default/z, which claimed it first',
        ],
      ],
    );
  });

  it('are those of our classes only', () => {
    const spec = rules('x.org / Prefix a');
    const other = ingressClass('nginx', 'k8s.io/ingress-nginx');
    const served = (given: TestObject, ...more: readonly TestObject[]): boolean =>
      routesOf(given, other, ...more).hosts.length > 0;
    assert.equal(served(ingress('i', spec)), true);
    assert.equal(served(ingress('i', { ...spec, ingressClassName: 'skein' })), true);
    assert.equal(served(ingress('i', { ...spec, ingressClassName: 'nginx' })), false);
    assert.equal(served(ingress('i', { ...spec, ingressClassName: 'nobodys' })), false);
    assert.equal(served(ingress('i', spec, { 'kubernetes.io/ingress.class': 'nginx' })), false);
    assert.equal(served(ingress('i', spec, { 'kubernetes.io/ingress.class': 'skein' })), true);
    const marked = ingressClass('traefik', 'traefik.io/ingress-controller', true);
    assert.equal(served(ingress('i', spec), marked), false);
    assert.equal(served(ingress('i', { ...spec, ingressClassName: 'skein' }), marked), true);
  });

  it('answer 503 where a Service is missing, and name it', () => {
    const routes = routesOf(
      service('outside', { type: 'ExternalName', externalName: 'gone.shop.svc.cluster.local' }),
      ingress('one', {
        rules: [
          ...rules('x.org / Prefix nobody', 'x.org /out Prefix outside').rules!,
          {
            host: 'x.org',
            http: {
              paths: [
                { path: '/port', pathType: 'Prefix', backend: to('a', { number: 81 }) },
                {
                  path: '/file',
                  pathType: 'Prefix',
                  backend: { resource: { kind: 'Bucket', name: 'b' } },
                },
              ],
            },
          },
        ],
      }),
    );
    for (const path of ['', 'out', 'port', 'file']) {
      assert.equal(answer(routes, `x.org/${path}`), '503');
    }
    assert.deepEqual(
      routes.problems.map(({ message }) => message),
      [
        'there is no Service nobody',
        'gone.shop.svc.cluster.local: there is no Service gone',
        'Service a has no port 81',
        'a backend of kind Bucket is not supported: name a Service',
      ],
    );
  });

  it('report a path that no request can have', () => {
    const routes = routesOf(ingress('one', rules(`x.org /${'a'.repeat(20_000)} Prefix a`)));
    assert.deepEqual(routes.hosts, []);
    assert.deepEqual(
      routes.problems.map(({ reason }) => reason),
      ['PathNotUnderstood'],
    );
  });

  it('have the certificates of their Secrets, and say which are missing or wrong', async () => {
    const authority = await createAuthority();
    const [own, other] = await Promise.all(
      ['x.org', 'y.org'].map((host) => authority.issue(`CN=${host}`, 'server', [host])),
    );
    const secret = (name: string, certificate: string, key: string): TestObject => ({
      kind: 'Secret',
      object: {
        metadata: { name, namespace: 'default' },
        data: {
          'tls.crt': Buffer.from(certificate).toString('base64'),
          'tls.key': Buffer.from(key).toString('base64'),
        },
      },
    });
    const routes = routesOf(
      // PEM may have other text around it.
      secret('own', `${own!.certificate}\r\n\r\nadd map`, `${own!.key}\r\n\r\ndel map`),
      secret('mixed', own!.certificate, other!.key),
      secret('noise', 'noise', 'noise'),
      ingress('one', { ...rules('x.org / Prefix a'), tls: [{ secretName: 'own' }] }),
      ingress('two', {
        ...rules('x.org /two Prefix a'),
        tls: [
          { secretName: 'own', hosts: ['x.org', 'z.org'] },
          ...['mixed', 'noise', 'none'].map((secretName) => ({ secretName })),
        ],
      }),
    );
    assert.deepEqual(
      routes.certificates.map(({ secret: from, hosts }) => [from, hosts]),
      [
        ['default/own', ['x.org']],
        ['default/own', ['z.org']],
      ],
    );
    assert.match(
      routes.certificates[0]!.pem,
      /^-----BEGIN CERTIFICATE-----\n[\w+/=\n]+\n-----END CERTIFICATE-----\n-----BEGIN PRIVATE KEY-----\n[\w+/=\n]+\n-----END PRIVATE KEY-----\n$/,
    );
    assert.deepEqual(
      routes.problems.map(({ message }) => message),
      [
        'Secret mixed has a key that does not belong to its certificate',
        'Secret noise has a certificate or a key that is not PEM',
        'Secret none does not exist',
      ],
    );
  });
});

describe('an annotation that narrows what is served', () => {
  const N = 'nginx.ingress.kubernetes.io/';
  const settingsWith = (annotations: Readonly<Record<string, string>>) =>
    routeOf(routesOf(ingress('one', rules('x.org / Prefix a'), annotations)), 'x.org', '/')!
      .settings;

  it('never lets a canary be the main route, also as the older Ingress or alone', () => {
    for (const value of ['true', 'True', '1', 'yes']) {
      const spec = { ...rules('x.org / Prefix b', 'x.org /new Prefix b'), defaultBackend: to('b') };
      const canary = ingress('canary', spec, { [`${N}canary`]: value, [`${N}canary-weight`]: '0' });
      const routes = routesOf(canary, ingress('main', rules('x.org / Prefix a')));
      assert.deepEqual([answer(routes, 'x.org/'), answer(routes, 'x.org/new')], ['a', 'a']);
      assert.ok(routes.problems.every(({ owner }) => owner.name === 'canary'));
      assert.ok(routes.problems.some(({ reason }) => reason === 'CanaryNotServed'));
      assert.equal(answer(routesOf(canary), 'x.org/'), '404');
    }
  });

  it('sends no requests to the canary of another namespace', () => {
    const backendsWithCanaryIn = (namespace: string): readonly string[] => {
      const canary = ingress('canary', rules('x.org / Prefix b'), {
        [`${N}canary`]: 'true',
        [`${N}canary-weight`]: '50',
      });
      const moved = [canary, service('b')].map(({ kind, object }) => ({
        kind,
        object: { ...object, metadata: { ...object.metadata, namespace } },
      }));
      const { hosts } = routesOf(ingress('main', rules('x.org / Prefix a')), ...moved);
      const backends = hosts.flatMap(({ routes }) => routes.flatMap((route) => route.backends));
      return [...new Set(backends.map((one) => one.service))];
    };
    assert.deepEqual(backendsWithCanaryIn('default'), ['b', 'a']);
    assert.deepEqual(backendsWithCanaryIn('other'), ['a']);
  });

  it('redirects from `www.` only if the Ingress asks for that', () => {
    const redirectWith = (value: string): string | undefined => {
      const annotations = { [`${N}from-to-www-redirect`]: value };
      const routes = routesOf(ingress('main', rules('x.org / Prefix a'), annotations));
      return routeOf(routes, 'www.x.org', '/')?.settings.redirect?.host;
    };
    assert.deepEqual(['true', 'false'].map(redirectWith), ['x.org', undefined]);
  });

  it('closes the Ingress if it is unsupported or invalid', () => {
    for (const [name, value] of [
      [`${N}configuration-snippet`, 'allow 10.0.0.0/8;\ndeny all;'],
      [`${N}server-snippet`, 'location /metrics { return 403; }'],
      [`${N}modsecurity-snippet`, 'SecRuleEngine On'],
      [`${N}rewrite-target`, '/$unknown'],
      [`${N}upstream-vhost`, '$unknown'],
      [`${N}auth-url`, 'http://$http_x_server/'],
      [`${N}auth-type`, 'basic'],
      [`${N}proxy-ssl-verify`, 'on'],
      [`${N}backend-protocol`, 'FCGI'],
      [`${N}permanent-redirect`, 'new.org'],
      [`${N}limit-rps`, 'few'],
      ['ingress.kubernetes.io/whitelist-source-range', '10.0.0.0/8'],
      ['traefik.ingress.kubernetes.io/router.middlewares', 'default-login@kubernetescrd'],
    ] as const) {
      assert.equal(settingsWith({ [name]: value }).answer, 503, name);
    }
    const harmless = { [`${N}configuration-snippet`]: 'more_set_headers "X-Frame-Options: deny";' };
    assert.deepEqual(settingsWith({ ...harmless, 'example.org/plugins': 'a' }), {
      responseHeaders: [{ type: 'set', name: 'X-Frame-Options', value: 'deny' }],
    });
  });

  it('never falls back to a wider default', () => {
    const ranges = { [`${N}whitelist-source-range`]: '10.0.0.0/8,\n192.0.2.0/24\n' };
    assert.deepEqual(settingsWith(ranges), { sources: ['10.0.0.0/8', '192.0.2.0/24'] });
    const cors = { [`${N}enable-cors`]: 'true', [`${N}cors-allow-credentials`]: 'no' };
    assert.deepEqual(settingsWith(cors), {});
    assert.deepEqual(settingsWith({ [`${N}proxy-body-size`]: 'small' }), {
      bodyLimitBytes: 1 << 20,
    });
    assert.deepEqual(settingsWith({ [`${N}force-ssl-redirect`]: 'yes' }), { isTlsOnly: true });
    assert.deepEqual(settingsWith({ 'kubernetes.io/ingress.allow-http': 'false' }), {
      isTlsOnly: true,
    });
  });

  it('applies to all Ingresses of the host if it is a setting of the host', () => {
    const routes = routesOf(
      ingress('open', rules('x.org / Prefix a', 'y.org / Prefix a')),
      ingress('guarded', rules('x.org /b Prefix b'), { [`${N}auth-tls-secret`]: 'ca' }),
      ingress('home', rules('y.org /b Prefix b'), { [`${N}app-root`]: '/b' }),
    );
    assert.deepEqual(routeOf(routes, 'x.org', '/')!.settings, { answer: 503 });
    assert.deepEqual(routeOf(routes, 'y.org', '/')!.settings, { home: '/b' });
    const closed = routes.problems.filter(({ reason }) => reason === 'Closed');
    assert.deepEqual(
      closed.map(({ owner }) => owner.name),
      ['guarded', 'open'],
    );
  });
});
