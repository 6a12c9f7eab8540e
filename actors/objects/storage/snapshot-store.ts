// The port to this machine's geo-replicated volumes: one file system each, with snapshots that can be sent as deltas.
//
//   volume
//   ├─ live-0, live-7     writable trees, by term. Pods use one of them; a takeover creates one of a higher term
//   └─ snapshots          read-only and complete, by name

import type { Result } from '../../../runtime/index.ts';
import type { VolumeTrash } from './volume-trash.ts';

export interface StoredVolume {
  /** The terms that have a writable tree, in ascending order. None on a standby. */
  readonly terms: readonly number[];
  /** In ascending order of their names. A snapshot that is being received, or was received in part, is not listed. */
  readonly snapshots: readonly string[];
  readonly sizeBytes: number;
  readonly freeBytes: number;
}

/**
 * A volume's id is the name of its PersistentVolume. A snapshot's name matches `[a-z][a-z0-9-]*`, and begins with its
 * owner's prefix. Each change is atomic, idempotent, and on disk when it resolves. Calls may overlap. A volume is
 * mounted whenever a call needs it. Errors: not-found (volume, term or snapshot), unavailable.
 */
export interface SnapshotStore {
  /** Why this machine cannot have such volumes, with the remedy; undefined if it can. */
  readonly whyUnsupported: () => Promise<string | undefined>;
  readonly list: () => Promise<Result<readonly string[]>>;
  /** Reserves the space for a claim of this size, without a writable tree. An existing volume grows if need be. */
  readonly create: (id: string, claimBytes: number) => Promise<Result<void>>;
  readonly inspect: (id: string) => Promise<Result<StoredVolume>>;
  /** Whether the volume has no snapshot, and no file in any tree. */
  readonly isEmpty: (id: string) => Promise<Result<boolean>>;
  /** Moves the volume into the trash, unless it is empty. */
  readonly remove: (id: string) => Promise<Result<void>>;
  /** Makes an entry of the trash a volume, with its newest data in a writable tree, and without snapshots. */
  readonly undelete: (entry: string, id: string) => Promise<Result<void>>;
  readonly trash: VolumeTrash;
  /** Ends all transfers and frees mounts and loop devices. The data stays. */
  readonly unmountAll: () => Promise<Result<void>>;

  /** Creates the writable tree of a term: empty, or with the content of a snapshot. An existing tree is kept. */
  readonly createLive: (id: string, term: number, snapshot?: string) => Promise<Result<void>>;
  /** The directory that pods mount. */
  readonly livePath: (id: string, term: number) => string;
  /** Copies the tree's files, with owners, modes and attributes, into a directory, and syncs them. */
  readonly copyLive: (id: string, term: number, directory: string) => Promise<Result<void>>;
  readonly removeLive: (id: string, term: number) => Promise<Result<void>>;

  /** The snapshot contains every write that returned before the call. */
  readonly takeSnapshot: (id: string, term: number, name: string) => Promise<Result<void>>;
  /** The read-only directory of a snapshot. It looks empty once the snapshot is removed. */
  readonly snapshotPath: (id: string, name: string) => string;
  /** Copies the snapshot's files into a tree, where other files stay. Not atomic. */
  readonly copySnapshot: (id: string, name: string, term: number) => Promise<Result<void>>;
  /** False only if the snapshot is certain to contain every write to the tree that returned before the call. */
  readonly hasChanged: (id: string, term: number, snapshot: string) => Promise<Result<boolean>>;
  /** Ends a transfer that uses the snapshot. */
  readonly removeSnapshot: (id: string, name: string) => Promise<Result<void>>;
  /**
   * The compressed difference from `parent`, or the whole snapshot. Either may have been received from another
   * machine. Throws if the stream is incomplete. Returning early ends the transfer.
   */
  readonly send: (id: string, name: string, parent?: string) => AsyncIterable<Uint8Array>;
  /**
   * Stores a stream of `send`. If the stream throws, ends early or is damaged, or the machine loses power, nothing of
   * it is listed and its space is freed. Further errors: corrupt; too-large (no space); not-found (no parent).
   */
  readonly receive: (
    id: string,
    name: string,
    stream: AsyncIterable<Uint8Array>,
  ) => Promise<Result<void>>;
}
