// Skein's annotations of a Service: a virtual IP, DNS aliases, the use of unready pods, and holds of requests. Pure.

import type { Service } from 'kubernetes-types/core/v1.d.ts';

const VIRTUAL_IP = 'skein.dev/virtual-ip';
/** The allocated addresses, one per IP family. Only the server writes this annotation. */
export const VIRTUAL_IP_ADDRESSES = 'skein.dev/virtual-ip-addresses';
const DNS_ALIASES = 'skein.dev/dns-aliases';

const UNREADY_FALLBACK = 'skein.dev/unready-fallback';

/** How long requests may wait while the Service's last pod is replaced. */
export const HOLD_SECONDS = 'skein.dev/hold-seconds';
/** The Services after whose planned stop this Service's pods are replaced, while requests still wait. */
export const RESTART_WITH = 'skein.dev/restart-with';

/** The Compose services that wait with their stop while this Service's pods are stopping. */
export const STOPS_BEFORE = 'skein.dev/stops-before';
/** An Ingress of the namespace. The Service's names resolve to its addresses. */
export const LEADS_TO_INGRESS = 'skein.dev/leads-to-ingress';

export const DEFAULT_HOLD_SECONDS = 30;
export const HOLD_SECONDS_LIMIT = 300;
const ALIASES_LIMIT = 64;
/** With `ndots:5`, musl does not apply the search path to a name with more labels. */
export const ALIAS_LABELS_LIMIT = 5;
/** Leaves space for the namespace and the cluster's domain in a DNS name. */
const ALIAS_LENGTH_LIMIT = 128;
const ALIAS_LABEL = /^\w(?:[\w-]{0,61}\w)?$/;

const listIn = ({ metadata }: Readonly<Service>, annotation: string): readonly string[] =>
  (metadata?.annotations?.[annotation] ?? '')
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');

export const wantsVirtualIp = ({ metadata, spec }: Readonly<Service>): boolean =>
  metadata?.annotations?.[VIRTUAL_IP] === 'true' &&
  spec?.clusterIP === 'None' &&
  Object.keys(spec.selector ?? {}).length > 0;

/** Whether connections go to pods that are not ready, while the Service has no ready one. */
export const usesUnreadyPods = ({ metadata }: Readonly<Service>): boolean =>
  metadata?.annotations?.[UNREADY_FALLBACK] === 'true';

export const recordedVirtualIps = (service: Readonly<Service>): readonly string[] =>
  wantsVirtualIp(service) ? listIn(service, VIRTUAL_IP_ADDRESSES) : [];

/**
 * The virtual IPs that the Service holds. `holderOf` returns the uid for which an address is allocated. The annotation
 * alone proves nothing, because a peer of 0.2.0 stores whatever a user or another zone writes there.
 */
export const virtualIpsOf = (
  service: Readonly<Service>,
  holderOf: (address: string) => string | undefined,
): readonly string[] =>
  recordedVirtualIps(service).filter((address) => holderOf(address) === service.metadata?.uid);

/** The Service's metadata with this value of the server's annotation, or without the annotation. */
export function withVirtualIps(
  { metadata = {} }: Readonly<Service>,
  value: string | undefined,
): NonNullable<Service['metadata']> {
  if (metadata.annotations?.[VIRTUAL_IP_ADDRESSES] === value) return metadata;
  const { annotations: { [VIRTUAL_IP_ADDRESSES]: _old, ...others } = {}, ...rest } = metadata;
  const annotations = value === undefined ? others : { ...others, [VIRTUAL_IP_ADDRESSES]: value };
  return Object.keys(annotations).length === 0 ? rest : { ...rest, annotations };
}

export function isValidAlias(alias: string): boolean {
  const labels = alias.split('.');
  return (
    alias.length <= ALIAS_LENGTH_LIMIT &&
    labels.length <= ALIAS_LABELS_LIMIT &&
    labels.every((label) => ALIAS_LABEL.test(label)) &&
    // Resolvers read such a name as an IPv4 address.
    !/^[\d.]+$/.test(alias)
  );
}

/** The valid aliases, in lower case. */
export const dnsAliasesOf = (service: Readonly<Service>): readonly string[] => [
  ...new Set(
    listIn(service, DNS_ALIASES)
      .slice(0, ALIASES_LIMIT)
      .filter(isValidAlias)
      .map((alias) => alias.toLowerCase()),
  ),
];

/** Undefined unless the Service has a valid annotation. */
export function holdSecondsOf({ metadata }: Readonly<Service>): number | undefined {
  const text = metadata?.annotations?.[HOLD_SECONDS] ?? '';
  return /^\d+$/.test(text) && Number(text) <= HOLD_SECONDS_LIMIT ? Number(text) : undefined;
}

export const restartsWith = (service: Readonly<Service>): readonly string[] =>
  listIn(service, RESTART_WITH);

export const stopsBefore = (service: Readonly<Service>): readonly string[] =>
  listIn(service, STOPS_BEFORE);

export function annotationWarnings(service: Readonly<Service>): readonly string[] {
  const found: string[] = [];
  const seconds = service.metadata?.annotations?.[HOLD_SECONDS];
  if (seconds !== undefined && holdSecondsOf(service) === undefined)
    found.push(
      `annotation ${HOLD_SECONDS} is ignored: ${JSON.stringify(seconds.slice(0, 20))} is no whole number from 0 to ${HOLD_SECONDS_LIMIT}`,
    );
  const value = service.metadata?.annotations?.[VIRTUAL_IP] ?? 'false';
  if (value !== 'false' && !wantsVirtualIp(service)) {
    const why =
      value === 'true'
        ? 'it needs a headless Service (clusterIP: None) with a selector'
        : 'its value must be "true" or "false"';
    found.push(`annotation ${VIRTUAL_IP} is ignored: ${why}`);
  }
  const aliases = listIn(service, DNS_ALIASES);
  for (const alias of aliases.slice(0, ALIASES_LIMIT).filter((one) => !isValidAlias(one))) {
    const name = JSON.stringify(alias.slice(0, ALIAS_LENGTH_LIMIT));
    found.push(
      `annotation ${DNS_ALIASES}: ${name} is ignored: an alias is a DNS name of at most ${ALIAS_LABELS_LIMIT} labels and ${ALIAS_LENGTH_LIMIT} characters, made of letters, digits, "-" and "_", and not only of digits`,
    );
  }
  if (aliases.length > ALIASES_LIMIT) {
    found.push(`annotation ${DNS_ALIASES}: names after the first ${ALIASES_LIMIT} are ignored`);
  }
  return found;
}

/** Networks, separated by commas. The Service's short names resolve in each namespace that has a Service on one of them. */
export const SHARED_NETWORKS = 'skein.dev/shared-networks';

const SHARED_NETWORKS_LIMIT = 16;

export const sharedNetworksIn = ({ metadata }: Readonly<Service>): readonly string[] =>
  metadata?.annotations?.[SHARED_NETWORKS]?.split(',', SHARED_NETWORKS_LIMIT) ?? [];
