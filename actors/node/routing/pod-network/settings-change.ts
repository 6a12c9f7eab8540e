// Decides how this machine switches to new pod network settings without interrupting pod traffic. Pure.
//
//   its own ranges change       everything is recreated, and its pods get new addresses
//   port or LAN trust changes   all traffic uses the mesh until every machine has the settings; then new links
//   the zone gets another range applied at once
//
// While a peer is down, its machine keeps the old links and has no mesh path, so all machines wait for that peer.

import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';

/** How long new settings may take to reach all machines. Links with different settings cannot communicate. */
export const SETTINGS_PROPAGATION_MS = 5_000;

export interface PresentSettings {
  readonly network: ZoneNetwork;
  /** The pod ranges of this machine. */
  readonly own: readonly string[];
  /** When links may be changed to the new settings; undefined while no change is planned. */
  readonly partsAtMs: number | undefined;
}

export type SettingsStep = 'none' | 'anew' | 'later' | 'part' | 'wait' | 'adapt';

const linkArguments = ({ trustsLan, podPort }: ZoneNetwork): string => `${trustsLan} ${podPort}`;

export const hasSameLinks = (one: ZoneNetwork, other: ZoneNetwork): boolean =>
  linkArguments(one) === linkArguments(other);

export function nextStep(
  { network, own, partsAtMs }: PresentSettings,
  next: Pick<PresentSettings, 'network' | 'own'> & { readonly isAwaited: boolean },
  nowMs: number,
): SettingsStep {
  if (own.join() !== next.own.join()) return 'anew';
  if (hasSameLinks(network, next.network)) {
    // The settings have been reverted.
    const isSame = partsAtMs === undefined && network.pods.join() === next.network.pods.join();
    return isSame ? 'none' : 'adapt';
  }
  if (partsAtMs === undefined) return next.isAwaited ? 'later' : 'part';
  return nowMs < partsAtMs ? 'wait' : 'adapt';
}
