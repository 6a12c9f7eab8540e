// Computes the members of the nftables sets that policies refer to: pods and nodes, by the addresses that this
// machine's kernel sees. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { formatAddress } from '../../../values/cidr.ts';
import { isIpv4, isIpv6, specialIpProblems } from '../../../values/ip-addresses.ts';
import { matchesLabels } from '../../../kinds/values/label-selectors.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Family } from '../nftables/ruleset.ts';
import type { Element } from './element-owners.ts';
import { addressesOfPod, traitsOf } from './policies-in-view.ts';
import { proxyAddresses } from './proxy-identity.ts';
import { namedPortKey, type AddressSet, type PodSet } from './rule-matches.ts';
import type { RunningPods } from './running-pods.ts';
import type { PodSelection } from './traffic-policy.ts';
import { isChosen, type PodTraits } from './verdict.ts';

export interface NodeViewpoint {
  readonly family: Family;
  /** The name of this peer's Node. */
  readonly node: string;
  readonly view: ObjectView;
  readonly pods: Pick<RunningPods, 'addressesOf' | 'leaving' | 'unknownAddresses'>;
  /** Whether packets from a pod on another node arrive with the pod's own address. */
  readonly isDirect: (node: string, address: string) => boolean;
}

/** Users may write anything into a status, and this goes into nftables rules verbatim. */
const isOf = (family: Family, address: string): boolean =>
  family === 'ip' ? isIpv4(address) : isIpv6(address);

/**
 * The source addresses that a pod's packets have on this machine. A pod that runs as a host process uses the machine's
 * address and has none of its own.
 */
export function seenAddresses(seen: NodeViewpoint, pod: Stored<'Pod'>): readonly string[] {
  const { family, node, pods, isDirect } = seen;
  if (isPodTerminal(pod)) return [];
  const at = pod.spec?.nodeName ?? '';
  if (at !== node) {
    return addressesOfPod(pod).filter((address) => isOf(family, address) && isDirect(at, address));
  }
  return ofOwnPods(seen, pods.addressesOf(pod));
}

/** The addresses of local pods, without the machine's own. */
export function ofOwnPods(
  { family, node, view }: NodeViewpoint,
  addresses: readonly string[],
): readonly string[] {
  const ofMachine = (view.get('Node', '', node)?.status?.addresses ?? []).map(
    ({ address }) => address,
  );
  return addresses.filter(
    (address) =>
      isOf(family, address) &&
      !ofMachine.includes(address) &&
      specialIpProblems(address).length === 0,
  );
}

export function inSet(
  set: AddressSet,
  traits: PodTraits,
  addresses: readonly string[],
): readonly Element[] {
  if ('nodes' in set || !set.choices.some((choice) => isChosen(choice, traits))) return [];
  const { ports } = set;
  const keys =
    ports === undefined
      ? ['']
      : traits.ports
          .filter(
            ({ name, protocol }) =>
              ports.has(namedPortKey(name, protocol)) || ports.has(namedPortKey(name)),
          )
          .map(({ protocol, port }) => ` . ${protocol.toLowerCase()} . ${port}`);
  return [...new Set(keys)].flatMap((key) =>
    addresses.map(
      (address) => ({ type: 'element', in: set.name, key: `${address}${key}` }) as const,
    ),
  );
}

export function holdsOf(set: AddressSet, family: Family): string {
  const address = family === 'ip' ? 'ipv4_addr' : 'ipv6_addr';
  return 'ports' in set ? `type ${address} . inet_proto . inet_service;` : `type ${address};`;
}

/** The pods in a set, each listed once even if several selectors match it. */
export const podsIn = (view: ObjectView, { choices }: PodSet): ReadonlySet<Stored<'Pod'>> =>
  new Set(choices.flatMap((choice) => podsChosen(view, choice)));

/**
 * The cost of filling the set: counts each selector, each selected pod, and its ports. Stops counting above `limit`.
 */
export function countMembers(view: ObjectView, set: AddressSet, limit: number): number {
  if ('nodes' in set) return view.list('Node').length;
  let count = set.hasProxies === true ? view.list('Node').flatMap(proxyAddresses).length : 0;
  for (const choice of set.choices) {
    if (count > limit) break;
    count++;
    for (const pod of podsChosen(view, choice)) {
      const ports = set.ports === undefined ? 0 : (traitsOf(pod, {})?.ports.length ?? 0);
      count += Math.max(1, Math.min(ports, set.ports?.size ?? 0));
    }
  }
  return count;
}

export function podsChosen(
  view: ObjectView,
  { namespace, namespaces, pods }: PodSelection,
): readonly Stored<'Pod'>[] {
  const spaces =
    namespace === undefined
      ? view
          .list('Namespace')
          .filter(({ metadata }) => matchesLabels(namespaces, metadata.labels))
          .map(({ metadata }) => metadata.name)
      : [namespace];
  return spaces.flatMap((space) => view.listSelected('Pod', space, pods));
}

/** Whether the set has members that come from Nodes. */
export const hasMachines = (set: AddressSet): boolean => 'nodes' in set || set.hasProxies === true;

export function machinesIn(set: AddressSet, { family, view }: NodeViewpoint): readonly Element[] {
  const addressesOf = (node: Stored<'Node'>): readonly string[] => {
    if (!('nodes' in set)) return proxyAddresses(node).map(formatAddress);
    return set.nodes.some((one) => matchesLabels(one, node.metadata.labels)) ? ipsOf(node) : [];
  };
  return (hasMachines(set) ? view.list('Node') : [])
    .flatMap(addressesOf)
    .filter((address) => isOf(family, address))
    .map((address) => ({ type: 'element', in: set.name, key: address }));
}

const ipsOf = ({ status }: Stored<'Node'>): readonly string[] =>
  (status?.addresses ?? []).filter(({ type }) => type.endsWith('IP')).map(({ address }) => address);
