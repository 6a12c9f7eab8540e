// Certificates for Ingresses: requested once, with challenges that every peer answers, and requested again after a
// failure.

import assert from 'node:assert/strict';
import type { Ingress, IngressClass } from 'kubernetes-types/networking/v1.d.ts';
import { acmeDuty } from '../../../../../actors/zone/ingress/acme/certificate-issuance-actor.ts';
import type { AcmeClient } from '../../../../../actors/zone/ingress/acme/acme-client.ts';
import { challengeResponses } from '../../../../../actors/objects/ingress/acme-challenges.ts';
import { createRouteWatch } from '../../../../../actors/objects/ingress/route-watch.ts';
import { failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import { createZone } from '../../duties/zone.ts';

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
      order: async (_authority, key, hosts, answer) => {
        accounts.push(key);
        const answered = await answer([{ token: 'token', answer: `for ${hosts.join()}` }]);
        assert.ok(answered.ok);
        // Every peer has the challenge response by now.
        assert.deepEqual(challengeResponses(other!.objects.view), {
          '/.well-known/acme-challenge/token': 'for shop.org',
        });
        return accounts.length === 1
          ? failed(new SkeinError('forbidden', 'not yet'))
          : ok({ chain: 'chain', key: 'key' });
      },
    };
    for (const { sit, store, objects } of zone.peers) {
      sit([acmeDuty(objects, client, createRouteWatch(store, objects.view))]);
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
