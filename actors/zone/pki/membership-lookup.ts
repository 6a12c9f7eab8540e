// Looks up whether a peer is a member, in this peer's replica of the log. Pure but for the store it reads.

import type { Store } from '../../../consensus/index.ts';
import type { PeerId, MembershipState } from '../../../mesh/index.ts';
import { clusterKey, decodePeer, peerKey } from './records.ts';

/**
 * Looks up a peer in this Raft replica. The replica counts as up to date if it had contact with a leader within the
 * last two election timeouts. It may still miss the newest member, which then has to dial again. Without a leader the
 * result is `unknown`, so that the certificate alone decides: otherwise peers could never connect when a whole zone
 * starts at once.
 */
export function lookUpMembership(
  store: Pick<Store, 'view' | 'status'>,
  peer: PeerId,
  certifiedAtMs: number,
): MembershipState {
  const { view } = store;
  const keepsUp = store.status().leader !== undefined && view.get(clusterKey) !== undefined;
  const kv = view.get(peerKey(peer));
  if (kv === undefined) return keepsUp ? 'stranger' : 'unknown';
  const { endedAtMs } = decodePeer(kv);
  if (endedAtMs === undefined) return 'member';
  // The certificate is newer than the end of the membership, so the peer may have joined again after this replica's
  // last update.
  return !keepsUp && certifiedAtMs > endedAtMs ? 'unknown' : 'ended';
}
