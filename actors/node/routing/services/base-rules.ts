// What Services have in this peer's tables from the start: maps of places and endpoints, and who is masqueraded.

import type { Choosing, Family, PacketPart } from '../nftables/ruleset.ts';

const PROTOCOLS = ['tcp', 'udp', 'sctp'];

const typeOf = (family: Family): string => (family === 'ip' ? 'ipv4_addr' : 'ipv6_addr');

/**
 * One map for all protocols would not do: nft adds a condition on the protocol by itself, and another one in later
 * transactions.
 */
function backends(family: Family, choosing: Choosing): Readonly<Record<string, string>> {
  const maps = PROTOCOLS.map((protocol) => {
    const place = `${family} daddr . ${protocol} dport`;
    const slot = choosing === 'numbers' ? 'numgen random mod 65536' : `${protocol} sport`;
    return [`map ${protocol}-backends`, `typeof ${place} . ${slot} : ${place};`];
  });
  return Object.fromEntries(maps) as Record<string, string>;
}

/**
 * Who may come to a load balancer's address. A set for each protocol: where one is part of a key with ranges, nft 1.0.6
 * has the kernel swap its single byte, which newer kernels refuse.
 */
const sources = (address: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    PROTOCOLS.map((protocol) => [
      `set ${protocol}-sources`,
      `type ${address} . inet_service . ${address}; flags interval;`,
    ]),
  );

/** A client that hears no refusal asks again after a second, and the kernel chooses anew then. */
const withoutRefusal = (family: Family): string =>
  `tcp flags & rst == rst ct status & assured == 0 ct original ${family} daddr @retried drop`;

export const servicePart: PacketPart = {
  sets: (family, choosing) => {
    const address = typeOf(family);
    const place = `${address} . inet_proto . inet_service`;
    return {
      'map services': `type ${place} : verdict;`,
      // For pods and programs of this machine, where others have to come to the right machine.
      'map near-services': `type ${place} : verdict;`,
      ...backends(family, choosing),
      ...sources(address),
      // Pods that reach themselves through a Service.
      'set itself': `type ${address} . ${address};`,
      // Endpoints that are no pods.
      'set strangers': `type ${address};`,
      'set service-ranges': `type ${address}; flags interval;`,
      'set pods-here': `type ${address};`,
      // Places whose clients try another endpoint when one refuses them.
      'set retried': `type ${address};`,
      // Protocols whose answers between pods on one bridge pass the machine by.
      'set short-ways': 'type inet_proto;',
    };
  },
  chains: (family) => ({
    'to-services': [`${family} daddr . meta l4proto . th dport vmap @services`],
    'to-near-services': [`${family} daddr . meta l4proto . th dport vmap @near-services`],
    'in-own-name': [
      'oifname "lo" return',
      `${family} saddr . ${family} daddr @itself masquerade`,
      `${family} saddr @service-ranges masquerade`,
      `ct status dnat ${family} daddr @strangers masquerade`,
      `ct status dnat ct original ${family} daddr @service-ranges meta l4proto @short-ways meta iifkind "bridge" meta oifkind "bridge" masquerade`,
    ],
    // Cluster addresses are local, so a program that listens at all addresses has these, too. Firewalls and policies
    // know it by others.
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
