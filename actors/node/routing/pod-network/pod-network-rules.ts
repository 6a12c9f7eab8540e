// The share of the pod network in this peer's tables: who may send frames, what leaves under another address, who is gone.

import type { PacketPart } from '../nftables/ruleset.ts';
import { INNER_PORTS } from './overlay-links.ts';
import { CARRIER_ADDRESS } from './route-plan.ts';

const { frames, carrier } = INNER_PORTS;

export const podPackets: PacketPart = {
  sets: (family) => {
    const type = family === 'ip' ? 'ipv4_addr' : 'ipv6_addr';
    return {
      // Pods of this machine, and of the whole zone.
      'set own-pods': `type ${type}; flags interval;`,
      'set all-pods': `type ${type}; flags interval;`,
      // Pods of machines that are dead.
      'set gone': `type ${type}; flags interval;`,
      // Machines that may send frames in the clear, and the port for that.
      'set members': `type ${type};`,
      'set lan-port': 'type inet_service;',
    };
  },
  chains: (family) => ({
    refuse: ['meta l4proto tcp reject with tcp reset', 'reject'],
    // Ways differ in what they take, and not every network tells senders.
    fit: [
      `${family} saddr @all-pods tcp option maxseg size set rt mtu`,
      `${family} daddr @all-pods tcp option maxseg size set rt mtu`,
    ],
  }),
  hooks: (family) => ({
    ...(family === 'ip' && {
      // Only root may send from these ports, so nobody else of the machine speaks for pods.
      start: [
        `ip daddr ${CARRIER_ADDRESS} udp sport < 1024 dnat to 127.0.0.1:${carrier}`,
        `ip daddr ${CARRIER_ADDRESS} drop`,
        `udp dport { ${frames}, ${carrier} } udp sport >= 1024 drop`,
      ],
    }),
    leave: [
      // Others know no way back to the address of a client outside, nor outsiders to that of a pod.
      `oifname "skein-*" ${family} saddr != @all-pods masquerade`,
      `${family} daddr @all-pods ${family} daddr != @own-pods ${family} saddr != @all-pods masquerade`,
      `${family} saddr @own-pods ${family} daddr != @all-pods masquerade`,
    ],
    pass: [
      // Each packet passes here, so what holds for few is looked up in chains of their own.
      // Whoever talks to a pod of a dead machine hears of it with its next packet.
      `${family} daddr @gone goto refuse`,
      'tcp flags syn jump fit',
    ],
    machine: [
      `udp dport @lan-port ${family} saddr != @members drop`,
      ...(family === 'ip' ? [`iifname != "lo" udp dport { ${frames}, ${carrier} } drop`] : []),
    ],
  }),
};
