// The nftables rules for DNS failover: queries go to this peer while it listens, and otherwise to another machine's
// peer.
//
//   pod -> 10.96.0.10:53 --a socket is there--> this peer
//                        '--none-------------> the tunnel address of another machine, whose peer answers there too
//
// The kernel looks up the socket for each new query, so nothing has to detect that a peer has stopped or is back.
// Host network processes have to wait for their peer, because their packets already belong to a socket.

import type { Family, RulesetChange, RuleSection } from '../nftables/ruleset.ts';

/** Queries are spread over this many slots; with fewer machines, each machine has several. */
export const SLOTS = 8;

/**
 * NAT applies only to the first packet of a flow, and a query from a recently used port belongs to the old flow. So
 * queries that find no socket are tracked in their own conntrack zone, and the two kinds of flow never mix.
 */
const FAILOVER_CONNTRACK_ZONE = 53;

const ADDRESS_SET = 'name-address';
const OTHERS_MAP = 'other-names';

export const dnsRuleSection: RuleSection = {
  sets: (family) => ({
    [`set ${ADDRESS_SET}`]: `type ${family === 'ip' ? 'ipv4_addr' : 'ipv6_addr'};`,
    [`map ${OTHERS_MAP}`]: `typeof numgen random mod ${SLOTS} : ${family} daddr;`,
  }),
  chains: (family) => ({
    // A wildcard socket belongs to another program.
    'unheard-names': [
      'socket wildcard 0 return',
      `ct original zone set ${FAILOVER_CONNTRACK_ZONE}`,
    ],
    names: [
      'socket wildcard 0 accept',
      `dnat ${family} to numgen random mod ${SLOTS} map @${OTHERS_MAP}`,
    ],
  }),
  hooks: (family) => ({
    untracked: [`${family} daddr @${ADDRESS_SET} udp dport 53 jump unheard-names`],
    arrive: [`${family} daddr @${ADDRESS_SET} meta l4proto { tcp, udp } th dport 53 goto names`],
  }),
};

/**
 * `others` are the tunnel addresses of machines that stay reachable while this peer is down, in order of preference.
 */
export function dnsRuleChanges(
  family: Family,
  address: string,
  others: readonly string[],
): readonly RulesetChange[] {
  const isOfFamily = (one: string): boolean => one.includes(':') === (family === 'ip6');
  const usable = isOfFamily(address) ? others.filter(isOfFamily).slice(0, SLOTS) : [];
  return [
    ...(isOfFamily(address) ? [{ type: 'element', in: ADDRESS_SET, key: address } as const] : []),
    ...Array.from({ length: SLOTS }, (_, slot): RulesetChange => {
      const value = usable[slot % usable.length];
      const at = { in: OTHERS_MAP, key: String(slot) };
      return value === undefined
        ? { type: 'no-element', ...at }
        : { type: 'element', ...at, value };
    }),
  ];
}
