// The interface of the zone's store: etcd's semantics, read from this peer's own replica.

import type { Result } from '../../runtime/index.ts';

/** The number of transactions that wrote something, and the API's resourceVersion. */
export type Revision = number;

export interface KeyValue {
  readonly key: string;
  readonly value: string;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  /** Writes to this key since it was created; 1 on creation. */
  readonly version: number;
  /** The id of the lease with which this key is deleted; 0 for none. */
  readonly lease: number;
}

export type Compare =
  | {
      /** The field to compare. For a key that does not exist, each of these fields is 0. */
      readonly target: 'create' | 'mod' | 'version' | 'lease';
      readonly key: string;
      /** If set, all keys in [key, end) must match. An empty range is compared like a key that does not exist. */
      readonly end?: string;
      readonly is: '=' | '!=' | '<' | '>';
      readonly to: number;
    }
  | {
      /** A key that does not exist equals no value, so the comparison always fails. */
      readonly target: 'value';
      readonly key: string;
      readonly end?: string;
      readonly is: '=' | '!=' | '<' | '>';
      readonly to: string;
    };

export type Operation =
  | {
      readonly type: 'put';
      readonly key: string;
      readonly value: string;
      readonly lease?: number;
    }
  /** Deletes one key, or all keys in [key, end). */
  | { readonly type: 'delete'; readonly key: string; readonly end?: string }
  | {
      readonly type: 'range';
      readonly key: string;
      readonly end?: string;
      readonly limit?: number;
    };

/** If every comparison holds, `success` is applied, else `failure`: all of it at one revision, or nothing. */
export interface Transaction {
  readonly compare: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure?: readonly Operation[];
}

export type OperationResult =
  | { readonly type: 'put' }
  | { readonly type: 'delete'; readonly deleted: number }
  | { readonly type: 'range'; readonly kvs: readonly KeyValue[]; readonly more: boolean };

export interface TransactionResult {
  readonly succeeded: boolean;
  /** The store's revision after the transaction. */
  readonly revision: Revision;
  readonly responses: readonly OperationResult[];
}

export interface RangeOptions {
  /** An older revision that is still kept; by default the newest applied here. */
  readonly revision?: Revision;
  readonly limit?: number;
}

export interface RangeResult {
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
  /** The revision that was read. */
  readonly revision: Revision;
}

/** The data that this peer's replica has applied. Reads are synchronous and never go back in time. */
export interface StoreView {
  readonly revision: () => Revision;
  readonly get: (key: string) => KeyValue | undefined;
  /** The keys in [from, end), in order. Throws `compacted` when that revision is no longer kept. */
  readonly range: (from: string, end: string, options?: RangeOptions) => RangeResult;
  /** The number of keys in [from, end), at an older revision if one is given. Throws like `range`. */
  readonly count: (from: string, end: string, revision?: Revision) => number;
}

/** A view with a known age: it contains everything that was committed `ageMs` ago. */
export interface LocalRead {
  readonly view: StoreView;
  /** Infinity when this replica has not reached a quorum since it started. */
  readonly ageMs: number;
}

export interface WatchEvent {
  readonly type: 'put' | 'delete';
  /** For a deletion: the key with an empty value, and the revision of the deletion as modRevision. */
  readonly kv: KeyValue;
  /** The key before this event; absent when it did not exist. */
  readonly previous?: KeyValue;
}

export interface Watcher {
  /**
   * Called with all events of one revision, in the order of the transaction. Revisions strictly grow, and none is
   * omitted.
   */
  readonly events: (revision: Revision, events: readonly WatchEvent[]) => void;
  /**
   * Everything up to `revision` has been reported, and there were no events for a while, so a watch may be resumed
   * after it. These revisions strictly grow, together with those of events.
   */
  readonly progress?: (revision: Revision) => void;
  /** The watch ended: `compacted` when `from` is no longer kept, `stopped` when the replica closes. */
  readonly ended: (reason: 'compacted' | 'stopped') => void;
}

export interface Lease {
  readonly id: number;
  readonly ttlMs: number;
}

export interface WriteOptions {
  /** The write's timeout in milliseconds. Default: 3,500. */
  readonly deadlineMs?: number;
  /**
   * On whose behalf it is written, in the form that the leader's check expects (`replica/proposals.ts`), at most 64
   * KiB; by default this peer's own behalf.
   */
  readonly onBehalfOf?: string;
}

