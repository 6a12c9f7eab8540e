// The status of Ingresses: their addresses, what is missing, and which certificates are due for them.

import assert from 'node:assert/strict';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import { rememberSecrets } from '../../../../actors/kinds/networking/previous-certificates.ts';
import { createRouteWatch } from '../../../../actors/objects/ingress/route-watch.ts';
import type { ObjectView } from '../../../../actors/objects/objects.ts';
import { acmeRequests } from '../../../../actors/zone/ingress/acme/certificate-requests.ts';
import { GATEWAY_KINDS } from '../../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import type { GatewayCondition } from '../../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import {
  gatewayStatus,
  routeStatus,
} from '../../../../actors/zone/ingress/gateway/gateway-status.ts';
import { ingressNotes } from '../../../../actors/zone/ingress/ingress-events.ts';
import { createPortWatch } from '../../../../actors/objects/routing/port-watch.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { ingressStatusController } from '../../../../actors/zone/ingress/ingress-status-controller.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createAuthority } from '../../api/certificates.ts';
import { classes } from '../../objects/ingress/proxy-objects.ts';
import { viewOf } from '../../objects/view-of.ts';
import type { TestObject } from '../../../stored-objects.ts';

const moment = { nowMs: Date.parse('2026-01-01T00:01:00Z'), random: createSeededRandom(1) };

const routesIn = (view: ObjectView) => createRouteWatch(createMemoryStore(), view);
const notesIn = (view: ObjectView) =>
  ingressNotes(routesIn(view)).reconcile(view, 'default/shop', moment).notes ?? [];
const dueRequests = (view: ObjectView, nowMs: number) =>
  acmeRequests(view, nowMs, routesIn(view).table()).filter(({ isDue }) => isDue);

const classOf = (annotations: Readonly<Record<string, string>> = {}): TestObject => ({
  kind: 'IngressClass',
  object: { metadata: { name: 'skein', annotations }, spec: { controller: 'skein.dev/ingress' } },
});

const shop: TestObject = {
  kind: 'Ingress',
  object: {
    metadata: { name: 'shop', namespace: 'default', creationTimestamp: '2026-01-01T00:00:00Z' },
    spec: {
      tls: [{ hosts: ['shop.org'], secretName: 'shop' }],
      rules: [
        {
          host: 'shop.org',
          http: {
            paths: [
              {
                pathType: 'Prefix',
                path: '/',
                backend: { service: { name: 'shop', port: { number: 80 } } },
              },
            ],
          },
        },
      ],
    },
  },
};

const node = (name: string, address: string, reason: string, message = ''): TestObject => ({
  kind: 'Node',
  object: {
    metadata: { name },
    status: {
      addresses: [{ type: 'InternalIP', address }],
      conditions: [
        { type: 'Ready', status: 'True' },
        {
          type: 'IngressReady',
          status: reason.startsWith('Answers') ? 'True' : 'False',
          reason,
          message,
        },
      ],
    },
  },
});

describe('an Ingress whose TLS Secret is renamed', () => {
  it('serves the previous Secret until the new one exists', async () => {
    const authority = await createAuthority();
    const { certificate, key } = await authority.issue('CN=shop.org', 'server', ['shop.org']);
    const data = { 'tls.crt': btoa(certificate), 'tls.key': btoa(key) };
    const secret = (name: string): TestObject => ({
      kind: 'Secret',
      object: { metadata: { name, namespace: 'default' }, data },
    });
    const rename = (old: Ingress, secretName: string): Ingress => {
      const next = { ...old, spec: { ...old.spec, tls: [{ hosts: ['shop.org'], secretName }] } };
      rememberSecrets(next, old);
      return next;
    };
    const object = rename(rename(shop.object as Ingress, 'mistyped'), 'new');
    const served = (...names: readonly string[]): readonly string[] =>
      routesIn(viewOf([classOf(), { kind: 'Ingress', object }, ...names.map(secret)]))
        .table()
        .certificates.map((one) => one.secret);
    assert.deepEqual(served('shop'), ['default/shop']);
    assert.deepEqual(served('shop', 'new'), ['default/new']);
  });
});

