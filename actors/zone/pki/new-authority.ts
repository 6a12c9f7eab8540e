// Generates the keys of a new certificate authority, for a new cluster or for a rotation.

import { generateSigningKey } from '../../../mesh/index.ts';
import type { AuthorityKeys } from './certificate-authority.ts';
import { base64 } from './base64.ts';
import type { PublicAuthority } from './records.ts';
import { createApiAuthority, periodOf, prolongApiAuthority, validity } from './x509-authority.ts';

/** Ten years. */
const LIFETIME_MS = 3_650 * 86_400_000;

/** The authority's certificate is renewed when this much time is left, since users keep copies of it in kubeconfigs. */
const LEFT_WHEN_PROLONGED_MS = LIFETIME_MS / 5;

export interface NewAuthority {
  readonly keys: AuthorityKeys;
  readonly shown: PublicAuthority;
}

/** `generation` counts the authorities that the cluster had before. */
export async function createAuthority(
  cluster: string,
  nowMs: number,
  generation = 0,
): Promise<NewAuthority> {
  const signing = generateSigningKey();
  const api = await createApiAuthority(cluster, validity(nowMs, LIFETIME_MS), generation);
  return {
    keys: { membershipSeed: signing.seed, api },
    shown: { membershipKey: base64(signing.publicKey), apiAuthority: api.certificate },
  };
}

/**
 * Whether the certificate of the API's authority (PEM) expires soon or has expired, as in a cluster created with the
 * clock at 1973.
 */
export const isAgeing = (certificate: string, nowMs: number): boolean =>
  periodOf(certificate).notAfterMs - nowMs < LEFT_WHEN_PROLONGED_MS;

/**
 * The same keys with a certificate that is valid for ten more years. Its start stays the same, in case this clock is
 * ahead.
 */
export async function prolongAuthority(keys: AuthorityKeys, nowMs: number): Promise<AuthorityKeys> {
  const { notBeforeMs } = periodOf(keys.api.certificate);
  const { notAfterMs } = validity(nowMs, LIFETIME_MS);
  return { ...keys, api: await prolongApiAuthority(keys.api, { notBeforeMs, notAfterMs }) };
}
