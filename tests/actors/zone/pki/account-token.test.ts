// Tokens of accounts by either key of the cluster: what other programs check, and what older peers do.

import assert from 'node:assert/strict';
import { accountClaims } from '../../../../actors/objects/pki/account-claims.ts';
import { issueAccountToken, readAccountToken } from '../../../../actors/zone/pki/account-token.ts';
import {
  createApiAuthority,
  pointOf,
  signEs256,
  verifyEs256,
  type KeyedCertificate,
} from '../../../../actors/zone/pki/x509-authority.ts';
import { generateSigningKey, signEd25519, verifyEd25519 } from '../../../../mesh/index.ts';

const NOW_MS = Date.UTC(2026, 0, 1);

const claims = accountClaims({
  namespace: 'default',
  account: { name: 'robot', uid: 'u' },
  audiences: [],
  nowSeconds: NOW_MS / 1_000,
  seconds: 600,
  id: 'one',
  bound: {},
});

describe('a token of an account', () => {
  const key = generateSigningKey();
  let api: KeyedCertificate;
  before(async () => {
    const period = { notBeforeMs: NOW_MS, notAfterMs: NOW_MS + 86_400_000 };
    api = await createApiAuthority('test', period);
  });

  const issue = (): string => issueAccountToken(claims, (bytes) => signEs256(api, bytes));
  /** A token as it was issued at format level 1. */
  const issueEdDsa = (): string => {
    const signed = [{ alg: 'EdDSA', kid: 'skein-1', typ: 'JWT' }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    const signature = signEd25519(key.seed, Buffer.from(signed));
    return `${signed}.${Buffer.from(signature).toString('base64url')}`;
  };
  const read = (token: string) =>
    readAccountToken(
      token,
      (bytes, signature, algorithm) =>
        algorithm === 'ES256'
          ? verifyEs256(api.certificate, bytes, signature)
          : verifyEd25519(key.publicKey, bytes, signature),
      NOW_MS,
    );

  it('is valid with either key, and with no other', () => {
    for (const token of [issueEdDsa(), issue()]) {
      assert.deepEqual(read(token), claims);
      const [header, body, signature] = token.split('.');
      assert.equal(read(`${header}.${body}x.${signature}`), undefined);
    }
    const [[header], [, body, signature]] = [issue().split('.'), issueEdDsa().split('.')];
    assert.equal(read(`${header}.${body}.${signature}`), undefined);
  });

  it('names its algorithm and key in its header', () => {
    const header = (token: string): unknown =>
      JSON.parse(Buffer.from(token.split('.')[0]!, 'base64url').toString());
    assert.deepEqual(header(issue()), { alg: 'ES256', kid: 'skein-2', typ: 'JWT' });
  });

  it('can be verified by other programs with the published public key', async () => {
    const [header, body, signature] = issue().split('.');
    const jwk = { kty: 'EC', crv: 'P-256', ...pointOf(api.certificate) };
    const curve = { name: 'ECDSA', namedCurve: 'P-256' };
    const imported = await crypto.subtle.importKey('jwk', jwk, curve, false, ['verify']);
    const isSigned = await crypto.subtle.verify(
      { name: 'ECDSA', hash: 'SHA-256' },
      imported,
      Buffer.from(signature!, 'base64url'),
      Buffer.from(`${header}.${body}`),
    );
    assert.ok(isSigned);
  });
});
