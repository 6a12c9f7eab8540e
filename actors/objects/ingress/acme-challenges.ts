// The Secrets with the responses to ACME HTTP-01 challenges. Any peer serves them.
//
// A spread namespace has such a Secret of its own, which other zones mirror. Users of the namespace can write that
// Secret, so its responses are served only for the namespace's hosts.

import type { ObjectView } from '../objects.ts';
import type { RouteTable } from './route-table.ts';

export const ACME_NAMESPACE = 'kube-system';
export const CHALLENGES_SECRET = 'skein-acme-challenges';

/** Marks the Secrets that Skein renews. Users' own Secrets are left alone. */
export const ACME_MARK = 'skein.dev/acme';

/** Begins the keys of responses to DNS-01 challenges, which the name servers serve. No token has a dot. */
export const DNS_RESPONSE_PREFIX = 'dns-01.';

/** The path at which authorities fetch challenge responses (RFC 8555 section 8.3). */
const CHALLENGE_PATH = '/.well-known/acme-challenge/';
/** A token, a dot, and the thumbprint of the account key (RFC 8555 section 8.1). */
const KEY_AUTHORIZATION = /^([\w-]{1,128})\.[\w-]{1,128}$/;
/** The most names in one order, and the most responses that one namespace adds to the proxy. */
const TOKENS_LIMIT = 100;
const RESPONSES_LIMIT = 10_000;

export function responsesIn(
  view: Pick<ObjectView, 'get'>,
  namespace: string,
): readonly (readonly [string, string])[] {
  const data = view.get('Secret', namespace, CHALLENGES_SECRET)?.data ?? {};
  return Object.entries(data).map(([token, response]) => [
    token,
    Buffer.from(response, 'base64').toString('latin1'),
  ]);
}

/** The challenge responses, by request path if they are for all hosts, or else by host and path. */
export function challengeResponses(
  view: Pick<ObjectView, 'get'>,
  { certifiableHosts }: Pick<RouteTable, 'certifiableHosts'>,
): Readonly<Record<string, string>> {
  const hostsByNamespace = new Map<string, Set<string>>();
  for (const [owner, hosts] of certifiableHosts) {
    const namespace = owner.split('/')[1]!;
    if (
      namespace === ACME_NAMESPACE ||
      view.get('Secret', namespace, CHALLENGES_SECRET) === undefined
    )
      continue;
    const all = hostsByNamespace.getOrInsertComputed(namespace, () => new Set<string>());
    for (const host of hosts) if (host !== '' && !host.includes('*')) all.add(host);
  }
  const ofNamespaces = [...hostsByNamespace].flatMap(([namespace, hosts]) =>
    responsesIn(view, namespace)
      .filter(([token, response]) => KEY_AUTHORIZATION.exec(response)?.[1] === token)
      .slice(0, TOKENS_LIMIT)
      .flatMap(([token, response]) =>
        [...hosts].map((host) => [`${host}${CHALLENGE_PATH}${token}`, response] as const),
      )
      .slice(0, RESPONSES_LIMIT),
  );
  const ofZone = responsesIn(view, ACME_NAMESPACE)
    .filter(([key]) => !key.startsWith(DNS_RESPONSE_PREFIX))
    .map(([token, response]) => [`${CHALLENGE_PATH}${token}`, response] as const);
  return Object.fromEntries([...ofZone, ...ofNamespaces]);
}
