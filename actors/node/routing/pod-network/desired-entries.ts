// The desired kernel state for the pod network: links, routes and nftables elements for this machine and the others.
// Pure.

import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import type { KnownPaths } from './known-paths.ts';
import type { LostMachines } from './lost-machines.ts';
import { linksOf, machineEntries, portsOf } from './overlay-links.ts';
import type { MachineLinks } from './overlay-links.ts';
import type { LinkEntries } from './network-links.ts';
import { areOnLan } from './remote-machines.ts';
import type { KnownMachine } from './remote-machines.ts';
import { elementsOf } from './pod-elements.ts';
import type { PodNetworkElements } from './pod-elements.ts';
import { podRoutes } from './route-plan.ts';
import { wireGuardPeers } from './wireguard-peers.ts';

export interface NetworkPlanInputs {
  readonly machine: MachineLinks;
  readonly network: ZoneNetwork;
  readonly known: Pick<KnownPaths, 'to' | 'wireGuardHost'>;
  readonly losses: Pick<LostMachines, 'gone'>;
}

/** `left` are entries retained from the peer's previous run. */
export function desiredStateOf(
  { machine, network, known, losses }: NetworkPlanInputs,
  machines: readonly KnownMachine[],
  left: LinkEntries,
  nowMs: number,
): { readonly entries: LinkEntries; readonly elements: PodNetworkElements } {
  const { own, zone, lanAddress, wireKey } = machine;
  const ports = portsOf(network.podPort);
  const others = machines.map(({ node, peer, ranges, address = '' }) => ({
    node,
    ranges,
    path: known.to(peer),
    ...(lanAddress !== undefined && areOnLan(lanAddress, address) && { lanAddress: address }),
  }));
  const wired = machines.flatMap(({ peer, key, ranges }) =>
    wireKey === undefined || key === undefined
      ? []
      : [{ key, ranges, host: known.wireGuardHost(peer) }],
  );
  const entries = new Map([
    ...left,
    ...machineEntries(machine),
    ...wireGuardPeers(wired, ports.wire),
    ...podRoutes(own, others, linksOf(machine)),
  ]);
  const elements = elementsOf({
    own,
    zone,
    gone: losses.gone(nowMs).flatMap(({ ranges }) => ranges),
    members: others.flatMap(({ lanAddress: member }) => member ?? []),
    lanPort: lanAddress === undefined ? undefined : ports.lan,
  });
  return { entries, elements };
}
