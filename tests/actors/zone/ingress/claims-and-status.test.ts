// The duties of a zone record claims across changes of their holder, and tell owners what is not served.

import assert from 'node:assert/strict';
import { CLAIMS_KEY, claimsKeyOf } from '../../../../actors/objects/ingress/claims.ts';
import { formatRejections, readRejections } from '../../../../actors/objects/ingress/rejections.ts';
import { createRouteWatch } from '../../../../actors/objects/ingress/route-watch.ts';
import { routeOf } from '../../../../actors/objects/ingress/route-table.ts';
import type { GatewayRoute } from '../../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import { createPortWatch } from '../../../../actors/objects/routing/port-watch.ts';
import { objectKey, storeKey } from '../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import type { Note } from '../../../../actors/zone/duties/controller.ts';
import { acmeRequests } from '../../../../actors/zone/ingress/acme/certificate-requests.ts';
import { gatewayController } from '../../../../actors/zone/ingress/gateway/gateway-controller.ts';
import { ingressNotes } from '../../../../actors/zone/ingress/ingress-events.ts';
import { createSeededRandom, type Clock } from '../../../../runtime/index.ts';
import { createTestClock } from '../../api/api-fixture.ts';
import {
  classes,
  gatewayOf,
  httpRouteOf,
  ingressOf,
  times,
  tlsFor,
} from '../../objects/ingress/proxy-objects.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { viewOf } from '../../objects/view-of.ts';
import type { TestObject } from '../../../stored-objects.ts';

const moment = { nowMs: 1e9, random: createSeededRandom(1) };

/** The controllers of a zone, run until they have nothing to do. */
function startZone(clock?: Clock) {
  const store = createMemoryStore();
  const { view } = createObjects(store);
  const write = (key: string, value: string): void =>
    void store.apply({ compare: [], success: [{ type: 'put', key, value }] });
  const put = ({ kind, object }: TestObject): void =>
    write(storeKey(objectKey(kind, object)), JSON.stringify(object));
  const notes: Note[] = [];
  const start = () => {
    const routes = createRouteWatch(store, view, clock);
    return [
      gatewayController(store, createPortWatch(store, view), routes),
      ingressNotes(routes),
    ].map((controller) => {
      const queue = new Set(controller.allKeys(view));
      const add = (keys: Iterable<string>): void => [...keys].forEach((key) => queue.add(key));
      const stops = [
        view.watch(controller.kinds, (change) => add(controller.keysOf(change, view))),
        controller.watchRecords!(view, add),
      ];
      return { controller, queue, stops };
    });
  };
  classes().forEach(put);
  let running = start();
  const apply = (...objects: readonly TestObject[]): void => {
    objects.forEach(put);
    while (running.some(({ queue }) => queue.size > 0)) {
      for (const { controller, queue } of running) {
        for (const key of queue) {
          queue.delete(key);
          const plan = controller.reconcile(view, key, moment);
          notes.push(...(plan.notes ?? []));
          plan.writes.forEach(put);
          if (plan.also !== undefined) store.apply(plan.also);
        }
      }
    }
  };
  apply();
  return {
    store,
    view,
    apply,
    table: createRouteWatch(store, view).table,
    restart: () => {
      running.forEach(({ stops }) => stops.forEach((stop) => stop()));
      running = start();
    },
    reasonsOf: (name: string) =>
      new Set(
        notes.filter(({ about }) => about.metadata?.name === name).map(({ reason }) => reason),
      ),
    acceptedOf: ({ kind, object: { metadata } }: TestObject): string => {
      const { status } = view.get(kind, metadata!.namespace!, metadata!.name!) as GatewayRoute;
      const found = status!.parents![0]!.conditions.find(({ type }) => type === 'Accepted')!;
      return `${found.status} ${found.reason}`;
    },
  };
}

const nodeWith = (name: string, message: string): TestObject => ({
  kind: 'Node',
  object: {
    metadata: { name },
    status: {
      addresses: [{ type: 'InternalIP', address: '192.0.2.1' }],
      conditions: ['Ready', 'IngressReady'].map((type) => ({ type, status: 'True', message })),
    },
  },
});

