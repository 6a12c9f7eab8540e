// Certificates for Ingresses: requested once, with challenges that every peer answers, and requested again after a
// failure.

import assert from 'node:assert/strict';
import type { Ingress, IngressClass } from 'kubernetes-types/networking/v1.d.ts';
import { acmeDuty } from '../../../../../actors/zone/ingress/acme/certificate-issuance-actor.ts';
import type {
  AcmeClient,
  RenewalWindow,
} from '../../../../../actors/zone/ingress/acme/acme-client.ts';
import { createCertificateZones } from '../../../../../actors/zone/ingress/acme/certificate-zones.ts';
import { challengeResponses } from '../../../../../actors/objects/ingress/acme-challenges.ts';
import { createRouteWatch } from '../../../../../actors/objects/ingress/route-watch.ts';
import { failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import { createTiedZones } from '../../../../mesh/federation/memory-federation.ts';
import { createAuthority } from '../../../api/certificates.ts';
import { createZone } from '../../duties/zone.ts';

const alone = createTiedZones(['here']).of('here');

const ours: IngressClass = {
  metadata: {
    name: 'skein',
    uid: 'class',
    annotations: {
      'acme.skein.dev/server': 'https://ca.example.org/directory',
      'acme.skein.dev/terms': 'agreed',
    },
  },
  spec: { controller: 'skein.dev/ingress' },
};

const shop: Ingress = {
  metadata: { name: 'shop', namespace: 'default', uid: 'shop' },
  spec: { tls: [{ hosts: ['shop.org'], secretName: 'shop' }] },
};

describe('the duty for certificates', () => {
  it('serves the ACME challenge at each peer, retries after a failure, and keeps one account', async () => {
    const zone = createZone(1, ['a', 'b']);
    const [first, other] = zone.peers;
    const accounts: string[] = [];
    const client: AcmeClient = {
      createKey: () => 'account key',
      renewalWindow: async () => ok(undefined),
      order: async (_authority, key, hosts, answer) => {
        accounts.push(key);
        const answered = await answer([{ token: 'token', answer: `for ${hosts.join()}` }]);
        assert.ok(answered.ok);
        // Every peer has the challenge response by now.
        assert.deepEqual(challengeResponses(other!.objects.view, { certifiableHosts: new Map() }), {
          '/.well-known/acme-challenge/token': 'for shop.org',
        });
        return accounts.length === 1
          ? failed(new SkeinError('forbidden', 'not yet'))
          : ok({ chain: 'chain', key: 'key' });
      },
    };
    for (const { sit, store, objects } of zone.peers) {
      sit([
        acmeDuty(
          objects,
          client,
          createRouteWatch(store, objects.view),
          createCertificateZones(store, alone),
        ),
      ]);
    }
    const { objects } = first!;
    void objects.write([
      { type: 'create', kind: 'IngressClass', object: ours },
      { type: 'create', kind: 'Ingress', object: shop },
    ]);
    const secret = () => objects.view.get('Secret', 'default', 'shop');
    await zone.until('it failed once', () => objects.view.list('Event').length > 0, 30_000);
    assert.equal(secret(), undefined);
    assert.match(objects.view.list('Event')[0]!.message ?? '', /not yet/);
    await zone.until('the certificate is there', () => secret() !== undefined, 120_000);
    assert.equal(secret()!.type, 'kubernetes.io/tls');
    assert.equal(Buffer.from(secret()!.data!['tls.crt']!, 'base64').toString(), 'chain');
    assert.deepEqual(accounts, ['account key', 'account key']);
  });
});

describe('an order for a certificate', () => {
  const MINUTE = 60_000;
  let chain: string;
  before(async () => {
    const farEnd = new Date(Date.UTC(2200, 0));
    chain = (await (await createAuthority()).issue('CN=shop', 'server', ['shop.org'], farEnd))
      .certificate;
  });

  const start = (ingress: Ingress, ingressClass = ours) => {
    const zone = createZone(1, ['a']);
    const { sit, store, objects } = zone.peers[0]!;
    const orders: Parameters<AcmeClient['order']>[] = [];
    const world: { error?: SkeinError; window?: RenewalWindow } = {};
    const client: AcmeClient = {
      createKey: () => 'account key',
      renewalWindow: async () => ok(world.window),
      order: async (...args) => {
        orders.push(args);
        return world.error ? failed(world.error) : ok({ chain, key: 'key' });
      },
    };
    sit([
      acmeDuty(
        objects,
        client,
        createRouteWatch(store, objects.view),
        createCertificateZones(store, alone),
      ),
    ]);
    void objects.write([
      { type: 'create', kind: 'IngressClass', object: ingressClass },
      { type: 'create', kind: 'Ingress', object: ingress },
    ]);
    const retry = (value: string): void => {
      const old = objects.view.get('Ingress', 'default', 'shop')!;
      const metadata = { ...old.metadata, annotations: { 'acme.skein.dev/retry': value } };
      void objects.write([{ type: 'update', kind: 'Ingress', object: { ...old, metadata } }]);
    };
    const ordersWithin = async (minutes: number): Promise<number> => {
      const before = orders.length;
      await zone.run(minutes * MINUTE);
      return orders.length - before;
    };
    const events = (): string =>
      objects.view
        .list('Event')
        .map(({ message }) => message)
        .join('\n');
    return { objects, orders, world, retry, ordersWithin, events };
  };

  it('is retried at once when the user asks, but not before Retry-After', async () => {
    const { world, retry, ordersWithin, events } = start(shop);
    world.error = new SkeinError('forbidden', 'no such host');
    assert.equal(await ordersWithin(20), 5);
    assert.match(events(), /no such host .*acme.skein.dev\/retry/);
    world.error = new SkeinError('forbidden', 'rate limit', { retryAfterMs: 30 * MINUTE });
    retry('1');
    assert.equal(await ordersWithin(0.2), 1);
    retry('2');
    assert.equal(await ordersWithin(29), 0);
    assert.equal(await ordersWithin(2), 1);
  });

  it("is repeated when the authority's renewal window has come, and at most once an hour", async () => {
    const { world, orders, ordersWithin } = start(shop);
    world.window = {
      startMs: Date.UTC(2199, 0),
      endMs: Date.UTC(2199, 1),
      retryAfterMs: 10 * MINUTE,
    };
    assert.equal(await ordersWithin(25), 1);
    world.window = { ...world.window, startMs: 0, endMs: 1 };
    assert.equal(await ordersWithin(10), 1);
    assert.equal(orders[1]![5], chain.trim(), 'it names the certificate that it replaces');
    assert.equal(await ordersWithin(50), 0);
  });

  it('leaves out wildcards, and an Event says so', async () => {
    const tls = [
      { hosts: ['shop.org', '*.shop.org'], secretName: 'shop' },
      { hosts: ['*.b.org'], secretName: 'b' },
    ];
    const { orders, ordersWithin, events } = start({ ...shop, spec: { tls } });
    assert.equal(await ordersWithin(5), 1);
    assert.deepEqual(orders[0]![2], ['shop.org']);
    assert.match(events(), /no certificate is requested for \*\.shop\.org, \*\.b\.org/);
  });

  it("waits for the IngressClass's Secret, and then has its binding", async () => {
    const annotations = { ...ours.metadata!.annotations, 'acme.skein.dev/secret': 'default/eab' };
    const { objects, orders, ordersWithin, events } = start(shop, {
      ...ours,
      metadata: { ...ours.metadata, annotations },
    });
    assert.equal(await ordersWithin(20), 0);
    assert.match(events(), /Secret default\/eab, which does not exist/);
    const metadata = { name: 'eab', namespace: 'default', uid: 'eab' };
    const data = { 'eab-key-id': btoa('id'), 'eab-hmac-key': btoa('mac\n') };
    void objects.write([{ type: 'create', kind: 'Secret', object: { metadata, data } }]);
    assert.equal(await ordersWithin(0.2), 1);
    assert.deepEqual(orders[0]![0].binding, { keyId: 'id', hmacKey: 'mac' });
  });
});
