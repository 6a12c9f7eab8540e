// Relays committed entries to observers: replicas outside the configuration, which the leader does not track.
//
// Any replica may pass on what it knows to be committed, and any replica may take it: a committed entry is in the log
// of every later leader, so an entry that conflicts with it can never be committed. Nothing is acknowledged.

import { envelope, isPromotable, type RaftCore } from './core.ts';
import { appendMatching, takeSnapshot } from './follower.ts';
import type { Append, InstallSnapshot } from './messages.ts';
import { sliceLog, termAt } from './raft-log.ts';
import { becomeFollower } from './roles.ts';
import { statusOf } from './status.ts';
import type { ReplicaId } from './types.ts';

export interface Relay<M = Append | InstallSnapshot> {
  /** Has the form of a leader's message, but comes from any replica and contains only committed entries. */
  readonly message: M;
  /** The leader of the sender's term; 0 if the sender knows none. */
  readonly leader: ReplicaId;
  /** The ticks since the sender's last contact with that leader. */
  readonly ticksSinceContact: number;
}

/** The committed entries after `after`, as many as fit into one append. Undefined if they are compacted. */
export function relayTo(core: RaftCore, to: ReplicaId, after: number): Relay<Append> | undefined {
  const { commit } = core.apply;
  const prevIndex = Math.min(after, commit);
  const prevTerm = termAt(core.log, prevIndex);
  if (prevTerm === undefined) return undefined;
  const entries = sliceLog(core.log, prevIndex + 1, commit, core.config.maxAppendBytes);
  return {
    message: { ...envelope(core, to), type: 'append', prevIndex, prevTerm, entries, commit },
    leader: core.leader,
    ticksSinceContact: statusOf(core).ticksSinceContact,
  };
}

export function learn(core: RaftCore, relay: Relay): void {
  const { message } = relay;
  const isNew = lastIndexIn(message) > core.apply.commit;
  // A sender that is behind may take a voter for an observer. It must not keep that voter from campaigning.
  if (core.role === 'leader' || (!isNew && isPromotable(core))) return;
  if (message.term > core.term || core.role !== 'follower') {
    becomeFollower(core, Math.max(message.term, core.term), 0);
  }
  if (message.term === core.term && !isPromotable(core)) learnLeader(core, relay);
  if (!isNew) return;
  if (message.type === 'install-snapshot') takeSnapshot(core, message.meta);
  else if (message.prevIndex === core.apply.commit) appendMatching(core, message);
}

const lastIndexIn = (message: Relay['message']): number =>
  message.type === 'append' ? message.prevIndex + message.entries.length : message.meta.index;

/** An observer sends its writes and reads to the leader, so it must know which replica leads. */
function learnLeader(core: RaftCore, { leader, ticksSinceContact }: Relay): void {
  if (leader === 0 || leader === core.config.id) return;
  core.leader = leader;
  core.leaderContact = Math.max(core.leaderContact, core.now - ticksSinceContact);
}
