// The first object to serve a host and path keeps them and the certificate. Also covers reservations, and what an
// upgrade keeps.

import assert from 'node:assert/strict';
import { NO_CLAIMS, type ClaimRecords } from '../../../../actors/objects/ingress/claims.ts';
import { readReservations } from '../../../../actors/objects/ingress/reservations.ts';
import { httpRoutes, routeOf } from '../../../../actors/objects/ingress/route-table.ts';
import type { RouteTable } from '../../../../actors/objects/ingress/route-table.ts';
import { createAuthority, type Issued } from '../../api/certificates.ts';
import { viewOf } from '../view-of.ts';
import {
  classes,
  gatewayOf,
  httpRouteOf,
  ingressOf,
  secretOf,
  tlsFor,
  WEB,
} from './proxy-objects.ts';
import type { TestObject } from '../../../stored-objects.ts';

type State = readonly TestObject[];

/** The table after these states of a zone, each of which was recorded. Recording must not change it. */
function replay(start: ClaimRecords, states: readonly State[]): RouteTable {
  let records = start;
  const tables = states.map((state) => {
    const view = viewOf([...classes(), ...state]);
    const table = httpRoutes(view, undefined, records);
    records = { inheritedUsage: new Map(), tickets: table.tickets };
    const again = httpRoutes(view, undefined, records);
    assert.deepEqual([again.hosts, again.certificates], [table.hosts, table.certificates]);
    assert.deepEqual(again.tickets, table.tickets);
    return again;
  });
  return tables.at(-1)!;
}
const after = (...states: readonly State[]): RouteTable => replay(NO_CLAIMS, states);
const afterUpgrade = (...states: readonly State[]): RouteTable =>
  replay({ inheritedUsage: undefined, tickets: new Map() }, states);

function answers(table: RouteTable, ...urls: readonly string[]): string {
  const names = urls.map((url) => {
    const slash = url.indexOf('/');
    const route = routeOf(table, url.slice(0, slash), url.slice(slash));
    return route === undefined || route.settings.answer === 404 ? '404' : route.owner.namespace;
  });
  return names.join(' ');
}
const told = ({ problems }: RouteTable, namespace: string): readonly string[] =>
  problems
    .filter(({ owner, reason }) => owner.namespace === namespace && reason !== 'BackendMissing')
    .map(({ reason }) => reason);
const shownAt = ({ certificates }: RouteTable, host: string): string | undefined =>
  certificates.find(({ hosts }) => hosts.includes(host))?.secret;

