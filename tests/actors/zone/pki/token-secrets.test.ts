// Secrets of type kubernetes.io/service-account-token: how they are filled, and what revokes their token.

import assert from 'node:assert/strict';
import { userOfClaims } from '../../../../actors/api/accounts/account-review.ts';
import type { ObjectWrite } from '../../../../actors/objects/objects.ts';
import type { AccountTokens } from '../../../../actors/objects/pki/account-claims.ts';
import {
  ACCOUNT_NAME_KEY,
  isForSecret,
  tokenIn,
} from '../../../../actors/objects/pki/token-secret.ts';
import { clusterKey, peerKey } from '../../../../actors/zone/pki/records.ts';
import { tokenSecretDuty } from '../../../../actors/zone/pki/token-secrets/token-secret-actor.ts';
import { failed, SkeinError } from '../../../../runtime/index.ts';
import { testTokens } from '../../api/api-fixture.ts';
import { peerText } from '../../objects/stored-values.ts';
import { createZone } from '../duties/zone.ts';

const ACCOUNT = { metadata: { namespace: 'ci', name: 'robot', uid: 'a' } };
const SECRET = {
  type: 'kubernetes.io/service-account-token',
  metadata: {
    namespace: 'ci',
    name: 'token',
    uid: 's',
    annotations: { [ACCOUNT_NAME_KEY]: 'robot' },
  },
};

async function startZone() {
  const zone = createZone(1, ['a']);
  const peer = zone.peers[0]!;
  const { view } = peer.objects;
  const real = testTokens(() => 0);
  const authority = { isDown: false, signatures: 0, ageingBefore: 0, text: 'first' };
  const tokens: AccountTokens = {
    ...real,
    sign: (claims) => {
      if (authority.isDown) return Promise.resolve(failed(new SkeinError('unavailable', 'down')));
      return real.sign({ ...claims, iat: ++authority.signatures });
    },
    isAgeing: (token) => real.read(token)!.iat < authority.ageingBefore,
  };
  peer.sit([tokenSecretDuty({ ...peer, tokens, authority: () => authority.text })]);
  const write = async (one: ObjectWrite): Promise<void> => {
    void peer.objects.write([one]);
    await zone.run(10_000);
  };
  const secret = () => view.get('Secret', 'ci', 'token');
  const userOf = (token: string) => userOfClaims(real.read(token)!, view)?.name;
  await write({ type: 'create', kind: 'Secret', object: SECRET });
  const addAccount = () => write({ type: 'create', kind: 'ServiceAccount', object: ACCOUNT });
  return { zone, view, authority, write, secret, userOf, addAccount, read: real.read };
}

const USER = 'system:serviceaccount:ci:robot';

describe('a token Secret', () => {
  it('waits for its account and for a signer, is filled, and is then left alone', async () => {
    const { zone, view, authority, secret, userOf, addAccount } = await startZone();
    assert.deepEqual(
      view.list('Event').map(({ reason }) => reason),
      ['ServiceAccountNotFound'],
    );
    authority.isDown = true;
    await addAccount();
    assert.equal(secret()?.data, undefined);
    authority.isDown = false;
    await zone.until('it is filled', () => secret()?.data !== undefined);
    assert.equal(userOf(tokenIn(secret()!)), USER);
    assert.deepEqual(
      [secret()?.data?.['namespace'], secret()?.data?.['ca.crt']],
      [btoa('ci'), btoa('first')],
    );
    const revision = view.revision();
    await zone.run(60_000);
    assert.equal(view.revision(), revision);
  });

  it('gets a new token when its token is removed, which revokes the old one', async () => {
    const { write, secret, userOf, addAccount } = await startZone();
    await addAccount();
    const old = tokenIn(secret()!);
    await write({ type: 'update', kind: 'Secret', object: { ...secret(), data: {} } });
    assert.deepEqual([userOf(old), userOf(tokenIn(secret()!))], [undefined, USER]);
  });

  for (const kind of ['Secret', 'ServiceAccount'] as const) {
    it(`is gone, and its token revoked, once the ${kind} is deleted`, async () => {
      const { view, write, secret, userOf, addAccount } = await startZone();
      await addAccount();
      const token = tokenIn(secret()!);
      await write({ type: 'delete', kind, object: view.list(kind)[0]! });
      assert.deepEqual([secret(), userOf(token)], [undefined, undefined]);
    });
  }

  it('is signed again when the authority is rotated, and the old token stays valid meanwhile', async () => {
    const { zone, authority, secret, userOf, addAccount } = await startZone();
    await addAccount();
    const old = tokenIn(secret()!);
    Object.assign(authority, { ageingBefore: authority.signatures + 1, text: 'second' });
    // In a zone with an authority, only members may write.
    const member = {
      type: 'put',
      key: peerKey('a'),
      value: peerText({ peer: 'a', name: 'a' }),
    } as const;
    zone.memory.apply({
      compare: [],
      success: [member, { type: 'put', key: clusterKey, value: '{}' }],
    });
    await zone.until('it is signed again', () => tokenIn(secret()!) !== old);
    assert.equal(secret()?.data?.['ca.crt'], btoa('second'));
    assert.deepEqual([userOf(old), userOf(tokenIn(secret()!))], [USER, USER]);
  });

  it('lets a node have a token signed only for the account that it names', async () => {
    const { secret, read, addAccount } = await startZone();
    await addAccount();
    const claims = read(tokenIn(secret()!))!;
    assert.ok(isForSecret(claims, SECRET));
    assert.ok(!isForSecret(claims, { ...SECRET, type: 'Opaque' }));
    assert.ok(!isForSecret({ ...claims, sub: 'system:serviceaccount:ci:admin' }, SECRET));
    const annotations = { [ACCOUNT_NAME_KEY]: 'admin' };
    assert.ok(!isForSecret(claims, { ...SECRET, metadata: { ...SECRET.metadata, annotations } }));
  });
});
