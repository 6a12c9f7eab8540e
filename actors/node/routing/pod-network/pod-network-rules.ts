// The pod network's nftables rules: allowed frame senders, masquerading, MSS clamping, and rejecting traffic to dead
// machines.

import type { RuleSection } from '../nftables/ruleset.ts';
import { MASQUERADE } from '../services/base-rules.ts';
import { INNER_PORTS } from './overlay-links.ts';
import {
  REPLICA_MARK,
  replicaOutputRules,
  SEALED_REPLICAS,
  UNENCRYPTED_REPLICA_RULES,
} from './replica-tunnel.ts';
import { CARRIER_ADDRESS } from './route-plan.ts';

const { frames, carrier } = INNER_PORTS;

/** The uid of the ingress proxy's workers. */
export const PROXY_USERS = 'proxy-users';
/** The host bits of a node's pod range. */
const HOST_BITS = { ip: '0.0.0.255', ip6: '::ffff:ffff:ffff:ffff' } as const;

export const podNetworkRuleSection: RuleSection = {
  sets: (family) => {
    const type = family === 'ip' ? 'ipv4_addr' : 'ipv6_addr';
    return {
      // Pods of this machine, and of the whole zone.
      'set own-pods': `type ${type}; flags interval;`,
      'set all-pods': `type ${type}; flags interval;`,
      // Pods of machines that are dead.
      'set gone': `type ${type}; flags interval;`,
      // Machines that may send unencrypted frames, and the port for those frames.
      'set members': `type ${type};`,
      [`set ${PROXY_USERS}`]: 'type uid;',
      'set lan-port': 'type inet_service;',
      // The address of this machine's volume replicas, and those that it reaches through WireGuard.
      'set own-replicas': `type ${type};`,
      'set wired-replicas': `type ${type};`,
      [`set ${SEALED_REPLICAS}`]: `type ${type};`,
    };
  },
  chains: (family) => ({
    refuse: ['meta l4proto tcp reject with tcp reset', 'reject'],
    'unencrypted-replica': UNENCRYPTED_REPLICA_RULES,
    // MSS clamping: paths have different MTUs, and not every network reports that to senders.
    fit: [
      `${family} saddr @all-pods tcp option maxseg size set rt mtu`,
      `${family} daddr @all-pods tcp option maxseg size set rt mtu`,
    ],
  }),
  hooks: (family) => ({
    ...(family === 'ip' && {
      // Only root may send from these ports, so no other local user can spoof pod traffic.
      start: [
        `ip daddr ${CARRIER_ADDRESS} udp sport < 1024 dnat to 127.0.0.1:${carrier}`,
        `ip daddr ${CARRIER_ADDRESS} drop`,
        `udp dport { ${frames}, ${carrier} } udp sport >= 1024 drop`,
      ],
    }),
    leave: [
      // The ingress proxy gets the last address of this machine's range, by which network policies recognise it.
      `meta skuid @${PROXY_USERS} ${family} saddr @own-pods ${family} daddr @all-pods ${family} daddr != @own-pods snat to ${family} saddr | ${HOST_BITS[family]}`,
      // Other machines have no return route to an external client, and external hosts have none to a pod.
      `oifname "skein-*" ${family} saddr != @all-pods meta mark & ${REPLICA_MARK} == 0 masquerade`,
      `${family} daddr @all-pods ${family} daddr != @own-pods ${family} saddr != @all-pods goto ${MASQUERADE}`,
      `${family} saddr @own-pods ${family} daddr != @all-pods goto ${MASQUERADE}`,
    ],
    pass: [
      // Every packet passes here, so rare cases have their own chains. A packet to a pod of a dead machine is rejected,
      // so the sender finds out at once.
      `${family} daddr @gone goto refuse`,
      'tcp flags syn jump fit',
    ],
    answer: replicaOutputRules(family),
    machine: [
      `udp dport @lan-port ${family} saddr != @members drop`,
      ...(family === 'ip' ? [`iifname != "lo" udp dport { ${frames}, ${carrier} } drop`] : []),
    ],
  }),
};
