// Tokens of ServiceAccounts: JSON Web Tokens signed with one of the cluster's keys (RFC 7519).
//
//   ES256   the P-256 key of the API's certificate authority, which all common programs can verify
//   EdDSA   the Ed25519 key of memberships (RFC 8037), only verified: tokens from format level 1 have it

import { ACCOUNT_ISSUER, keyIdOf } from '../../objects/pki/account-claims.ts';
import type { AccountAlgorithm, AccountClaims } from '../../objects/pki/account-claims.ts';

type Sign = (bytes: Uint8Array) => Uint8Array;
type Verify = (bytes: Uint8Array, signature: Uint8Array, algorithm: AccountAlgorithm) => boolean;

const headerOf = (alg: AccountAlgorithm, generation: number): string =>
  Buffer.from(JSON.stringify({ alg, kid: keyIdOf(alg, generation), typ: 'JWT' })).toString(
    'base64url',
  );

/** The signature algorithm named by a token's header; undefined for tokens of other issuers. */
function algorithmOf(header: string): AccountAlgorithm | undefined {
  try {
    const { alg } = JSON.parse(Buffer.from(header, 'base64url').toString('utf8')) as {
      alg?: unknown;
    };
    return (['ES256', 'EdDSA'] as const).find((one) => one === alg);
  } catch {
    return undefined;
  }
}

const LENGTH_LIMIT = 8_192;

/**
 * The signed bytes begin with the header's text, which separates these signatures from all others that the authority
 * makes.
 */
export function issueAccountToken(claims: AccountClaims, sign: Sign, generation = 0): string {
  const signed = `${headerOf('ES256', generation)}.${Buffer.from(JSON.stringify(claims)).toString('base64url')}`;
  return `${signed}.${Buffer.from(sign(Buffer.from(signed))).toString('base64url')}`;
}

/** Undefined when the token is malformed, signed by another key or issuer, or not valid now. */
export function readAccountToken(
  text: string,
  verify: Verify,
  nowMs: number,
): AccountClaims | undefined {
  if (text.length > LENGTH_LIMIT) return undefined;
  const [header, body, signature, ...more] = text.split('.');
  const algorithm = header === undefined ? undefined : algorithmOf(header);
  if (algorithm === undefined || body === undefined || signature === undefined || more.length > 0) {
    return undefined;
  }
  const bytes = Buffer.from(signature, 'base64url');
  if (!verify(Buffer.from(`${header}.${body}`), bytes, algorithm)) return undefined;
  // The cluster's authority has signed the token under this header, so the body is well-formed.
  const claims = JSON.parse(Buffer.from(body, 'base64url').toString('utf8')) as AccountClaims;
  const isNow = claims.nbf * 1_000 <= nowMs + CLOCK_SKEW_MS && nowMs < claims.exp * 1_000;
  return claims.iss === ACCOUNT_ISSUER && isNow ? claims : undefined;
}

/** How far the clock of the issuing peer may be ahead. */
const CLOCK_SKEW_MS = 60_000;
