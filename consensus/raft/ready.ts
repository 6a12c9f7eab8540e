// The Ready: what a replica asks its shell to persist, send and apply.

import type { Message } from './messages.ts';
import type { Entry, HardState, ReplicaId, SnapshotMeta } from './types.ts';

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** State that need not survive a crash. */
export interface SoftState {
  /** 0 while no leader is known. */
  readonly leader: ReplicaId;
  readonly role: Role;
}

/**
 * One write. Writes are carried out in the order of their tokens, each as one unit: after a crash either all of it is
 * there or nothing. If it has a snapshot, that is first made durable and restored into the state machine; the log on
 * disk then starts after it. Entries overwrite what the disk has from the first one's index on.
 */
export interface Persist {
  readonly token: number;
  readonly snapshot: SnapshotMeta | undefined;
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  /** False when only the commit index changed: it is written in order, but may be reported without a sync. */
  readonly mustSync: boolean;
}

/** A read with this context may be answered once `index` is applied. */
export interface ReadState {
  readonly context: number;
  readonly index: number;
}

export interface Ready {
  /** Messages to send now. They may be lost, late or duplicated without harm. */
  readonly messages: readonly Message[];
  readonly persist: Persist | undefined;
  /** Entries to apply in order; they are committed and on this replica's disk. */
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadState[];
  /** The contexts of reads that must be asked again. */
  readonly refusedReads: readonly number[];
  /** The soft state; present only if it changed. */
  readonly softState: SoftState | undefined;
}