describe('an Ingress reports', () => {
  it('the addresses of the machines that serve it', () => {
    const view = viewOf([
      classOf(),
      shop,
      node('b', '192.0.2.2', 'Answers'),
      node('a', '192.0.2.1', 'Answers'),
      node('c', '192.0.2.3', 'PortTaken'),
    ]);
    const { writes } = ingressStatusController(
      createPortWatch(createMemoryStore(), view),
      routesIn(view),
    ).reconcile(view, 'default/shop', moment);
    const { status } = writes[0]!.object as Ingress;
    assert.deepEqual(status?.loadBalancer?.ingress, [{ ip: '192.0.2.1' }, { ip: '192.0.2.2' }]);
  });

  it('what is missing, and why no machine serves it', () => {
    const view = viewOf([classOf(), shop, node('a', '192.0.2.1', 'ProxyMissing', 'no haproxy')]);
    const notes = notesIn(view);
    assert.deepEqual(
      notes.map(({ reason, message }) => [reason, message]),
      [
        ['CertificateMissing', 'Secret shop does not exist'],
        ['BackendMissing', 'there is no Service shop'],
        ['NotAnswered', 'no machine serves it: a: no haproxy'],
      ],
    );
  });

  it('that its class does not exist, unless another controller serves it', () => {
    const reasons = (status: object, ...more: readonly TestObject[]): readonly string[] => {
      const object = { ...shop.object, spec: { ingressClassName: 'nginx' }, status };
      return notesIn(viewOf([{ kind: 'Ingress', object }, ...more])).map(({ reason }) => reason);
    };
    const other = { metadata: { name: 'nginx' }, spec: { controller: 'k8s.io/ingress-nginx' } };
    assert.deepEqual(reasons({}), ['ClassMissing']);
    assert.deepEqual(reasons({}, { kind: 'IngressClass', object: other }), []);
    assert.deepEqual(reasons({ loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } }), []);
  });

  it('why its certificate is not requested', () => {
    const notesWith = (annotations: Readonly<Record<string, string>>): readonly string[] =>
      notesIn(viewOf([classOf(annotations), shop]))
        .filter(({ reason }) => reason === 'CertificateNotAsked')
        .map(({ message }) => message);
    const terms = { 'acme.skein.dev/terms': 'agreed' };
    const [typo] = notesWith({ 'acme.skein.dev/server': 'letsencript', ...terms });
    assert.match(typo!, /server is "letsencript", which is neither the URL/);
    const [unread] = notesWith({ 'acme.skein.dev/server': 'letsencrypt' });
    assert.match(unread!, /terms to agreed$/);
    assert.deepEqual(notesWith({ 'acme.skein.dev/server': 'letsencrypt', ...terms }), []);
  });
});

describe('a Gateway reports', () => {
  const gatewayWith = (...nodes: readonly TestObject[]): readonly string[] => {
    const gateway = {
      metadata: { name: 'front', namespace: 'default' },
      spec: {
        gatewayClassName: 'skein',
        listeners: [{ name: 'web', port: 8081, protocol: 'HTTP' }],
      },
    };
    const view = viewOf([...nodes, ...classes(), { kind: GATEWAY_KINDS.Gateway, object: gateway }]);
    const status = gatewayStatus(gateway, view, routesIn(view).table(), '2026-01-01T00:00:00Z') as {
      readonly listeners: readonly { readonly conditions: readonly GatewayCondition[] }[];
    };
    return status.listeners[0]!.conditions.filter(({ type }) => type === 'Accepted').map(
      (one) => `${one.status} ${one.reason} ${one.message}`,
    );
  };

  it('on which machines another program has its port', () => {
    const taken = node('a', '192.0.2.1', 'AnswersInPart', 'port 8081: another program has it');
    assert.deepEqual(gatewayWith(taken, node('b', '192.0.2.2', 'Answers')), [
      'True Accepted a: another program has it',
    ]);
    assert.deepEqual(gatewayWith(taken), ['False PortUnavailable a: another program has it']);
    assert.deepEqual(gatewayWith(node('b', '192.0.2.2', 'Answers')), ['True Accepted ']);
  });
});

