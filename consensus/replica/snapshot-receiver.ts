// The receiving side of a snapshot transfer: reads chunks in order into a fresh state, and asks for more.
//
//   chunk 0 -> gathering --each next chunk--> parsed --last chunk--> complete -> collected, once
//                  |                            \__ it makes no sense __> refused: not taken for a while
//                  \__ one ahead of its turn: kept until those before it are there

import { asSkeinError, SkeinError } from '../../runtime/index.ts';
import type { SnapshotMeta } from '../raft/types.ts';
import type { Restoration } from '../store/state-machine.ts';
import type { SnapshotChunk } from './protocol.ts';

/** After this long without a chunk, the missing one is requested again. The wait then doubles, for slow links. */
const CHUNK_RETRY_MS = 1_000;
const CHUNK_RETRY_LIMIT_MS = 8_000;
/** A transfer without any chunk for this long was given up, or the log made it unnecessary. */
const TRANSFER_TIMEOUT_MS = 60_000;
/** The maximum number of out-of-order chunks to buffer, which is more than a sender's window. */
const AHEAD_LIMIT = 32;
/** A malformed snapshot is refused for this long; other snapshots are accepted. */
const REFUSED_FOR_MS = 10_000;

interface Gathering {
  readonly meta: SnapshotMeta;
  readonly from: SnapshotChunk['from'];
  readonly restoration: Restoration;
  readonly chunks: Uint8Array[];
  readonly ahead: Map<number, SnapshotChunk>;
  bytes: number;
  isWhole: boolean;
  /** When the last chunk arrived, and when one was last requested. */
  lastSeenMs: number;
  askedAtMs: number;
  askAfterMs: number;
}

/** Acknowledges all chunks before the named chunk. Naming the chunk after the last ends the transfer. */
export interface ChunkRequest {
  readonly from: SnapshotChunk['from'];
  readonly index: number;
  readonly chunk: number;
  /** Nothing has arrived for a while, so unconfirmed chunks seem to be lost. */
  readonly isLate: boolean;
}

/** The result of a chunk. */
export type ChunkOutcome =
  | { readonly type: 'wanted'; readonly want: ChunkRequest; readonly isWhole: boolean }
  | { readonly type: 'refused'; readonly error: SkeinError }
  | { readonly type: 'nothing' };

/** A complete snapshot, both as it was received and as it was restored. */
export interface Received {
  readonly chunks: readonly Uint8Array[];
  readonly restoration: Restoration;
}

export interface SnapshotReceiver {
  readonly take: (chunk: SnapshotChunk, nowMs: number) => ChunkOutcome;
  /** Returns the snapshot at `index` if it is complete; only once. */
  readonly collect: (index: number) => Received | undefined;
  /** Discards a complete snapshot that Raft rejected; a new offer of that snapshot starts from the beginning. */
  readonly discardWhole: () => void;
  /** The chunk request to repeat now, if any. */
  readonly due: (nowMs: number) => ChunkRequest | undefined;
}

const nothing: ChunkOutcome = { type: 'nothing' };

