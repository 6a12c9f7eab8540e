// The static nftables rules for network policies: which packets are evaluated, and at which hooks.

import type { RuleSection } from '../nftables/ruleset.ts';

/** Maps each local pod that a policy selects to its egress or ingress chain. */
export const FROM_POD = 'from-pod';
export const TO_POD = 'to-pod';
/** Each selected pod paired with itself, for hairpin traffic: a Service may route a pod to itself. */
export const SAME_POD = 'same-pod';
/** A chain that denies everything. */
export const CLOSED = 'closed';
/** The userspace proxy's listeners. The peer evaluates policies for these connections itself before forwarding them. */
export const PROXY_LISTENERS = 'policy-fronts';
/** The cluster's DNS, which policies never block. */
export const DNS_ADDRESSES = 'policy-names';

const NEIGHBOURS =
  'icmpv6 type { nd-router-solicit, nd-router-advert, nd-neighbor-solicit, nd-neighbor-advert, nd-redirect } return';

export const policyRuleSection: RuleSection = {
  sets: (family) => {
    const address = family === 'ip' ? 'ipv4_addr' : 'ipv6_addr';
    return {
      [`map ${FROM_POD}`]: `type ${address} : verdict;`,
      [`map ${TO_POD}`]: `type ${address} : verdict;`,
      [`set ${SAME_POD}`]: `type ${address} . ${address};`,
      [`set ${PROXY_LISTENERS}`]: `type ${address}; flags interval;`,
      [`set ${DNS_ADDRESSES}`]: `type ${address};`,
    };
  },
  chains: (family) => ({
    [CLOSED]: [`reject with ${family === 'ip' ? 'icmp' : 'icmpv6'} type admin-prohibited`],
    // Replies belong to a connection that has already been allowed.
    obey: [
      'ct state established,related return',
      `ct original ${family} daddr @${DNS_ADDRESSES} return`,
      `${family} saddr . ${family} daddr @${SAME_POD} return`,
      `${family} saddr vmap @${FROM_POD}`,
      `${family} daddr vmap @${TO_POD}`,
    ],
    'obey-here': [
      'ct state established,related return',
      ...(family === 'ip6' ? [NEIGHBOURS] : []),
      `ct original ${family} daddr @${DNS_ADDRESSES} return`,
      `${family} daddr @${PROXY_LISTENERS} return`,
      `${family} saddr vmap @${FROM_POD}`,
    ],
  }),
  // The machine itself always reaches its pods, which probes require: locally generated packets pass neither of these
  // hooks.
  hooks: () => ({ pass: ['jump obey'], machine: ['jump obey-here'] }),
};
