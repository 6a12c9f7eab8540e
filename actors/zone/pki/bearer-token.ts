// Bearer tokens for the API: claims signed by the cluster's authority, so that every peer can check them alone.
//
//   skein.CLAIMS.SIGNATURE     both parts base64url; CLAIMS is JSON

import { SkeinError, failed, ok, type Result } from '../../../runtime/index.ts';

export interface BearerClaims {
  readonly user: string;
  readonly groups: readonly string[];
  /** Milliseconds since the Unix epoch. */
  readonly expiresAtMs: number;
}

type Sign = (bytes: Uint8Array) => Uint8Array;
type Verify = (bytes: Uint8Array, signature: Uint8Array) => boolean;

const prefix = 'skein';
/** Separates these signatures from all others that the authority makes. */
const domain = Buffer.from('skein bearer token 1\0', 'utf8');
const LENGTH_LIMIT = 4_096;

export function issueBearerToken(claims: BearerClaims, sign: Sign): string {
  const body = Buffer.from(JSON.stringify(claims));
  const signature = Buffer.from(sign(Buffer.concat([domain, body])));
  return `${prefix}.${body.toString('base64url')}.${signature.toString('base64url')}`;
}

/** Errors: unauthorized, without any detail that would help an attacker. */
export function readBearerToken(text: string, verify: Verify, nowMs: number): Result<BearerClaims> {
  const [first, claimsText, signatureText, ...more] = text.split('.');
  const isShaped = first === prefix && more.length === 0 && text.length <= LENGTH_LIMIT;
  if (!isShaped || claimsText === undefined || signatureText === undefined) return refused();
  const body = Buffer.from(claimsText, 'base64url');
  const signature = Buffer.from(signatureText, 'base64url');
  if (!verify(Buffer.concat([domain, body]), signature)) return refused();
  // The cluster's authority has signed the token, so the body is well-formed.
  const claims = JSON.parse(body.toString('utf8')) as BearerClaims;
  return claims.expiresAtMs > nowMs ? ok(claims) : refused();
}

const refused = (): Result<never> =>
  failed(new SkeinError('unauthorized', 'the bearer token is invalid or has expired'));
