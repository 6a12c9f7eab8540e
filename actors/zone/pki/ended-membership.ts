// Builds the transaction that ends a membership: ends the peer's record, frees its name, and removes its CA keys and
// its Raft replica. Pure.

import { forgetReplicasOf } from '../../../consensus/index.ts';
import type { KeyValue, StoreView, Transaction } from '../../../consensus/index.ts';
import { nameKey, parsePeer, sealedAuthorityKey, type PeerRecord } from './records.ts';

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
  const record = parsePeer(kv.value);
  const ended: PeerRecord = {
    ...record,
    endedAtMs: Math.max(ending.atMs, record.admittedAtMs),
    endedBy: ending.by,
    goneIncarnation: Math.max(ending.incarnation, record.goneIncarnation ?? 0),
  };
  return {
    compare: [{ target: 'mod', key: kv.key, is: '=', to: kv.modRevision }],
    success: [
      { type: 'put', key: kv.key, value: JSON.stringify(ended) },
      { type: 'delete', key: nameKey(record.name) },
      { type: 'delete', key: sealedAuthorityKey(record.peer) },
      ...forgetReplicasOf(view, record.peer),
    ],
  };
}
