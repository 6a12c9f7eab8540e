// Which certificates an authority is asked for.

import assert from 'node:assert/strict';
import { acmeRequests } from '../../../../../actors/zone/ingress/acme/certificate-requests.ts';
import { httpRoutes } from '../../../../../actors/objects/ingress/route-table.ts';
import { createAuthority } from '../../../api/certificates.ts';
import { viewOf } from '../../../objects/view-of.ts';
import type { TestObject } from '../../../../stored-objects.ts';

const ours: TestObject = {
  kind: 'IngressClass',
  object: {
    metadata: {
      name: 'skein',
      annotations: { 'acme.skein.dev/server': 'letsencrypt', 'acme.skein.dev/terms': 'agreed' },
    },
    spec: { controller: 'skein.dev/ingress' },
  },
};

const ingress = (name: string): TestObject => ({
  kind: 'Ingress',
  object: {
    metadata: { name, namespace: 'default' },
    spec: { tls: [{ hosts: [`${name}.org`], secretName: 'shared' }] },
  },
});

describe('the certificates that are requested from an ACME server', () => {
  it('have the hosts of all Ingresses that share a Secret, and are requested only once', async () => {
    const requested = (...more: readonly TestObject[]) => {
      const view = viewOf([ours, ingress('a'), ingress('b'), ...more]);
      return acmeRequests(view, Date.now(), httpRoutes(view)).filter(({ isDue }) => isDue);
    };
    assert.deepEqual(
      requested().map(({ secret, hosts }) => [secret, hosts]),
      [['shared', ['a.org', 'b.org']]],
    );
    const { certificate } = await (
      await createAuthority()
    ).issue('CN=a.org', 'server', ['a.org', 'b.org']);
    const metadata = { name: 'shared', namespace: 'default', labels: { 'skein.dev/acme': 'true' } };
    const data = { 'tls.crt': Buffer.from(certificate).toString('base64') };
    assert.deepEqual(requested({ kind: 'Secret', object: { metadata, data } }), []);
  });
});
