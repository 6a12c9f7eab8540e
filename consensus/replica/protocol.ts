// The types of the messages between a zone's replicas, and those a replica gets from its own peer.

import type { ActorRef, ErrorCode, Result } from '../../runtime/index.ts';
import type { Append, InstallSnapshot, Message } from '../raft/messages.ts';
import type { Relay } from '../raft/relay.ts';
import type { ReplicaId, SnapshotMeta } from '../raft/types.ts';
import type { CommandAnswer } from '../store/state-machine.ts';
import type { Lease, Revision } from '../store/store.ts';

/** The attributes that a replica sends with its request to join. */
export interface ReplicaTraits {
  /** The replica's failure domain. */
  readonly domain: string;
  /** True for a witness, which votes and keeps the log but runs no pods; absent for any other peer. */
  readonly isWitness?: true;
}

/** The most bytes of commands and entries in one message, if there are several: well below the mesh's limit. */
const MESSAGE_LIMIT_BYTES = 4 * 1024 * 1024;

/** Splits items for one replica into messages that the mesh can carry, in order. */
export function cutBySize<T>(items: readonly T[], bytesOf: (item: T) => number): T[][] {
  const parts: T[][] = [];
  let freeBytes = 0;
  for (const item of items) {
    const bytes = bytesOf(item);
    if (parts.length === 0 || bytes > freeBytes) {
      parts.push([]);
      freeBytes = MESSAGE_LIMIT_BYTES;
    }
    parts.at(-1)!.push(item);
    freeBytes -= bytes;
  }
  return parts;
}

/** Replica ids are random, positive and at most this. */
export const REPLICA_ID_LIMIT = 2 ** 47;

/** The sender of a message: a replica and the peer it lives on. */
export interface Sender {
  readonly replica: ReplicaId;
  readonly peer: string;
  /** The zone's epoch, as far as the sender knows; see `epoch.ts`. */
  readonly epoch: number;
  /** The replica's incarnation number, which grows with each start; see `incarnation-file.ts`. */
  readonly life: number;
}

/** A command forwarded to the leader, numbered within the session of the proposing peer. */
export interface HandedWrite {
  readonly sequence: number;
  readonly command: Uint8Array;
  /** On whose behalf the proposing peer writes; absent for the peer's own writes. */
  readonly onBehalfOf?: string | undefined;
}

/** Raft's messages as they are sent: an append carries its entries as bytes, see entry-packing.ts. */
export type WireMessage = Exclude<Message, Append> | WireAppend;

export type WireAppend = Omit<Append, 'entries'> & { readonly entries: Uint8Array };

/** The Raft message that announces a snapshot. One for an observer does not come from the leader. */
export type Announcement = InstallSnapshot & { readonly isRelayed?: true };

