// Fencing of Raft replicas: decides from a message whether a replica is no longer, or not yet, part of this zone.
//
// A replica is fenced for one of two reasons. It then stops at once, and its peer returns as a new replica with an
// empty log.
//
// **Its epoch is over**: the zone was recovered without it. Replicas of the newer epoch ignore its messages and answer
// `fenced`; any message of a newer epoch makes it stop. So nothing of the old epoch can be acknowledged by, or with the
// help of, a replica that knows the new one.
//
// **It was rolled back**: its directory is an old copy, which lacks its later votes and acknowledgements. Detected are:
//   - A copy from before the replica's last start. Each start has a number that no copy can repeat, and the replica's
//     record in the log has the newest one that was heard. So every replica of the zone recognises an older or a copied
//     start before it acts on any message, under any leader and after any restart. This costs one entry per start.
//   - A copy from within its last start, as soon as it hears from the leader to which it acknowledged more: a heartbeat
//     names a commit index up to which this very replica acknowledged.
//   - A replica without a record and outside of all configurations, or one that was replaced on its own peer, once it
//     asks who leads.
// Not detected are a copy from within its last start that votes before it hears from that leader, if the leader is gone
// or deposed, and any copy while all replicas that could detect it are behind the entry that shows it. No log can know
// these cases, since whoever could contradict the copy is not there. When all peers start at once, none is fenced,
// because each start number is above the one in the record. The same is true when all directories of a zone are
// restored from the same moment. If they are from different moments, the newest one is never fenced, since nobody knows
// more about it than it does itself.

import type { RaftStatus } from '../raft/status.ts';
import { startsOf } from '../log/incarnation-file.ts';
import { BLANK_EPOCH } from './epoch.ts';
import type { WireMessage } from './protocol.ts';

/** What to do with a message, judged by its sender's epoch. */
export type EpochVerdict =
  | 'act'
  /** Tell the sender that its epoch is over. */
  | 'answer'
  /** This replica's own epoch is over, so it stops. */
  | 'stop'
  /** A replica without data adopts the newest epoch that it sees in a message. */
  | 'adopt';

/** `holdsNothing` is true until a configuration has reached this replica. */
export function decideEpoch(own: number, theirs: number, holdsNothing: boolean): EpochVerdict {
  if (theirs === own || theirs === BLANK_EPOCH) return 'act';
  if (theirs < own) return 'answer';
  return holdsNothing ? 'adopt' : 'stop';
}

/**
 * Whether a replica whose recorded incarnation is `recorded` can now have the incarnation `seen` without having lost
 * data.
 */
export function isIncarnationCredible(recorded: number | undefined, seen: number): boolean {
  if (recorded === undefined || seen === recorded) return true;
  return startsOf(seen) > startsOf(recorded);
}

/**
 * Whether a leader's heartbeat commits entries that this replica lacks, although it acknowledged them in that leader's
 * term.
 */
export function provesLoss(
  message: WireMessage,
  { id, term, lastIndex }: Pick<RaftStatus, 'id' | 'term' | 'lastIndex'>,
): boolean {
  // A message for an earlier replica on the same peer proves nothing about the current replica.
  if (message.type !== 'heartbeat' || message.to !== id) return false;
  return message.term >= term && message.commit > lastIndex;
}
