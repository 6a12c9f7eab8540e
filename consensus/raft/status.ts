// The status report of a Raft replica.

import type { RaftCore } from './core.ts';
import { ticksSinceQuorum } from './roles.ts';
import { inflightOf, isPaused, type ProgressState } from './progress.ts';
import { firstIndex, lastIndex } from './raft-log.ts';
import type { Role } from './ready.ts';
import type { ConfState, ReplicaId } from './types.ts';

export interface FollowerStatus {
  readonly state: ProgressState;
  readonly match: number;
  readonly next: number;
  readonly isPaused: boolean;
  readonly inflight: number;
  readonly pendingSnapshot: number;
  readonly ticksSinceContact: number;
}

export interface RaftStatus {
  readonly id: ReplicaId;
  readonly role: Role;
  readonly term: number;
  readonly vote: ReplicaId;
  readonly leader: ReplicaId;
  readonly commit: number;
  readonly applied: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The last index that is surely on this replica's disk. */
  readonly stable: number;
  readonly snapshotIndex: number;
  /** The bytes of the entries in memory. */
  readonly logBytes: number;
  readonly unappliedBytes: number;
  readonly conf: ConfState;
  /** The replica to which leadership is being transferred; 0 for none. */
  readonly transferee: ReplicaId;
  /**
   * On a leader: the ticks since the last contact with a quorum. On other replicas: the ticks since the last message
   * from a leader.
   */
  readonly ticksSinceContact: number;
}

export function statusOf(core: RaftCore): RaftStatus {
  const isLeader = core.role === 'leader';
  return {
    id: core.config.id,
    role: core.role,
    term: core.term,
    vote: core.vote,
    leader: core.leader,
    commit: core.apply.commit,
    applied: core.apply.applied,
    firstIndex: firstIndex(core.log),
    lastIndex: lastIndex(core.log),
    stable: core.log.stable,
    snapshotIndex: core.snapshot?.index ?? 0,
    logBytes: core.log.bytes,
    unappliedBytes: core.unappliedBytes,
    conf: core.conf,
    transferee: core.transfer?.to ?? 0,
    ticksSinceContact: isLeader ? ticksSinceQuorum(core) : core.now - core.leaderContact,
  };
}

/** The status of another member, if this replica is the leader. */
export function followerOf(core: RaftCore, id: ReplicaId): FollowerStatus | undefined {
  const progress = id === core.config.id ? undefined : core.progress.get(id);
  if (progress === undefined) return undefined;
  return {
    state: progress.state,
    match: progress.match,
    next: progress.next,
    isPaused: isPaused(progress),
    inflight: inflightOf(progress),
    pendingSnapshot: progress.pendingSnapshot,
    ticksSinceContact: core.now - progress.lastContact,
  };
}

/** The status of all other members, if this replica is the leader. */
export function followersOf(core: RaftCore): Map<ReplicaId, FollowerStatus> {
  const followers = new Map<ReplicaId, FollowerStatus>();
  for (const id of core.progress.keys()) {
    const follower = followerOf(core, id);
    if (follower !== undefined) followers.set(id, follower);
  }
  return followers;
}
