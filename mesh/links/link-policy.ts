// Decides which links exist: permanent links to the overlay's neighbours, and on-demand links to all other peers.

import {
  withAnnouncedAddresses,
  addressesInNetwork,
  addressesOnMachine,
  addressesToDial,
  type AddressBookEntry,
} from './known-addresses.ts';
import type { MemberRecord } from '../membership/membership.ts';
import { schedule, type Links, type MeshContext, type MeshState } from '../mesh-state.ts';
import { FULL_MESH_LIMIT } from './overlay.ts';
import { createPeerSet } from '../peer-set.ts';
import type { PeerId } from '../transport.ts';

export function createLinks(addressBook: readonly AddressBookEntry[]): Links {
  const missing = createPeerSet();
  for (const { peer } of addressBook) missing.add(peer);
  return { kept: new Map(), up: createPeerSet(), partners: createPeerSet(), missing };
}

/** Updates the overlay and the links after a member came, changed or left. */
export function followMember(state: MeshState, record: MemberRecord, ctx: MeshContext): void {
  const { overlay, links, transport } = state;
  const { peer, status } = record;
  const isHere = status === 'alive' || status === 'suspect';
  if (isHere) overlay.add(peer);
  else overlay.remove(peer);
  if (isHere && links.up.has(peer)) links.partners.add(peer);
  else links.partners.remove(peer);
  if (status === 'left') {
    endLink(state, peer);
  } else {
    if (status === 'dead') links.missing.add(peer);
    else links.missing.remove(peer);
    noteAddresses(state, record, ctx);
    if (!links.kept.has(peer)) transport.reach(peer, dialAddressesOf(state, peer));
  }
  timeLinks(state, ctx);
}

function noteAddresses(state: MeshState, record: MemberRecord, ctx: MeshContext): void {
  const { peer, addresses } = record;
  const entry = state.addresses.get(peer);
  if (entry !== undefined && sameTexts(entry.addresses, addresses)) return;
  state.addresses.set(peer, withAnnouncedAddresses(entry, peer, addresses, ctx.clock.wallMs()));
  state.book.changed(state.addresses);
}

/** Closes the link permanently, because the peer left or was removed. */
export function endLink(state: MeshState, peer: PeerId): void {
  state.transport.disconnect(peer);
  state.links.kept.delete(peer);
  state.links.missing.remove(peer);
  if (state.addresses.delete(peer)) state.book.changed(state.addresses);
}

/** Waits a moment after a change, so that many changes lead to one update of the links. */
export function timeLinks(state: MeshState, ctx: MeshContext): void {
  if (state.isLinksTimed) return;
  state.isLinksTimed = true;
  schedule(ctx, 'links', 0);
}

/** Asks the transport to keep links to the current overlay neighbours, and releases all other permanent links. */
export function keepLinks(state: MeshState): void {
  state.isLinksTimed = false;
  const { links, transport, addresses } = state;
  const wanted = new Set(state.overlay.neighbours());
  // In a small cluster, missing peers are dialled continuously, too.
  if (state.membership.size() + links.missing.size() <= FULL_MESH_LIMIT) {
    for (const peer of links.missing.all()) wanted.add(peer);
  }
  for (const peer of links.kept.keys()) {
    if (wanted.has(peer)) continue;
    links.kept.delete(peer);
    if (addresses.has(peer)) transport.reach(peer, dialAddressesOf(state, peer));
  }
  for (const peer of wanted) {
    if (!addresses.has(peer) || state.isRevoked(peer)) continue;
    const kept = links.kept.get(peer);
    const dialAddresses = dialAddressesOf(state, peer);
    if (kept !== undefined && sameTexts(kept, dialAddresses)) continue;
    links.kept.set(peer, dialAddresses);
    transport.connect(peer, dialAddresses);
  }
}

/**
 * The addresses at which to dial a peer of the address book. Guesses are added for a missing peer, which may have moved
 * with this machine if it runs on it, or with the whole cluster if this peer has lost every link.
 */
export function dialAddressesOf(
  { addresses, links, transport, isLost }: MeshState,
  peer: PeerId,
): readonly string[] {
  const entry = addresses.get(peer)!;
  const dialAddresses = addressesToDial(entry);
  if (!links.missing.has(peer)) return dialAddresses;
  const own = transport.addresses();
  return [
    ...dialAddresses,
    ...addressesOnMachine(entry, own),
    ...(isLost ? addressesInNetwork(entry, own) : []),
  ];
}

export function sameTexts(one: readonly string[], other: readonly string[]): boolean {
  return one.length === other.length && one.every((text, i) => text === other[i]);
}