/** Writes to this peer's Raft log that took a second or more. The counts include one that still hangs. */
export interface SlowDisk {
  /** How long the current write has taken if it is slow, otherwise 0. */
  readonly hangingMs: number;
  /** The number of slow writes since the peer started. */
  readonly total: number;
  /** The number of slow writes in the last ten minutes. */
  readonly recent: number;
  /** The duration of the longest slow write in the last ten minutes. */
  readonly longestMs: number;
}

/** What this peer knows about its zone's log. */
export interface StoreStatus {
  /** A light peer has no replica. It gets the rest of its status from a full peer. */
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'light';
  readonly term: number;
  /** The peer that leads, if known. */
  readonly leader?: string;
  readonly appliedIndex: number;
  readonly revision: Revision;
  /** The peers that vote, then those that only follow. */
  readonly voters: readonly string[];
  readonly learners: readonly string[];
  /** The voters and learners that run no pods. */
  readonly witnesses: readonly string[];
  /** Milliseconds since this replica was last surely in touch with a leader that has a quorum; 0 for such a leader. */
  readonly staleMs: number;
  /** The peers with a full disk, as far as this peer knows; only the leader knows all. Absent if there are none. */
  readonly fullDisks?: readonly string[];
  /** The size of all keys and values, without history. Absent until the replica runs. */
  readonly stateBytes?: number;
  /**
   * The length of recent, recurring stalls of this peer, its leader or the leader's quorum. Absent if there were none.
   */
  readonly lagMs?: number;
  /** Statistics on slow disk writes; absent until the first slow write. */
  readonly slowDisk?: SlowDisk;
}

/** The port through which all actors read and write the store. */
export interface Store {
  readonly view: StoreView;
  /**
   * Proposes a transaction through the leader, wherever that is, and resolves once this peer has applied it. It is
   * retried with one request id, so it is applied at most once.
   * Errors: unavailable (nothing was done), timeout (unknown), too-large, forbidden (with the reason from the leader's
   * check), overloaded; when a majority's disks are full, with details.reason `disk-full`.
   * A failed comparison is not an error: `succeeded` is then false.
   */
  readonly transact: (
    transaction: Transaction,
    options?: WriteOptions,
  ) => Promise<Result<TransactionResult>>;
  /**
   * A linearizable read: resolves when this replica has applied everything that was committed at the time of the call.
   * Errors: unavailable.
   */
  readonly barrier: (deadlineMs: number) => Promise<Result<Revision>>;
  /**
   * This replica's data, provided it contains everything that was committed `maxAgeMs` ago. Every barrier refreshes the
   * data; without barriers it is at most about ten seconds old while there is a quorum. Infinity accepts any age.
   * Errors: unavailable, with the age in `details.ageMs`.
   */
  readonly local: (maxAgeMs: number) => Result<LocalRead>;
  /**
   * Calls `watcher` for every revision after `after` that changes a key in [from, end): first for those already
   * applied, then for new ones. Returns a function that stops it.
   */
  readonly watch: (from: string, end: string, after: Revision, watcher: Watcher) => () => void;
  readonly grantLease: (ttlMs: number) => Promise<Result<Lease>>;
  /**
   * Renews a lease. The leader confirms it with a quorum, without an entry in the log. Fails with not-found once the
   * lease has ended.
   */
  readonly keepLease: (id: number, deadlineMs: number) => Promise<Result<Lease>>;
  readonly revokeLease: (id: number) => Promise<Result<void>>;
  readonly status: () => StoreStatus;
  /** Called when leader, role, voters or full disks change; returns a function that stops it. */
  readonly onStatus: (changed: (status: StoreStatus) => void) => () => void;
}

/** The end of the range of all keys. It sorts above every key, since no key starts with this character. */
export const endOfKeys = '\uffff';

/** The end of the range of all keys that start with `prefix`, as a string that can be stored. */
export function prefixEnd(prefix: string): string {
  let start = prefix;
  while (start.endsWith(endOfKeys)) start = start.slice(0, -1);
  if (start === '') return endOfKeys;
  const pair = start.codePointAt(start.length - 2) ?? 0;
  const isPair = pair > 0xffff;
  const last = isPair ? pair : start.charCodeAt(start.length - 1);
  return start.slice(0, isPair ? -2 : -1) + characterAfter(last);
}

/** The next character in the order of UTF-16 code units, where characters beyond U+FFFF are between U+D7FF and U+E000. */
function characterAfter(codePoint: number): string {
  if (codePoint === 0xd7ff) return '\u{10000}';
  if (codePoint === 0x10ffff) return '\ue000';
  return String.fromCodePoint(codePoint + 1);
}
