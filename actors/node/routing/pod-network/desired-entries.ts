// The desired kernel state for the pod network: links, routes and nftables elements for this machine or another.
// Pure.

import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import type { KnownPaths } from './known-paths.ts';
import type { LostMachines } from './lost-machines.ts';
import { linksOf, machineEntries, portsOf, type MachineLinks } from './overlay-links.ts';
import type { LinkEntries } from './network-links.ts';
import type { OpenPodNetwork } from './open-pod-network.ts';
import { areOnLan, type KnownMachine } from './remote-machines.ts';
import { linkAddress, podRoutes } from './route-plan.ts';
import { wireGuardPeers } from './wireguard-peers.ts';

export interface NetworkPlanInputs {
  readonly machine: MachineLinks;
  readonly network: ZoneNetwork;
  readonly known: Pick<KnownPaths, 'to' | 'wireGuardHost'>;
  readonly losses: Pick<LostMachines, 'isGone'>;
}

export interface DesiredState {
  readonly entries: LinkEntries;
  /** The nftables set elements, as `FAMILY SET KEY`. */
  readonly elements: readonly string[];
}

export const NO_STATE: DesiredState = { entries: new Map(), elements: [] };

const elementsIn = (set: string, keys: readonly string[]): readonly string[] =>
  keys.map((key) => `${key.includes(':') ? 'ip6' : 'ip'} ${set} ${key}`);

export function ownStateOf({
  machine,
  network,
}: Pick<NetworkPlanInputs, 'machine' | 'network'>): DesiredState {
  const { own, zone, lanAddress } = machine;
  const { lan } = portsOf(network.podPort);
  return {
    entries: machineEntries(machine),
    elements: [
      ...elementsIn('own-pods', own),
      ...elementsIn('all-pods', zone),
      // The port is closed to unknown senders in both IP families, even while there is no other machine.
      ...(lanAddress === undefined ? [] : [`ip lan-port ${lan}`, `ip6 lan-port ${lan}`]),
    ],
  };
}

/**
 * A machine whose peer this run has not met keeps the routes of the previous run, since its pods may still be running.
 * Its frames are accepted as before.
 */
export function undiscoveredStateOf(
  { machine, earlierHosts }: Pick<OpenPodNetwork, 'machine' | 'earlierHosts'>,
  ranges: readonly string[],
): DesiredState {
  const address = earlierHosts.get(linkAddress(ranges[0]!));
  if (address === undefined || machine.lanAddress === undefined) return NO_STATE;
  return { entries: new Map(), elements: elementsIn('members', [address]) };
}

export function remoteStateOf(
  { machine, network, known, losses }: NetworkPlanInputs,
  { node, peer, ranges, key, address = '' }: KnownMachine,
  nowMs: number,
): DesiredState {
  const { own, lanAddress, wireKey } = machine;
  const isOnLan = lanAddress !== undefined && areOnLan(lanAddress, address);
  const other = { node, ranges, path: known.to(peer), ...(isOnLan && { lanAddress: address }) };
  const isWired = wireKey !== undefined && key !== undefined;
  const wired = isWired ? [{ key, ranges, host: known.wireGuardHost(peer) }] : [];
  return {
    entries: new Map([
      ...wireGuardPeers(wired, portsOf(network.podPort).wire),
      ...podRoutes(own, [other], linksOf(machine)),
    ]),
    elements: [
      ...elementsIn('gone', losses.isGone(peer, nowMs) ? ranges : []),
      ...elementsIn('members', isOnLan ? [address] : []),
    ],
  };
}
