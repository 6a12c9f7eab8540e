// Generates the front-proxy certificate with which peers authenticate to extension API servers.
//
// The holder of such a certificate can impersonate any user at those servers. So it comes from a separate authority,
// which this API server does not trust.

import { FRONT_PROXY } from '../../../objects/routing/services/front-proxy.ts';
import { createApiAuthority, issueClient, periodOf, validity } from '../x509-authority.ts';
import type { KeyedCertificate } from '../x509-authority.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/**
 * The front-proxy CA lasts ten years, because extension servers read it only at startup. The client certificate lasts
 * one year.
 */
const AUTHORITY_LIFETIME_MS = 3_650 * 86_400_000;
const CLIENT_LIFETIME_MS = 365 * 86_400_000;

const isAgeing = (certificate: string, lifetimeMs: number, nowMs: number): boolean =>
  periodOf(certificate).notAfterMs - nowMs < lifetimeMs / 3;

const textOf = ({ data }: Stored<'Secret'>, field: string): string =>
  Buffer.from(data?.[field] ?? '', 'base64').toString();

function authorityIn(
  secret: Stored<'Secret'> | undefined,
  nowMs: number,
): KeyedCertificate | undefined {
  if (secret === undefined) return undefined;
  const authority = { certificate: textOf(secret, 'ca.crt'), key: textOf(secret, 'ca.key') };
  return isAgeing(authority.certificate, AUTHORITY_LIFETIME_MS, nowMs) ? undefined : authority;
}

/** The data of the Secret; undefined if the data of `old` is still valid. */
export async function frontProxyKeys(
  old: Stored<'Secret'> | undefined,
  nowMs: number,
): Promise<Record<string, string> | undefined> {
  const existing = authorityIn(old, nowMs);
  if (existing !== undefined && !isAgeing(textOf(old!, 'tls.crt'), CLIENT_LIFETIME_MS, nowMs)) {
    return undefined;
  }
  const authority =
    existing ?? (await createApiAuthority('front-proxy', validity(nowMs, AUTHORITY_LIFETIME_MS)));
  const subject = { user: FRONT_PROXY.user, groups: [] };
  const client = await issueClient(authority, subject, validity(nowMs, CLIENT_LIFETIME_MS));
  const texts = {
    'ca.crt': authority.certificate,
    'ca.key': authority.key,
    'tls.crt': client.certificate,
    'tls.key': client.key,
  };
  return Object.fromEntries(
    Object.entries(texts).map(([name, text]) => [name, Buffer.from(text).toString('base64')]),
  );
}
