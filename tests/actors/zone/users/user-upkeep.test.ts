// Which records of users and credentials the leader deletes, and that a full list empties itself.

import { deepEqual, equal, notEqual } from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { describeCertificate } from '../../../../actors/objects/users/credentials.ts';
import {
  credentialIn,
  credentialKey,
  credentialsIn,
  DAY_MS,
  idOf,
  userKey,
} from '../../../../actors/objects/users/records.ts';
import { frontProxyKeys } from '../../../../actors/zone/pki/front-proxy/front-proxy-keys.ts';
import { keepUsers, obsoleteKeys } from '../../../../actors/zone/users/user-upkeep.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import { spawnOn } from '../../../runtime/simulated-system.ts';
import { recordsOf, viewOf } from '../../objects/view-of.ts';
import { createZone } from '../duties/zone.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

const EXPIRED = { type: 'token', user: 'ci', groups: [], createdAtMs: 0, expiresAtMs: 0 };

describe('the upkeep of users', () => {
  it('retains a revocation for as long as a token that was created with the credential can last', () => {
    const [plain, revoked] = [credentialKey('plain'), credentialKey('revoked')];
    const records = recordsOf({ [plain]: EXPIRED, [revoked]: { ...EXPIRED, revokedAtMs: 0 } });
    deepEqual(
      [-1, 1, 2, 30, 32].map((days) => obsoleteKeys(records, viewOf([]), days * DAY_MS)),
      [[], [], [plain], [plain], [plain, revoked]],
    );
  });

  it('retains the revocation of a credential until it has expired, however long ago it was revoked', () => {
    const revoked = { ...EXPIRED, expiresAtMs: 365 * DAY_MS, revokedAtMs: 0 };
    const records = recordsOf({ [credentialKey('revoked')]: revoked });
    deepEqual(obsoleteKeys(records, viewOf([]), 364 * DAY_MS), []);
  });

  it('removes only the users whose namespace is gone, by uid', () => {
    const user = { role: 'view', isFederated: false, invitedBy: '', createdAtMs: 0, logins: [] };
    const records = recordsOf({
      [userKey('anna')]: { ...user, namespace: '', namespaceUid: '' },
      [userKey('ben')]: { ...user, namespace: 'shop', namespaceUid: 'new' },
      [userKey('carl')]: { ...user, namespace: 'shop', namespaceUid: 'old' },
    });
    const shop = { metadata: { name: 'shop', uid: 'new' } };
    deepEqual(obsoleteKeys(records, viewOf([{ kind: 'Namespace', object: shop }]), 0), [
      userKey('carl'),
    ]);
  });

  it('deletes expired credentials from a full list, and then lists a signed certificate', async () => {
    const zone = createZone(1, ['a']);
    const { store, simulated } = zone.peers[0]!;
    const { clock } = simulated;
    const put = (key: string, value: string) => ({ type: 'put', key, value }) as const;
    const tokens = Array.from({ length: 10_000 }, (_, index) => {
      const expiresAtMs = index < 10 ? 0 : clock.wallMs() + DAY_MS;
      return put(credentialKey(`${index}`), JSON.stringify({ ...EXPIRED, expiresAtMs }));
    });
    zone.memory.apply({ compare: [], success: [...tokens] });
    zone.setLeader('a');
    const certificate = (await frontProxyKeys(undefined, clock.wallMs()))!['tls.crt']!;
    const spec = { request: '', signerName: 'kubernetes.io/kube-apiserver-client' };
    const object = { metadata: { name: 'ada' }, spec, status: { certificate } };
    const stop = keepUsers(
      {
        store,
        objects: viewOf([{ kind: 'CertificateSigningRequest', object }]),
        federation: { zones: () => [], onZones: () => () => {} } as unknown as FederationLinks,
        clock,
        log: createRingLogger(clock, 10),
      },
      spawnOn(simulated),
    );
    await zone.run(10_000);
    stop();
    const { hash } = describeCertificate(new X509Certificate(Buffer.from(certificate, 'base64')));
    notEqual(credentialIn(store.view, idOf(hash)), undefined);
    equal(credentialsIn(store.view).length, 9_991);
  });
});