describe('the status of a route', () => {
  const named = (kind: 'GatewayClass' | 'Gateway', name: string, spec: object): TestObject => ({
    kind: GATEWAY_KINDS[kind],
    object: { metadata: { name, ...(kind === 'Gateway' && { namespace: 'default' }) }, spec },
  });

  it('says when an Ingress has its host', async () => {
    const authority = await createAuthority();
    const { certificate, key } = await authority.issue('CN=shop.org', 'server', ['shop.org']);
    const inBase64 = (text: string): string => Buffer.from(text).toString('base64');
    const secret: TestObject = {
      kind: 'Secret',
      object: {
        metadata: { name: 'shop', namespace: 'default' },
        data: { 'tls.crt': inBase64(certificate), 'tls.key': inBase64(key) },
      },
    };
    const tls = { mode: 'Passthrough' };
    const listeners = [{ name: 'tls', port: 443, protocol: 'TLS', tls }];
    const gateway = [
      named('GatewayClass', 'skein', { controllerName: 'skein.dev/gateway' }),
      named('Gateway', 'front', { gatewayClassName: 'skein', listeners }),
    ];
    const accepted = (hostnames: readonly string[], ...more: readonly TestObject[]) => {
      const route = {
        metadata: { name: 'stream', namespace: 'default' },
        spec: { parentRefs: [{ name: 'front' }], hostnames },
      };
      const view = viewOf([
        ...gateway,
        classOf(),
        shop,
        { kind: GATEWAY_KINDS.TLSRoute, object: route },
        ...more,
      ]);
      const { parents } = routeStatus(
        route,
        'TLSRoute',
        view,
        routesIn(view).table(),
        '2026-01-01T00:00:00Z',
      );
      const found = parents[0]!.conditions.find(({ type }) => type === 'Accepted')!;
      return `${found.status} ${found.reason}`;
    };
    assert.equal(accepted(['shop.org']), 'True Accepted');
    assert.equal(accepted(['shop.org'], secret), 'False HostnameTaken');
    assert.equal(accepted(['shop.org', 'free.org'], secret), 'True HostnameTaken');
  });

  it("is not rewritten because another controller's entry comes first", () => {
    const listeners = [{ name: 'web', port: 80, protocol: 'HTTP' }];
    const view = viewOf([
      named('GatewayClass', 'skein', { controllerName: 'skein.dev/gateway' }),
      named('Gateway', 'front', { gatewayClassName: 'skein', listeners }),
    ]);
    const metadata = { name: 'shop', namespace: 'default' };
    const spec = { parentRefs: [{ name: 'front' }, { name: 'foreign' }] };
    const now = '2026-01-01T00:00:00Z';
    const { parents } = routeStatus(
      { metadata, spec },
      'HTTPRoute',
      view,
      routesIn(view).table(),
      now,
    );
    const foreign = {
      parentRef: { name: 'foreign' },
      controllerName: 'example.org/gateway',
      conditions: [],
    };
    for (const both of [
      [...parents, foreign],
      [foreign, ...parents],
    ]) {
      const route = { metadata, spec, status: { parents: both } };
      assert.deepEqual(
        routeStatus(route, 'HTTPRoute', view, routesIn(view).table(), now).parents,
        both,
      );
    }
  });
});

describe('a certificate is wanted', () => {
  const server = { 'acme.skein.dev/server': 'https://ca.example.org/directory' };
  const agreed = { ...server, 'acme.skein.dev/terms': 'agreed' };
  const { nowMs } = moment;

  it('only with a server and consent to its terms', () => {
    const count = (annotations: Readonly<Record<string, string>>): number =>
      dueRequests(viewOf([classOf(annotations), shop]), nowMs).length;
    assert.deepEqual([count({}), count(server), count(agreed)], [0, 0, 1]);
  });

  it('where the Secret is missing, or ours and old, and never for a Secret of a user', async () => {
    const authority = await createAuthority();
    const issued = await authority.issue('CN=shop.org', 'server', ['shop.org']);
    const secret = (labels: Readonly<Record<string, string>>): TestObject => ({
      kind: 'Secret',
      object: {
        metadata: { name: 'shop', namespace: 'default', labels },
        data: { 'tls.crt': Buffer.from(issued.certificate).toString('base64') },
      },
    });
    const isDue = (atMs: number, ...more: readonly TestObject[]): boolean =>
      dueRequests(viewOf([classOf(agreed), shop, ...more]), atMs).length > 0;
    const ours = secret({ 'skein.dev/acme': 'true' });
    // It is valid from an hour ago until an hour from now.
    const issuedMs = Date.now();
    assert.equal(isDue(issuedMs), true);
    assert.equal(isDue(issuedMs, ours), false);
    assert.equal(isDue(issuedMs + 3_000_000, ours), true);
    assert.equal(isDue(issuedMs + 3_000_000, secret({})), false);
  });
});
