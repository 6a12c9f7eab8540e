// Sends DRBD's connections through the WireGuard link, to the machines whose pods are reached that way. Pure.
//
//   DRBD packet to the other machine's address -> nftables sets a mark -> routing rule -> skein-wire
//
// DRBD keeps the machines' own addresses, so its connections survive a change of the path, and need no peer.

import type { Stored } from '../../../kinds/kinds.ts';
import { replicationAddress } from '../../../objects/storage/replicated-volumes.ts';
import { REPLICATION_PORTS } from '../../../objects/storage/volume-replicas.ts';
import { cidrContains, formatAddress, parseAddress, parseCidr } from '../../../values/cidr.ts';
import { itemsWith, labelled } from '../ip-output.ts';
import type { Family } from '../nftables/ruleset.ts';
import type { LinkEntries } from './network-links.ts';

export const REPLICA_MARK = '0x2000';
/** The name of the routing rule's entry. */
export const REPLICA_RULE = 'replica rule';
/** The routing table, and the priority of its rule. */
const TABLE = 7_460;
/** Fits into WireGuard over IPv6 wherever the MTU is at least 1,352. A smaller path fragments the outer packets. */
const SEGMENT_BYTES = 1_212;
/** systemd-networkd deletes the rules of other protocols when it restarts. */
const RULE = `priority ${TABLE} fwmark ${REPLICA_MARK}/${REPLICA_MARK} table ${TABLE} protocol kernel`;

/**
 * The address of the Node's volume replicas, in canonical form. An address in the zone's pod ranges does not count, so
 * that editing a Node cannot divert the traffic of another machine's pods.
 */
export function replicaHostOf(
  node: Stored<'Node'> | undefined,
  zone: readonly string[],
): string | undefined {
  const address = parseAddress((node && replicationAddress(node)) ?? '');
  if (address === undefined) return undefined;
  const host = { address, bits: address.toByteArray().length * 8 };
  const ranges = zone.flatMap((range) => parseCidr(range) ?? []);
  return ranges.some((range) => cidrContains(range, host)) ? undefined : formatAddress(address);
}

/** The routing rule and its route, for a machine whose replicas have this address. */
export function replicaRouting(host: string): LinkEntries {
  const version = host.includes(':') ? '-6' : '-4';
  const ip = `ip ${version}`;
  const put = [
    `${ip} route replace default dev skein-wire table ${TABLE}`,
    `[ -n "$(${ip} rule show fwmark ${REPLICA_MARK} table ${TABLE})" ] || ${ip} rule add ${RULE}`,
  ].join('; ');
  const expected = [`replica-rule${version} ${REPLICA_MARK}`, `replica-route${version} skein-wire`];
  return new Map([[REPLICA_RULE, { put, drop: REMOVE_REPLICA_ROUTING, expected }]]);
}

const VERSIONS = ['-4', '-6'];

export const LIST_REPLICA_ROUTING = VERSIONS.map((version) =>
  labelled(
    `replicas${version}`,
    `{ ip -json ${version} rule show table ${TABLE}; ip -json ${version} route show table ${TABLE}; }`,
  ),
).join('; ');

/** The facts in the output of `LIST_REPLICA_ROUTING`, as `replicaRouting` expects them. */
export const replicaRoutingFacts = (printed: string): readonly string[] =>
  VERSIONS.flatMap((version) =>
    itemsWith(`replicas${version}`, printed).map(({ fwmark, dev }) =>
      fwmark === undefined ? `replica-route${version} ${dev}` : `replica-rule${version} ${fwmark}`,
    ),
  );

export const REMOVE_REPLICA_ROUTING = `for v in -4 -6; do ip $v rule del ${RULE}; ip $v route flush table ${TABLE}; done 2>/dev/null`;

/** The set of the machines to which no volume is replicated outside the tunnel. */
export const SEALED_REPLICAS = 'sealed-replicas';

/** Only a connection that an earlier release began outside the tunnel may go on there. */
export const UNENCRYPTED_REPLICA_RULES: readonly string[] = [
  'tcp flags & syn == syn drop',
  `ct mark & ${REPLICA_MARK} != 0 drop`,
];

/** Either end may have accepted a connection. */
const matching = (addresses: string, then: string): readonly string[] =>
  ['dport', 'sport'].map((port) => `${addresses} tcp ${port} ${REPLICATION_PORTS} ${then}`);

/**
 * A socket's own route is that of the underlay, so its segments would be too large for the tunnel. They are clamped
 * except on a trusted LAN, because a connection may begin before its path is found.
 */
export const replicaOutputRules = (family: Family): readonly string[] => {
  const own = `${family} saddr @own-replicas`;
  return [
    ...matching(
      `${own} ${family} daddr @wired-replicas`,
      `meta mark set meta mark | ${REPLICA_MARK} ct mark set ct mark | ${REPLICA_MARK}`,
    ),
    ...matching(
      `${family} daddr @${SEALED_REPLICAS} meta mark & ${REPLICA_MARK} == 0`,
      'jump unencrypted-replica',
    ),
    ...matching(
      `tcp flags syn ${own} ${family} daddr != @members`,
      `tcp option maxseg size set ${SEGMENT_BYTES}`,
    ),
  ];
};