describe('the claims of a zone', () => {
  const [shop, old] = [ingressOf('a/shop@9', ['x.org/']), ingressOf('b/old@1', ['own.org/'])];

  it('are recorded, and survive a move of the duty', () => {
    const zone = startZone();
    // More namespaces than one transaction has room for.
    zone.apply(shop, old, ...times(150, (i) => ingressOf(`n${i}/one`, [`${i}.org/`])));
    assert.equal(zone.store.view.count(CLAIMS_KEY, `${CLAIMS_KEY}0`), 153);
    zone.restart();
    zone.apply(ingressOf('b/old@1', ['x.org/']));
    assert.equal(routeOf(zone.table(), 'x.org', '/')!.owner.name, 'shop');
    assert.ok(zone.reasonsOf('old').has('PathTaken'));
    zone.apply(ingressOf('a/shop@9', []));
    assert.equal(zone.store.view.get(claimsKeyOf('a')), undefined);
  });

  it('follow a large table, which collects its changes, with a delay and the same result', async () => {
    const clock = createTestClock();
    const zone = startZone(clock);
    const settle = async (): Promise<void> => {
      for (let step = 0; step < 10; step++) await clock.advance(1_000).then(() => zone.apply());
    };
    zone.apply(shop, old, ...times(300, (i) => ingressOf(`n${i}/one`, [`${i}.org/`])));
    await settle();
    zone.apply(ingressOf('b/old@1', ['x.org/']));
    // This change arrives while the table for the first one is being built.
    zone.apply(ingressOf('c/late', ['late.org/']));
    assert.equal(zone.store.view.get(claimsKeyOf('c')), undefined);
    await settle();
    assert.equal(zone.store.view.count(CLAIMS_KEY, `${CLAIMS_KEY}0`), 304);
    assert.equal(routeOf(zone.table(), 'x.org', '/')!.owner.name, 'shop');
    assert.ok(zone.reasonsOf('old').has('PathTaken'));
  });

  it('keep ACME from getting a certificate for the host of another namespace', () => {
    const zone = startZone();
    const annotations = {
      'acme.skein.dev/server': 'letsencrypt',
      'acme.skein.dev/terms': 'agreed',
    };
    const { object } = classes()[0]!;
    zone.apply(shop, {
      kind: 'IngressClass',
      object: { ...object, metadata: { name: 'skein', annotations } },
    });
    zone.apply(ingressOf('b/old@1', [], {}, tlsFor('tls', 'x.org', 'own.org')));
    assert.deepEqual(
      acmeRequests(zone.view, 0, zone.table()).map(({ hosts }) => hosts),
      [['own.org']],
    );
  });
});

describe('an object that is not served', () => {
  it('reports it when the cause is another object', () => {
    const zone = startZone();
    const route = httpRouteOf('a/route', 'a/front', ['y.org']);
    zone.apply(ingressOf('a/shop', ['x.org/']), gatewayOf('a/front'), route);
    assert.equal(zone.acceptedOf(route), 'True Accepted');
    zone.apply(...classes('x.org=b, y.org=b'));
    assert.equal(zone.acceptedOf(route), 'False HostReserved');
    assert.ok(['shop', 'route'].every((name) => zone.reasonsOf(name).has('HostReserved')));
  });

  it('reports what HAProxy rejects, until that ends', () => {
    const zone = startZone();
    const route = httpRouteOf('a/route', 'a/front', ['y.org']);
    const owner = { kind: 'HTTPRoute', namespace: 'a', name: 'route' } as const;
    const message = formatRejections([{ owner, part: 'pattern' }], zone.view, 'n');
    zone.apply(gatewayOf('a/front'), route);
    zone.apply(nodeWith('n', message));
    assert.equal(zone.acceptedOf(route), 'False UnsupportedValue');
    assert.ok(zone.reasonsOf('route').has('ProxyRejected'));
    zone.apply(nodeWith('n', ''));
    assert.equal(zone.acceptedOf(route), 'True Accepted');
  });

  it('is not accepted with a line break in a match, or beyond the budget', () => {
    const zone = startZone();
    const broken = httpRouteOf(
      'a/broken',
      'a/front',
      [],
      [{ matches: [{ headers: [{ name: 'a', value: 'b\nc' }] }] }],
    );
    const matches = times(64, (i) => ({ path: { value: `/${i}` } }));
    const large = httpRouteOf(
      'a/large',
      'a/front',
      times(16, (i) => `${i}.org`),
      [{ matches }],
    );
    zone.apply(
      gatewayOf(
        'a/front',
        times(64, (i) => ({ port: 9_000 + i })),
      ),
      broken,
      large,
    );
    assert.deepEqual([broken, large].map(zone.acceptedOf), [
      'False UnsupportedValue',
      'False OverBudget',
    ]);
    assert.ok(
      zone.reasonsOf('broken').has('UnsupportedValue') && zone.reasonsOf('large').has('OverBudget'),
    );
  });

  it('is named by a Node however many objects of another namespace are rejected, and by three Nodes at most', () => {
    const rejections = [...times(20_000, () => 'a'), 'z'].map(
      (namespace, i) =>
        ({ owner: { kind: 'Ingress', namespace, name: `${i}` }, part: 'pattern' }) as const,
    );
    const view = viewOf(['a', 'b', 'c'].map((name) => nodeWith(name, '')));
    const listedBy = (node: string) =>
      readRejections(viewOf([nodeWith(node, formatRejections(rejections, view, node))]));
    assert.ok(formatRejections(rejections, view, 'c').length < 66_000);
    assert.ok(listedBy('c').some(({ owner }) => owner.namespace === 'z'));
    assert.deepEqual(listedBy('d'), []);
  });
});
