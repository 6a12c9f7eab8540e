// ACME DNS-01 challenges (RFC 8555, section 8.4), which validate wildcards under a delegated domain. Pure.
//
// Their responses are in the Secret of the HTTP-01 responses. Users of a namespace can write its Secret, so that
// Secret counts only for the wildcards that the namespace may have a certificate for.

import { createHash } from 'node:crypto';
import type { StoreView } from '../../../consensus/index.ts';
import { ACME_NAMESPACE, DNS_RESPONSE_PREFIX, responsesIn } from '../ingress/acme-challenges.ts';
import type { RouteTable } from '../ingress/route-table.ts';
import type { ObjectView } from '../objects.ts';
import { isWithin } from './delegated-domain.ts';
import { domainsOf, whyNotServed } from './domains.ts';

const RESPONSE = /^(\*\.[a-z0-9.-]{1,235}) ([\w-]{43})$/;
/** The most names in one order. */
const RESPONSES_LIMIT = 100;

/** The key and value in the Secret for a wildcard's challenge. */
export const dnsResponse = (
  wildcard: string,
  token: string,
  keyAuthorization: string,
): readonly [string, string] => [
  `${DNS_RESPONSE_PREFIX}${token}`,
  `${wildcard} ${createHash('sha256').update(keyAuthorization).digest('base64url')}`,
];

/** Whether all name servers of a wildcard's domain would serve this namespace's response. */
export const canValidateByDns = (
  records: Pick<StoreView, 'get'>,
  namespace: string,
  wildcard: string,
): boolean =>
  domainsOf(records).some(
    (domain) =>
      isWithin(wildcard, domain.name) && whyNotServed(records, domain, namespace) === undefined,
  );

/** The TXT records, each as its name and text. */
export function challengeRecords(
  view: Pick<ObjectView, 'get'>,
  { certifiableHosts }: Pick<RouteTable, 'certifiableHosts'>,
): readonly (readonly [string, string])[] {
  const allowed = new Map([[ACME_NAMESPACE, new Set<string>()]]);
  for (const [owner, hosts] of certifiableHosts) {
    const namespace = owner.split('/')[1]!;
    for (const host of hosts) {
      if (host.startsWith('*.'))
        allowed.set(namespace, (allowed.get(namespace) ?? new Set()).add(host));
    }
  }
  return [...allowed].flatMap(([namespace, wildcards]) =>
    responsesIn(view, namespace)
      .slice(0, RESPONSES_LIMIT)
      .flatMap(([, response]) => {
        const [, wildcard, digest] = RESPONSE.exec(response) ?? [];
        if (wildcard === undefined || digest === undefined) return [];
        const isAllowed = namespace === ACME_NAMESPACE || wildcards.has(wildcard);
        return isAllowed ? [[wildcard.replace('*', '_acme-challenge'), digest] as const] : [];
      }),
  );
}