describe('the claims on a host', () => {
  let issued: Issued;
  before(async () => (issued = await (await createAuthority()).issue('CN=x', 'server', ['x.org'])));
  const secrets = (): State => ['a/tls', 'b/tls', 'c/tls'].map((id) => secretOf(id, issued));
  const shop = ingressOf('a/shop@9', ['x.org/']);

  it('leave path and certificate with the first when an older Ingress is edited, also after an upgrade', () => {
    const first = [...secrets(), ingressOf('a/shop@9', ['x.org/'], {}, tlsFor('tls'))];
    const states = ['own.org/', 'x.org/'].map((rule) => [
      ...first,
      ingressOf('b/old@1', [rule], {}, tlsFor('tls')),
    ]);
    for (const table of [after(...states), afterUpgrade(...states)]) {
      assert.deepEqual([answers(table, 'x.org/'), shownAt(table, 'x.org')], ['a', 'a/tls']);
      assert.deepEqual(told(table, 'b'), ['HostShared', 'PathTaken']);
      assert.deepEqual(told(table, 'a'), []);
    }
  });

  it('hold within a namespace, too', () => {
    const table = after([shop], [shop, ingressOf('a/old@1', ['x.org/'])]);
    assert.equal(routeOf(table, 'x.org', '/')!.owner.name, 'shop');
  });

  it('let a later namespace add a path and keep it, with an Event', () => {
    const guest = ingressOf('b/old@1', ['x.org/login']);
    const greedy = ingressOf('a/shop@9', ['x.org/', 'x.org/login']);
    const table = after([shop], [shop, guest], [greedy, guest]);
    assert.equal(answers(table, 'x.org/', 'x.org/login'), 'a b');
    assert.deepEqual(told(table, 'b'), ['HostShared']);
  });

  it('cannot be passed by another spelling of the path', () => {
    const owner = ingressOf('a/shop@9', ['x.org/', 'x.org/cart']);
    const regex = { 'use-regex': 'true' };
    const spellings = [
      '/.*',
      '/(.*)',
      '/CART',
      '/cart/?.*',
      '/carts?',
      '/nothing-here|.*',
      '/long-path[(]|.*[)]?',
    ];
    for (const guest of [
      ingressOf('b/old@1', ['=x.org/', '=x.org/cart']),
      ...spellings.map((path) => ingressOf('b/old@1', [`x.org${path}`], regex)),
    ]) {
      assert.equal(answers(after([owner], [owner, guest]), 'x.org/', 'x.org/cart'), 'a a');
    }
    const beside = ingressOf('b/old@1', ['x.org/api(/|$)(.*)'], regex);
    assert.equal(answers(after([owner], [owner, beside]), 'x.org/api/1'), 'b');
  });

  it('keep a later namespace from redirecting or closing the host, or bringing its certificate', () => {
    const settings = { 'auth-tls-secret': 'ca', 'app-root': '/b' };
    for (const host of ['x.org', '*.org']) {
      const guest = ingressOf('b/old@1', ['x.org/b'], settings, tlsFor('tls', host));
      const table = after([shop], [...secrets(), shop, guest]);
      assert.deepEqual(routeOf(table, 'x.org', '/')!.settings, {});
      assert.equal(routeOf(table, 'x.org', '/b')!.settings.answer, 503);
      assert.equal(shownAt(table, 'x.org'), undefined);
      assert.ok(!table.certifiableHosts.get('Ingress/b/old')!.has('x.org'));
    }
  });

  it("apply the first namespace's settings to later ones", () => {
    const secure = ingressOf('a/shop@9', ['x.org/'], {}, tlsFor('missing'));
    const table = after([secure], [secure, ingressOf('b/old@1', ['x.org/b'])]);
    assert.deepEqual(routeOf(table, 'x.org', '/b')!.settings, { isTlsOnly: true });
  });

  it('keep the default certificate and backend with their first owner', () => {
    const standard = (id: string) =>
      ingressOf(id, [], {}, { ...tlsFor('tls'), defaultBackend: WEB });
    const first = [...secrets(), shop, standard('c/all@9')];
    const later = [standard('b/old@1'), ingressOf('b/wide@1', [], {}, tlsFor('tls', '*.org'))];
    const withoutSecret = [...first.filter((_, i) => i !== 2), ...later];
    const table = after(first, withoutSecret, [...first, ...later]);
    assert.deepEqual([shownAt(table, ''), shownAt(table, 'x.org')], ['c/tls', 'c/tls']);
    assert.equal(answers(table, 'y.net/'), 'c');
  });

  it('survive the replacement of an Ingress in its namespace, and end with the last one', () => {
    const [waiting, next] = [ingressOf('b/old@1', ['x.org/']), ingressOf('a/next@20', ['x.org/'])];
    const states = [[shop], [shop, waiting], [shop, waiting, next], [waiting, next]];
    assert.equal(answers(after(...states), 'x.org/'), 'a');
    assert.equal(answers(after(...states, [waiting], [waiting, next]), 'x.org/'), 'b');
  });

  it('keep what release 0.2.0 served across the upgrade', () => {
    const guest = ingressOf('b/later@10', ['x.org/.*b'], { 'use-regex': 'true' }, tlsFor('tls'));
    const route = httpRouteOf(
      'c/route@11',
      'c/front',
      ['x.org'],
      [{ matches: [{ path: { value: '/cccccc' } }] }],
    );
    const table = afterUpgrade([...secrets(), shop, guest, gatewayOf('c/front'), route]);
    assert.equal(answers(table, 'x.org/', 'x.org/ab', 'x.org/cccccc'), 'a b c');
    assert.equal(shownAt(table, 'x.org'), 'b/tls');
    assert.deepEqual(routeOf(table, 'x.org', '/')!.settings, { isTlsOnly: true });
  });

  it("keep a namespace's own Gateway from the host or wildcard of another's Ingress", () => {
    const tls = { certificateRefs: [{ name: 'tls' }] };
    const gateway = gatewayOf('b/front@1', [
      {},
      { port: 443, protocol: 'HTTPS', hostname: 'x.org', tls },
    ]);
    const route = httpRouteOf(
      'b/route@1',
      'b/front',
      ['x.org'],
      [{ matches: [{ path: { value: '/login' } }] }],
    );
    for (const owner of [shop, ingressOf('a/shop@9', ['*.org/'])]) {
      const table = after([owner], [...secrets(), owner, gateway, route]);
      assert.deepEqual([answers(table, 'x.org/login'), shownAt(table, 'x.org')], ['a', undefined]);
      assert.deepEqual(told(table, 'b'), ['HostnameTaken', 'HostnameTaken']);
    }
  });

  it('keep a port for its protocol when an older Gateway is edited', () => {
    const front = gatewayOf('a/front@9', [{ port: 9_000 }]);
    for (const port of [9_000, 9_001]) {
      const edited = gatewayOf('b/old@1', [{ port: 9_000, protocol: 'TCP' }]);
      const { doors } = after([front, gatewayOf('b/old@1', [{ port }])], [front, edited]);
      assert.deepEqual(
        doors.map(({ type }) => type),
        ['http'],
      );
    }
  });

  it('let the namespaces that a Gateway allows share its hosts, each path with its first route', () => {
    const at = (id: string, value: string) =>
      httpRouteOf(id, 'c/front', ['x.org'], [{ matches: [{ path: { value } }] }]);
    const first = [gatewayOf('c/front'), at('a/route@9', '/')];
    assert.equal(
      answers(after(first, [...first, at('b/old@1', '/b')]), 'x.org/', 'x.org/b'),
      'a b',
    );
    const table = after([...first, at('b/old@1', '/b')], [...first, at('b/old@1', '/')]);
    assert.deepEqual([answers(table, 'x.org/'), told(table, 'b')], ['a', ['PathTaken']]);
  });
});

