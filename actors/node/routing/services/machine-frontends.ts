// The addresses of this machine at which node ports, load balancers and host ports answer. Pure.

import type { Store } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { clientAddressesOf, publicAddressesOf } from '../../../objects/routing/machine-ports.ts';
import { publishableAddresses } from '../../../objects/routing/further-addresses.ts';
import type { AddressSource, OwnAddresses } from '../../../objects/routing/own-addresses.ts';
import { networkOf, networkRecord } from '../../../objects/routing/zone-network.ts';
import { addressAt, formatAddress, parseCidr } from '../../../values/cidr.ts';
import type { Route } from '../route-table.ts';
import { familyOf } from './frontends.ts';

/** The internal address and the public ones. Behind 1:1 NAT, packets for a public address arrive at another. */
export function primaryAddresses(
  { internal, all, defaults }: OwnAddresses,
  node: Stored<'Node'> | undefined,
): readonly string[] {
  const outer = publicAddressesOf(node).flatMap((address) =>
    all.includes(address)
      ? [address]
      : [address, ...defaults.filter((one) => familyOf(one) === familyOf(address))],
  );
  return [...new Set([internal, ...outer])];
}

/** The other addresses at which ports are published, such as floating ones. */
export function furtherAddresses(
  own: OwnAddresses,
  node: Stored<'Node'> | undefined,
): readonly string[] {
  const primary = primaryAddresses(own, node);
  return (own.reachable ?? []).filter((address) => !primary.includes(address));
}

export const servedAddresses = (
  own: OwnAddresses,
  node: Stored<'Node'> | undefined,
): readonly string[] => [...primaryAddresses(own, node), ...furtherAddresses(own, node)];

/** The machine's addresses for routing: only those are `reachable` at which the zone's settings publish ports. */
export function publishingSource(
  machine: AddressSource,
  store: Pick<Store, 'view' | 'watch'>,
): AddressSource {
  // Each frontend asks, so the result is cached for as long as its inputs stay the same objects.
  let cached: { own: OwnAddresses; stored: unknown; result: OwnAddresses } | undefined;
  return {
    current: () => {
      const own = machine.current();
      const stored = networkRecord.read(store.view);
      if (cached?.own === own && cached.stored === stored) return cached.result;
      const network = networkOf(store.view);
      const reachable = network.publishOn === 'all' ? publishableAddresses(own, network) : [];
      cached = { own, stored, result: { ...own, reachable } };
      return cached.result;
    },
    watch: (changed) => {
      const stops = [machine.watch(changed), networkRecord.watch(store, changed)];
      return () => stops.forEach((stop) => stop());
    },
  };
}

/** Adds what a route that is open to the outside needs of this machine. `ranges` are the zone's Service ranges. */
export function onMachine(
  route: Route,
  own: OwnAddresses,
  node: Stored<'Node'> | undefined,
  ranges: readonly string[],
): Route {
  if (route.nodePort === undefined && route.outside.balancers.length === 0) return route;
  const families = route.clusterIPs.map(familyOf);
  const clients = clientAddressesOf(node).map(familyOf);
  const foreign = clients.some((family) => families.includes(family))
    ? undefined
    : ranges.find((range) => clients.includes(familyOf(range)));
  return {
    ...route,
    machineAddresses: servedAddresses(own, node),
    listenAddresses: [...new Set([own.internal, ...(own.reachable ?? [])])],
    ...(foreign !== undefined && { foreignHost: formatAddress(addressAt(parseCidr(foreign)!, 1)) }),
  };
}
