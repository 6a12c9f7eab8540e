// Lists the other machines in the pod network, from their Nodes and from what their peers advertise by gossip. Pure.

import ipaddr from 'ipaddr.js';
import type { Member, Mesh, PeerId } from '../../../../mesh/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isConditionTrue } from '../../../kinds/meta/conditions.ts';
import { memberOfNode } from '../../../objects/node-member.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { cidrContains, formatCidr, parseAddress, parseCidr } from '../../../values/cidr.ts';
import { isIpAddress } from '../../../values/ip-addresses.ts';
import { isWireGuardKey } from './wireguard-peers.ts';

export interface KnownMachine {
  readonly node: string;
  readonly peer: PeerId;
  /** The machine's pod ranges, one per IP family. */
  readonly ranges: readonly string[];
  readonly isAlive: boolean;
  /** Whether the machine's peer is considered dead, not only suspected. */
  readonly isDead: boolean;
  /** The downtime that the machine's peer announced when it stopped; 0 if it announced none. */
  readonly returnsWithinMs: number;
  /** The machine's WireGuard public key, if it supports WireGuard. */
  readonly key: string | undefined;
  /** The machine's address on its LAN. */
  readonly address: string | undefined;
  /** Addresses and host names at which the machine may be reachable from anywhere, the most likely first. */
  readonly hosts: readonly string[];
}

/**
 * The pod ranges of a Node, in canonical form. Only ranges inside the zone's pod ranges count, so that editing a Node
 * cannot divert other addresses to its machine.
 */
export function podRangesOf(
  node: Stored<'Node'> | undefined,
  zone: readonly string[],
): readonly string[] {
  const all = zone.flatMap((range) => parseCidr(range) ?? []);
  return (node?.spec?.podCIDRs ?? []).flatMap((text) => {
    const range = parseCidr(text);
    return range !== undefined && all.some((outer) => cidrContains(outer, range))
      ? [formatCidr(range)]
      : [];
  });
}

/** Nodes whose peers are not in the membership list yet, as after this peer has started. */
const undiscoveredNodes = (
  view: Pick<ObjectView, 'get' | 'list'>,
  mesh: Pick<Mesh, 'self' | 'member' | 'memberNamed'>,
): readonly Stored<'Node'>[] =>
  view.list('Node').filter(({ metadata }) => {
    const member = memberOfNode(view, mesh, metadata?.name ?? '');
    return member?.peer !== mesh.self && member?.facts.name === undefined;
  });

/** The pod ranges of the nodes whose peers are not in the membership list yet. */
export const undiscoveredRanges = (
  view: Pick<ObjectView, 'get' | 'list'>,
  mesh: Pick<Mesh, 'self' | 'member' | 'memberNamed'>,
  zone: readonly string[],
): readonly string[] => undiscoveredNodes(view, mesh).flatMap((node) => podRangesOf(node, zone));

/**
 * Whether more machines will be known soon. Nodes that the zone has lost do not count, since they may be off for weeks.
 */
export const expectsMoreMachines = (
  view: Pick<ObjectView, 'get' | 'list'>,
  mesh: Pick<Mesh, 'self' | 'member' | 'memberNamed'>,
  zone: readonly string[],
): boolean =>
  undiscoveredNodes(view, mesh).some(
    (node) =>
      podRangesOf(node, zone).length > 0 && isConditionTrue(node.status?.conditions, 'Ready'),
  );

/**
 * All other machines whose engine uses the zone's pod network. `before` is the previous result: a restarting peer
 * advertises its network a little late, and its pods keep running meanwhile.
 */
export function otherMachines(
  view: Pick<ObjectView, 'get' | 'list'>,
  mesh: Pick<Mesh, 'self' | 'member' | 'memberNamed'>,
  zone: readonly string[],
  before: readonly KnownMachine[] = [],
): readonly KnownMachine[] {
  return view.list('Node').flatMap((object) => {
    const node = object.metadata?.name ?? '';
    const ranges = podRangesOf(object, zone);
    const member = memberOfNode(view, mesh, node);
    if (member === undefined || member.peer === mesh.self || ranges.length === 0) return [];
    const { status, facts, peer } = member;
    if (status === 'left') return [];
    const health = { isAlive: status === 'alive', isDead: status === 'dead' };
    if (facts.podNetwork === undefined) {
      const known = before.find((one) => one.peer === peer && one.ranges.join() === ranges.join());
      return known === undefined ? [] : [{ ...known, ...health }];
    }
    const { key = '' } = facts.podNetwork;
    return [
      {
        node,
        peer,
        ranges,
        ...health,
        returnsWithinMs: facts.returnsWithinMs ?? 0,
        key: isWireGuardKey(key) ? key : undefined,
        address: facts.nodeAddress,
        hosts: hostsOf(member),
      },
    ];
  });
}

const HOST_NAME = /^[a-z0-9][a-z0-9.-]{0,252}$/i;

function hostsOf({ facts, addresses }: Member): readonly string[] {
  // Relay addresses do not have the form HOST:PORT, and are skipped.
  const announced = addresses.flatMap((each) => /^\[?([^\]]+)\]?:\d+$/.exec(each)?.[1] ?? []);
  return [...new Set([facts.nodeAddress ?? '', ...announced])].filter(
    (host) => isIpAddress(host) || HOST_NAME.test(host),
  );
}

const LAN_KINDS = new Set(['private', 'uniqueLocal', 'linkLocal']);

/** Whether packets between these addresses stay on a LAN, which is assumed if neither is public. */
export const areOnLan = (one: string, other: string): boolean =>
  [one, other].every((each) => isIpAddress(each) && LAN_KINDS.has(ipaddr.parse(each).range())) &&
  one.includes(':') === other.includes(':');

/** Returns a test for whether an address is in any of these ranges. */
export function createRangeTest(ranges: readonly string[]): (address: string) => boolean {
  const blocks = ranges.flatMap((range) => parseCidr(range) ?? []);
  return (address) => {
    const one = parseAddress(address);
    if (one === undefined) return false;
    const alone = { address: one, bits: one.toByteArray().length * 8 };
    return blocks.some((block) => cidrContains(block, alone));
  };
}
