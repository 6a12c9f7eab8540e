// Builds the transaction that ends a membership: ends the peer's record, frees its name, and removes its CA keys and
// its Raft replica. Pure.

import { atRevision, forgetReplicasOf } from '../../../consensus/index.ts';
import type { KeyValue, StoreView, Transaction } from '../../../consensus/index.ts';
import {
  decodePeer,
  nameKey,
  peerRecords,
  sealedAuthorityKey,
  type PeerRecord,
} from './records.ts';

export interface MembershipEnd {
  readonly atMs: number;
  readonly by: NonNullable<PeerRecord['endedBy']>;
  /** The newest known incarnation of the peer. */
  readonly incarnation: number;
}

/** A transaction for the record `kv` of a peer whose membership has not ended yet. */
export function endMembershipTransaction(
  view: StoreView,
  kv: KeyValue,
  ending: MembershipEnd,
): Transaction {
  const record = decodePeer(kv);
  const ended: PeerRecord = {
    ...record,
    endedAtMs: Math.max(ending.atMs, record.admittedAtMs),
    endedBy: ending.by,
    goneIncarnation: Math.max(ending.incarnation, record.goneIncarnation ?? 0),
  };
  return {
    compare: [atRevision(kv.key, kv.modRevision)],
    success: [
      peerRecords.at(record.peer).put(ended),
      { type: 'delete', key: nameKey(record.name) },
      { type: 'delete', key: sealedAuthorityKey(record.peer) },
      ...forgetReplicasOf(view, record.peer),
    ],
  };
}
