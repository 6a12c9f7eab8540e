// The static nftables rules for Services: the maps of frontends and endpoints for DNAT, and masquerading.

import type { EndpointSelectionMode, Family, RuleSection } from '../nftables/ruleset.ts';

const PROTOCOLS = ['tcp', 'udp', 'sctp'];

/** Maps the uid of the ingress proxy's workers to the source address by which the userspace proxy recognises them. */
export const PROXY_SOURCES = 'proxy-sources';

const typeOf = (family: Family): string => (family === 'ip' ? 'ipv4_addr' : 'ipv6_addr');

/**
 * One map for all protocols does not work: nft adds an implicit protocol match, and a different one in later
 * transactions.
 */
function backends(
  family: Family,
  choosing: EndpointSelectionMode,
): Readonly<Record<string, string>> {
  const maps = PROTOCOLS.flatMap((protocol) => {
    const frontendKey = `${family} daddr . ${protocol} dport`;
    const slot = choosing === 'numbers' ? 'numgen random mod 65536' : `${protocol} sport`;
    return [
      [`map ${protocol}-backends`, `typeof ${frontendKey} . ${slot} : ${frontendKey};`],
      ...(protocol === 'sctp'
        ? []
        : [
            [`map any-${protocol}-backends`, `typeof ${family} daddr . ${slot} : ${family} daddr;`],
          ]),
    ];
  });
  return Object.fromEntries(maps) as Record<string, string>;
}

/**
 * The allowed source ranges of load balancer addresses. One set per protocol: if the protocol is part of a key with
 * ranges, nft 1.0.6 has the kernel byte-swap its single byte, which newer kernels reject.
 */
const sources = (address: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    PROTOCOLS.map((protocol) => [
      `set ${protocol}-sources`,
      `type ${address} . inet_service . ${address}; flags interval;`,
    ]),
  );

/** If the refusal is dropped, the client retransmits after a second, and the kernel picks an endpoint again. */
const withoutRefusal = (family: Family): string =>
  `tcp flags & rst == rst ct status & assured == 0 ct original ${family} daddr @retried drop`;

/** The chain that masquerades to the machine's own address, and the map of the interfaces where that is not the first. */
export const MASQUERADE = 'to-own-source';
export const LINK_SOURCES = 'link-sources';

export const serviceRuleSection: RuleSection = {
  sets: (family, choosing) => {
    const address = typeOf(family);
    const frontendKey = `${address} . inet_proto . inet_service`;
    return {
      'map services': `type ${frontendKey} : verdict;`,
      // Frontends only for local pods and host processes, at addresses where external clients get only this machine's
      // endpoints.
      'map near-services': `type ${frontendKey} : verdict;`,
      // Frontends for all ports of a virtual IP.
      'map virtual-ips': `type ${address} . inet_proto : verdict;`,
      ...backends(family, choosing),
      ...sources(address),
      // Hairpin: pods that reach themselves through a Service.
      'set itself': `type ${address} . ${address};`,
      // Endpoints that are not pods.
      'set strangers': `type ${address};`,
      'set service-ranges': `type ${address}; flags interval;`,
      [`map ${PROXY_SOURCES}`]: `type uid : ${address};`,
      [`map ${LINK_SOURCES}`]: `type ifname : ${address};`,
      'set pods-here': `type ${address};`,
      // Frontends whose clients are sent to another endpoint when one refuses the connection.
      'set retried': `type ${address};`,
      // Protocols whose replies between pods on one bridge bypass netfilter.
      'set short-ways': 'type inet_proto;',
    };
  },
  chains: (family) => ({
    'to-services': [
      `${family} daddr . meta l4proto . th dport vmap @services`,
      `${family} daddr . meta l4proto vmap @virtual-ips`,
    ],
    'to-near-services': [`${family} daddr . meta l4proto . th dport vmap @near-services`],
    [MASQUERADE]: [`snat to oifname map @${LINK_SOURCES}`, 'masquerade'],
    'in-own-name': [
      `${family} daddr @service-ranges snat to meta skuid map @${PROXY_SOURCES}`,
      'oifname "lo" return',
      `${family} saddr . ${family} daddr @itself masquerade`,
      `${family} saddr @service-ranges goto ${MASQUERADE}`,
      `ct status dnat ${family} daddr @strangers goto ${MASQUERADE}`,
      `ct status dnat ct original ${family} daddr @service-ranges meta l4proto @short-ways meta iifkind "bridge" meta oifkind "bridge" masquerade`,
    ],
    // Cluster IPs are local addresses, so a host process that listens on a wildcard address would be reachable at them
    // too, bypassing firewall rules and policies written for the machine's other addresses.
    'closed-to-programs': [
      'socket wildcard 1 meta l4proto tcp reject with tcp reset',
      'socket wildcard 1 reject',
    ],
  }),
  hooks: (family) => ({
    pass: [withoutRefusal(family)],
    answer: [withoutRefusal(family)],
    arrive: [`${family} saddr @pods-here jump to-near-services`, 'jump to-services'],
    start: ['jump to-near-services', 'jump to-services'],
    leave: ['jump in-own-name'],
    machine: [
      withoutRefusal(family),
      `ct state new meta l4proto { tcp, udp } ${family} daddr @service-ranges jump closed-to-programs`,
    ],
  }),
};
