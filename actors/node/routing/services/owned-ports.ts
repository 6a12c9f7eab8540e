// Limits Services and host ports to the ports that they own on this machine.

import type { Logger } from '../../../../runtime/index.ts';
import type { AddressSource } from '../../../objects/routing/own-addresses.ts';
import {
  addressesOfNode,
  isSshOfMachine,
  publicAddressesOf,
  SSH_PORT,
} from '../../../objects/routing/machine-ports.ts';
import { podClaimant, serviceClaimant } from '../../../objects/routing/port-claims.ts';
import type { PortWatch } from '../../../objects/routing/port-watch.ts';
import { reservedAddresses } from '../../../objects/routing/reserved-addresses.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Route } from '../route-table.ts';
import type { KernelServices } from './kernel-services.ts';
import { furtherAddresses, servedAddresses } from './machine-frontends.ts';
import { watchLocalPods } from './local-pods.ts';
import { frontendsOf, type Frontend } from './frontends.ts';
import type { AddressPort } from '../../../objects/routing/port-table.ts';

export interface PortOwnership {
  /** The name of this peer's Node. */
  readonly nodeName: string;
  readonly machine: Pick<AddressSource, 'current'>;
  readonly view: ObjectView;
  /** The ports at which peers reach each other, which no Service may take from them. */
  readonly ownPorts?: readonly number[];
  /** Whether an address is in the ranges of Services. */
  readonly isClusterAddress?: (address: string) => boolean;
  /** Whether an address is in a range of the zone: of Services, of pods or of the pool. */
  readonly isInZoneRange?: (address: string) => boolean;
  /** Absent where the kernel does not route Services. */
  readonly ports?: PortWatch;
}

/** The peer's own ports are denied to all claimants, and a cluster IP to all but its Service. */
const isDenied = (
  { ownPorts = [], isClusterAddress, ports }: PortOwnership,
  claimant: string,
  wanted: AddressPort,
): boolean =>
  ownPorts.includes(wanted.port) ||
  isClusterAddress?.(wanted.address) === true ||
  ports?.table().rivalOf(claimant, wanted) !== undefined;

export const contestedPorts = ({ ports }: PortOwnership): readonly number[] =>
  [...(ports?.table().contested.values() ?? [])].map(([first]) => first!.port);

/** An external IP must not take the traffic of a pod, a load balancer or a router. */
function allowedExternalIPs(
  { view, isInZoneRange }: PortOwnership,
  { outside: { addresses } }: Route,
): readonly string[] {
  if (addresses.length === 0) return addresses;
  const reserved = reservedAddresses(view);
  return addresses.filter((address) => !reserved.has(address) && isInZoneRange?.(address) !== true);
}

const addressesHere = ({ machine, view, nodeName }: PortOwnership): readonly string[] =>
  servedAddresses(machine.current(), view.get('Node', '', nodeName));

export const furtherHere = ({ machine, view, nodeName }: PortOwnership): readonly string[] =>
  furtherAddresses(machine.current(), view.get('Node', '', nodeName));

/**
 * A load balancer that has this machine's public address answers at all of its addresses. One that has only its internal
 * address answers at the further addresses too.
 */
function balancersHere(
  options: PortOwnership,
  { outside: { balancers } }: Route,
): readonly string[] {
  const node = options.view.get('Node', '', options.nodeName);
  const hasAny = (own: readonly string[]): boolean => own.some((one) => balancers.includes(one));
  if (!hasAny(addressesOfNode(node))) return balancers;
  const more = hasAny(publicAddressesOf(node)) ? addressesHere(options) : furtherHere(options);
  return [...new Set([...balancers, ...more])];
}

/**
 * The addresses at which a claimant must own a port to get it at `address`. Ports are owned at the addresses of Nodes,
 * so a further address follows the internal one, unless the claimant has named it.
 */
const ownedAt = (options: PortOwnership, address: string, isNamed: boolean): readonly string[] =>
  !isNamed && furtherHere(options).includes(address)
    ? [address, options.machine.current().internal]
    : [address];

export function ownedFrontends(options: PortOwnership, route: Route): readonly Frontend[] {
  const { namespace, service, protocol } = route;
  const claimant = serviceClaimant(namespace, service);
  const outside = {
    ...route.outside,
    addresses: allowedExternalIPs(options, route),
    balancers: balancersHere(options, route),
  };
  const here = route.machineAddresses ?? [];
  const named = [...route.outside.addresses, ...route.outside.balancers];
  return frontendsOf({ ...route, outside }, here, (wanted, port) =>
    ownedAt(options, wanted, port === route.port && named.includes(wanted)).some(
      (address) =>
        isDenied(options, claimant, { address, protocol, port }) ||
        isSshOfMachine(options.view, address, port) ||
        (port === SSH_PORT && here.includes(address) && !furtherHere(options).includes(address)),
    ),
  );
}

export const watchHostPorts = (
  options: PortOwnership,
  kernel: KernelServices,
  log: Logger,
): ReturnType<typeof watchLocalPods> =>
  watchLocalPods(
    options.view,
    options.nodeName,
    () => addressesHere(options),
    kernel,
    (frontend, pod) =>
      ownedAt(options, frontend.address, frontend.isNamed === true).some((address) =>
        isDenied(options, podClaimant(pod), { ...frontend, address }),
      ),
    (pod, hostIP) =>
      log.warn('a host port has no effect', {
        pod,
        why: `hostIP ${hostIP} is not an address of this machine: use one of its addresses, or omit hostIP`,
      }),
  );