describe('a reserved host', () => {
  it('is taken from its current owner, and from wider routes and default backends of others', () => {
    const others = [
      ingressOf('b/one@1', ['x.org/', 'p.q.y.org/', 'free.y.org/', 'own.net/', '*.org/']),
      ingressOf('b/rest@1', [], {}, { defaultBackend: WEB }),
      gatewayOf('c/front'),
      httpRouteOf('c/route@1', 'c/front', ['g.y.org']),
    ];
    const own = [
      ingressOf('a/shop@9', ['x.org/a']),
      httpRouteOf('a/route@9', 'c/front', ['h.y.org']),
    ];
    const reserved = classes('x.org=a,\n\t*.y.org = a, free.y.org=b,\n');
    const table = afterUpgrade(others, [...reserved, ...others, ...own]);
    const urls = ['x.org/a', 'x.org/', 'h.y.org/', 'free.y.org/', 'own.net/', 'z.org/'];
    assert.equal(answers(table, ...urls), 'a 404 a b b b');
    assert.deepEqual(
      table.hosts.filter(({ host }) => /^(p.q|g)\.y/.test(host)),
      [],
    );
    assert.deepEqual(
      [told(table, 'b'), told(table, 'c')],
      [['HostReserved', 'HostReserved'], ['HostReserved']],
    );
  });

  it('is not served at all if its entry is invalid', () => {
    const reserved = classes('x.org, y.org=a, y.org=b, not_a_host=a');
    const table = after([...reserved, ingressOf('a/shop', ['x.org/', 'y.org/', 'z.org/'])]);
    assert.equal(answers(table, 'x.org/', 'y.org/', 'z.org/'), '404 404 a');
    assert.deepEqual(readReservations(viewOf(reserved)).invalid, [
      'x.org',
      'y.org=b',
      'not_a_host=a',
    ]);
  });
});