/** `restore` starts a new state. One that is larger than `mostBytes` is refused. */
export function createSnapshotReceiver(
  restore: () => Restoration,
  mostBytes: number,
): SnapshotReceiver {
  let gathering: Gathering | undefined;
  let refused:
    | { readonly replica: number; readonly index: number; readonly atMs: number }
    | undefined;

  const begin = ({ meta, from }: SnapshotChunk, nowMs: number): Gathering => ({
    meta,
    from,
    restoration: restore(),
    chunks: [],
    ahead: new Map(),
    bytes: 0,
    isWhole: false,
    lastSeenMs: nowMs,
    askedAtMs: nowMs,
    askAfterMs: CHUNK_RETRY_MS,
  });

  const isRefused = ({ meta, from }: SnapshotChunk, nowMs: number): boolean =>
    refused !== undefined &&
    refused.replica === from.replica &&
    refused.index === meta.index &&
    nowMs - refused.atMs < REFUSED_FOR_MS;

  const refuse = ({ meta, from }: SnapshotChunk, nowMs: number, thrown: unknown): ChunkOutcome => {
    gathering = undefined;
    refused = { replica: from.replica, index: meta.index, atMs: nowMs };
    return { type: 'refused', error: asSkeinError(thrown) };
  };

  return {
    take: (chunk, nowMs) => {
      if (isRefused(chunk, nowMs)) return nothing;
      if (!isOf(gathering, chunk)) {
        if (chunk.chunk !== 0) return nothing;
        gathering = begin(chunk, nowMs);
      }
      const current = gathering!;
      current.lastSeenMs = nowMs;
      const expected = current.chunks.length;
      const isAhead = chunk.chunk > expected;
      if (isAhead && current.ahead.size < AHEAD_LIMIT) current.ahead.set(chunk.chunk, chunk);
      // Every chunk is answered, so that the sender knows the receiver is alive, and a restarted sender learns which
      // chunks have already arrived.
      if (isAhead || chunk.chunk < expected || current.isWhole) return wanted(current, false);
      try {
        readOn(current, chunk);
      } catch (error) {
        return refuse(chunk, nowMs, error);
      }
      if (current.bytes > mostBytes) {
        return refuse(chunk, nowMs, tooLarge(mostBytes));
      }
      return wanted(current, current.isWhole);
    },
    collect: (index) => {
      if (gathering?.meta.index !== index || !gathering.isWhole) return undefined;
      const { chunks, restoration } = gathering;
      gathering = undefined;
      return { chunks, restoration };
    },
    discardWhole: () => {
      if (gathering?.isWhole === true) gathering = undefined;
    },
    due: (nowMs) => {
      if (gathering === undefined || gathering.isWhole) return undefined;
      if (nowMs - gathering.lastSeenMs > TRANSFER_TIMEOUT_MS) {
        gathering = undefined;
        return undefined;
      }
      const { lastSeenMs, askedAtMs, askAfterMs } = gathering;
      if (nowMs - Math.max(lastSeenMs, askedAtMs) < askAfterMs) return undefined;
      gathering.askedAtMs = nowMs;
      gathering.askAfterMs = Math.min(2 * askAfterMs, CHUNK_RETRY_LIMIT_MS);
      return { ...wantOf(gathering), isLate: true };
    },
  };
}

const tooLarge = (limit: number): SkeinError =>
  new SkeinError(
    'too-large',
    `the state of the zone exceeds the ${limit} bytes that this peer has memory for: give it more memory, or let it join a smaller zone`,
    { limit },
  );

const isOf = (gathering: Gathering | undefined, { meta, from }: SnapshotChunk): boolean =>
  gathering?.meta.index === meta.index && gathering.from.replica === from.replica;

const wantOf = ({ from, meta, chunks, isWhole }: Gathering): ChunkRequest => ({
  from,
  index: meta.index,
  chunk: chunks.length + (isWhole ? 1 : 0),
  isLate: false,
});

const wanted = (gathering: Gathering, isWhole: boolean): ChunkOutcome => ({
  type: 'wanted',
  want: wantOf(gathering),
  isWhole,
});

/**
 * Restores this chunk and any following chunks that arrived early. Throws the state machine's error for a malformed
 * chunk.
 */
function readOn(gathering: Gathering, first: SnapshotChunk): void {
  const { restoration, chunks, ahead } = gathering;
  let chunk: SnapshotChunk | undefined = first;
  while (chunk !== undefined && !gathering.isWhole) {
    if (chunk.isLast) {
      restoration.complete();
      gathering.isWhole = true;
    } else {
      restoration.add(chunk.data);
      chunks.push(chunk.data);
      gathering.bytes += chunk.data.byteLength;
    }
    chunk = ahead.get(chunks.length);
    ahead.delete(chunks.length);
  }
}