/** Messages from other replicas, checked on arrival. */
export type RemoteMessage =
  | {
      readonly type: 'raft';
      readonly from: Sender;
      readonly messages: readonly WireMessage[];
      /** The sender's lag, if it has any; see `lag.ts`. */
      readonly lagMs?: number;
      /** The leader announces the heartbeat interval of an idle zone; see `idling.ts`. */
      readonly isIdle?: true;
    }
  | { readonly type: 'hand-over'; readonly from: Sender; readonly writes: readonly HandedWrite[] }
  /** These writes were surely not proposed. */
  | {
      readonly type: 'not-taken';
      readonly from: Sender;
      readonly sequences: readonly number[];
    }
  /** These writes were not proposed and will not be, for this reason. */
  | {
      readonly type: 'refused';
      readonly from: Sender;
      readonly sequences: readonly number[];
      readonly code: ErrorCode;
      readonly message: string;
      readonly reason: string;
    }
  /** Whether the sender's disk has space for the log. */
  | { readonly type: 'room'; readonly from: Sender; readonly hasRoom: boolean }
  /** The state is near the sender's memory limit. Repeated as long as this is so. */
  | { readonly type: 'holds'; readonly from: Sender; readonly bytes: number }
  /** A new replica asks to join as a learner; repeated until it gets a message from the leader. */
  | ({
      readonly type: 'join';
      readonly from: Sender;
      readonly maxStateBytes?: number;
    } & ReplicaTraits)
  /** The leader asks a full peer to become a light peer, or a light peer to become a full peer. */
  | { readonly type: 'role'; readonly from: Sender; readonly isLight: boolean }
  /** Answers `join` with the leader's peer and, for a replica that is to be an observer, with its possible sources. */
  | {
      readonly type: 'directions';
      readonly from: Sender;
      readonly leader: string;
      readonly sources: readonly string[];
    }
  /** An observer asks for the committed entries after an index. The answer waits for some, up to a heartbeat interval. */
  | { readonly type: 'fetch'; readonly from: Sender; readonly after: number }
  | ({ readonly type: 'relay'; readonly from: Sender; readonly append: WireAppend } & Omit<
      Relay,
      'message'
    >)
  /** This replica is leaving permanently; repeated until it is removed. */
  | { readonly type: 'leave'; readonly from: Sender }
  /** The leader of `term` has removed the receiving replica, which would not learn of its removal otherwise. */
  | { readonly type: 'left'; readonly from: Sender; readonly term: number }
  /** A member without a leader asks whether the zone continues without it. */
  | { readonly type: 'seek'; readonly from: Sender }
  | Fenced
  | {
      readonly type: 'renew';
      readonly from: Sender;
      readonly lease: number;
      readonly replyTo: ActorRef<RenewReply>;
    }
  | {
      readonly type: 'renew-all';
      readonly from: Sender;
      readonly leases: readonly number[];
      /** Gets one reply for each lease. */
      readonly replyTo: ActorRef<readonly RenewReply[]>;
    }
  | SnapshotChunk
  /** The receiver has everything before `chunk`; `late` means that nothing has arrived for a while. */
  | {
      readonly type: 'snapshot-wanted';
      readonly from: Sender;
      readonly index: number;
      readonly chunk: number;
      readonly isLate: boolean;
    };

/** Notifies one incarnation of a replica that it is fenced. */
export interface Fenced {
  readonly type: 'fenced';
  readonly from: Sender;
  readonly replica: ReplicaId;
  readonly life: number;
  /** The reason for the fence. Only a leader may send `removed`, which is valid as of that leader's term. */
  readonly why: 'epoch' | 'rolled-back' | 'removed';
  readonly term: number;
}

/** One part of a snapshot. */
export interface SnapshotChunk {
  readonly type: 'snapshot-chunk';
  readonly from: Sender;
  readonly meta: SnapshotMeta;
  readonly chunk: number;
  readonly data: Uint8Array;
  readonly isLast: boolean;
  /** The Raft message that announces the snapshot, passed to Raft once all chunks have arrived. */
  readonly announcement: Announcement;
}

export type RenewReply =
  | { readonly type: 'renewed'; readonly ttlMs: number }
  | { readonly type: 'ended' }
  | { readonly type: 'not-leader' };

/** Requests from this peer's own store. */
export type LocalRequest =
  | {
      readonly type: 'write';
      readonly sequence: number;
      readonly command: Uint8Array;
      readonly onBehalfOf: string | undefined;
      readonly deadlineAtMs: number;
      /** Delivers the write's result. `isApplied` means that the result came from applying the Raft log. */
      readonly settle: (result: Result<CommandAnswer>, isApplied: boolean) => void;
    }
  | {
      readonly type: 'barrier';
      readonly deadlineAtMs: number;
      readonly settle: (result: Result<Revision>) => void;
    }
  | {
      readonly type: 'keep-lease';
      readonly lease: number;
      readonly deadlineAtMs: number;
      readonly settle: (result: Result<Lease>) => void;
    }
  | { readonly type: 'hand-leadership-over' }
  /** Ends the sleep of an idle replica. */
  | { readonly type: 'wake' }
  | { readonly type: 'leave-zone'; readonly settle: (result: Result<void>) => void };
