// Membership certificates: a statement about a peer's id, signed by the cluster's authority.

import { failed, ok, pack, SkeinError, unpack, type Result } from '../../runtime/index.ts';
import type { PeerId } from '../transport.ts';

/** Domain separation: distinguishes membership certificates from all other signatures by the authority. */
const DOMAIN = Buffer.from('skein membership certificate 1\0', 'utf8');

/** The tolerated difference between peers' clocks; for short-lived certificates, a tenth of their lifetime. */
const CLOCK_LEEWAY_MS = 300_000;

/** Certificates have a few hundred bytes, so anything longer is refused unread. */
const CERTIFICATE_LIMIT_BYTES = 4096;

export interface MembershipClaims {
  readonly v: 1;
  readonly cluster: string;
  readonly peer: PeerId;
  readonly zone: string;
  /** Wall clock milliseconds: when it was signed, by the signer's clock, and when it expires. */
  readonly notBefore: number;
  readonly notAfter: number;
  readonly serial: string;
}

/** Signs with the authority's key. */
export type Sign = (bytes: Uint8Array) => Uint8Array;
export type Verify = (publicKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array) => boolean;

export function issueCertificate(claims: MembershipClaims, sign: Sign): Uint8Array {
  const { v, cluster, peer, zone, notBefore, notAfter, serial } = claims;
  const body = pack([v, cluster, peer, zone, notBefore, notAfter, serial]);
  return pack([body, sign(Buffer.concat([DOMAIN, body]))]);
}

/** Errors: corrupt, unsupported (a later version), unauthorized (another authority signed it). */
export function readCertificate(
  certificate: Uint8Array,
  authorityKey: Uint8Array,
  verify: Verify,
): Result<MembershipClaims> {
  const shown = readUnproven(certificate);
  if (!shown.ok) return shown;
  const { body, signature, claims } = shown.value;
  if (verify(authorityKey, Buffer.concat([DOMAIN, body]), signature)) return ok(claims);
  return failed(
    new SkeinError(
      'unauthorized',
      'this membership was signed by the authority of another cluster',
    ),
  );
}

interface Shown {
  readonly body: Uint8Array;
  readonly signature: Uint8Array;
  /** The certificate's claims, without a check of the signature. */
  readonly claims: MembershipClaims;
}

/** Errors: corrupt, unsupported (a later version). */
export function readUnproven(certificate: Uint8Array): Result<Shown> {
  const parts = certificate.length > CERTIFICATE_LIMIT_BYTES ? undefined : listIn(certificate);
  const [body, signature] = parts ?? [];
  if (!(body instanceof Uint8Array) || !(signature instanceof Uint8Array)) return malformed();
  const [v, cluster, peer, zone, notBefore, notAfter, serial] = listIn(body) ?? [];
  if (typeof v === 'number' && v !== 1) {
    return failed(new SkeinError('unsupported', `membership certificate of version ${v}`));
  }
  if (
    v !== 1 ||
    typeof cluster !== 'string' ||
    typeof peer !== 'string' ||
    typeof zone !== 'string' ||
    typeof notBefore !== 'number' ||
    typeof notAfter !== 'number' ||
    typeof serial !== 'string'
  ) {
    return malformed();
  }
  const claims = { v, cluster, peer, zone, notBefore, notAfter, serial } as const;
  return ok({ body, signature, claims });
}

/** Does not check the dates. Errors: those of `readCertificate`, and unauthorized when it belongs to another peer. */
export function checkBearer(
  certificate: Uint8Array,
  expected: { readonly authorityKey: Uint8Array; readonly peer: PeerId },
  verify: Verify,
): Result<MembershipClaims> {
  const claims = readCertificate(certificate, expected.authorityKey, verify);
  if (!claims.ok || claims.value.peer === expected.peer) return claims;
  return failed(
    new SkeinError(
      'unauthorized',
      `peer ${expected.peer} presented the membership of peer ${claims.value.peer}`,
    ),
  );
}

/** Errors: those of `checkBearer`, and unauthorized when it is expired or not valid yet. */
export function checkCertificate(
  certificate: Uint8Array,
  expected: { readonly authorityKey: Uint8Array; readonly peer: PeerId; readonly wallMs: number },
  verify: Verify,
): Result<MembershipClaims> {
  const claims = checkBearer(certificate, expected, verify);
  return claims.ok ? checkDates(claims.value, expected.wallMs) : claims;
}

/**
 * Errors: unauthorized if the certificate has expired. A certificate that is not valid yet is accepted: the signer's
 * clock is ahead of the local clock.
 */
export function checkDates(claims: MembershipClaims, wallMs: number): Result<MembershipClaims> {
  const { peer, notBefore, notAfter } = claims;
  const leewayMs = Math.min(CLOCK_LEEWAY_MS, (notAfter - notBefore) / 10);
  if (wallMs <= notAfter + leewayMs) return ok(claims);
  const [from, to, now] = [notBefore, notAfter, wallMs].map((ms) => new Date(ms).toISOString());
  return failed(
    new SkeinError(
      'unauthorized',
      `the membership of peer ${peer} is valid from ${from} to ${to}, and the time here is ${now}: check the clocks, or join it again`,
    ),
  );
}

function listIn(bytes: Uint8Array): readonly unknown[] | undefined {
  try {
    const value: unknown = unpack(bytes);
    return Array.isArray(value) ? value : undefined;
  } catch {
    // The caller reports undecodable bytes as malformed.
    return undefined;
  }
}

function malformed(): Result<never> {
  return failed(new SkeinError('corrupt', 'malformed membership certificate'));
}
