// The fixed share of policies in this peer's table: which packets are judged, and where.

import type { PacketPart } from '../nftables/ruleset.ts';

/** Pods under a policy on this machine, each with the chain for what it sends or gets. */
export const FROM_POD = 'from-pod';
export const TO_POD = 'to-pod';
/** Pods under a policy, each with itself: a Service may lead a pod to itself. */
export const SAME_POD = 'same-pod';
/** Refuses whatever comes. */
export const CLOSED = 'closed';
/** Where the peer takes connections of pods, which it judges itself before it forwards them. */
export const FRONTS = 'policy-fronts';
/** The cluster's DNS. Policies never keep a pod from names. */
export const NAMES = 'policy-names';

const NEIGHBOURS =
  'icmpv6 type { nd-router-solicit, nd-router-advert, nd-neighbor-solicit, nd-neighbor-advert, nd-redirect } return';

export const policyPart: PacketPart = {
  sets: (family) => {
    const address = family === 'ip' ? 'ipv4_addr' : 'ipv6_addr';
    return {
      [`map ${FROM_POD}`]: `type ${address} : verdict;`,
      [`map ${TO_POD}`]: `type ${address} : verdict;`,
      [`set ${SAME_POD}`]: `type ${address} . ${address};`,
      [`set ${FRONTS}`]: `type ${address}; flags interval;`,
      [`set ${NAMES}`]: `type ${address};`,
    };
  },
  chains: (family) => ({
    [CLOSED]: [`reject with ${family === 'ip' ? 'icmp' : 'icmpv6'} type admin-prohibited`],
    // An answer belongs to a connection that was judged.
    obey: [
      'ct state established,related return',
      `ct original ${family} daddr @${NAMES} return`,
      `${family} saddr . ${family} daddr @${SAME_POD} return`,
      `${family} saddr vmap @${FROM_POD}`,
      `${family} daddr vmap @${TO_POD}`,
    ],
    'obey-here': [
      'ct state established,related return',
      ...(family === 'ip6' ? [NEIGHBOURS] : []),
      `ct original ${family} daddr @${NAMES} return`,
      `${family} daddr @${FRONTS} return`,
      `${family} saddr vmap @${FROM_POD}`,
    ],
  }),
  // The machine itself always reaches its pods, as probes must: what it sends passes neither hook.
  hooks: () => ({ pass: ['jump obey'], machine: ['jump obey-here'] }),
};
