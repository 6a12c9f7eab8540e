// The sending side of a snapshot transfer: a window of chunks that moves on as the receiver confirms them.
//
//   start --read--> chunk 0 sent, read on --wanted n--> window moves: read on ... last sent --wanted the next--> done
//                        \______ wanted n, late: what is in the window is sent again
//                        \______ acknowledgement timeout ______________________________________________--> failed

import type { ReplicaId } from '../raft/types.ts';
import type { Announcement } from './protocol.ts';

/**
 * The most unconfirmed chunks to one receiver. With 1 MiB each, they are well below the limit of the mesh's bulk lane.
 */
const WINDOW_CHUNKS = 8;
/** A receiver that requests nothing for this long has failed, and Raft starts over. */
const RECEIVER_TIMEOUT_MS = 10_000;

interface SentChunk {
  readonly chunk: number;
  readonly data: Uint8Array;
  readonly isLast: boolean;
}

interface Transfer {
  readonly announcement: Announcement;
  readonly chunks: AsyncIterator<Uint8Array>;
  /** The receiver has everything before this chunk. */
  wanted: number;
  /** The next chunk to be read. wanted <= nextRead, except when a receiver continues an interrupted transfer. */
  nextRead: number;
  /** The last chunk, once it was read. */
  last: number | undefined;
  /** Chunks that were read and are not confirmed, in order. */
  window: SentChunk[];
  /**
   * The id of the current chunk read. The result of an earlier read, which belongs to a replaced transfer, is dropped.
   */
  reading: number | undefined;
  lastSeenMs: number;
}

/** What the actor must do next. */
export type SenderStep =
  | {
      readonly type: 'read';
      /** Identifies this read; it must be returned with the result. */
      readonly read: number;
      readonly next: () => Promise<Uint8Array | undefined>;
    }
  | ({ readonly type: 'send'; readonly announcement: Announcement } & SentChunk)
  | { readonly type: 'done' };

export interface SnapshotSender {
  /** Starts a snapshot transfer, replacing any transfer in progress to the same replica. */
  readonly start: (
    to: ReplicaId,
    announcement: Announcement,
    chunks: AsyncIterable<Uint8Array>,
    nowMs: number,
  ) => readonly SenderStep[];
  /** Call this when a chunk was read; undefined after the last. */
  readonly read: (
    to: ReplicaId,
    read: number,
    data: Uint8Array | undefined,
  ) => readonly SenderStep[];
  /** The receiver has everything before `chunk`; `isLate` means that it has waited for long. */
  readonly wanted: (
    to: ReplicaId,
    index: number,
    chunk: number,
    isLate: boolean,
    nowMs: number,
  ) => readonly SenderStep[];
  /** Removes the transfers whose receivers have stopped responding, and returns those receivers. */
  readonly expired: (nowMs: number) => readonly ReplicaId[];
  /** The replicas to which a transfer is in progress. */
  readonly receivers: () => readonly ReplicaId[];
}

export function createSnapshotSender(): SnapshotSender {
  const transfers = new Map<ReplicaId, Transfer>();
  let reads = 0;

  /** Reads one chunk at a time, while the window has space. */
  const readOn = (transfer: Transfer): SenderStep[] => {
    const isEnded = transfer.last !== undefined;
    if (isEnded || transfer.reading !== undefined) return [];
    if (transfer.nextRead >= transfer.wanted + WINDOW_CHUNKS) return [];
    const read = ++reads;
    transfer.reading = read;
    const next = async () => {
      const { value, done } = await transfer.chunks.next();
      return done === true ? undefined : value;
    };
    return [{ type: 'read', read, next }];
  };
  /** Closes the file, which would stay open otherwise. */
  const forget = (to: ReplicaId): void => {
    const closing = transfers.get(to)?.chunks.return?.();
    // A file that cannot be closed does not affect any transfer.
    closing?.then(undefined, () => undefined);
    transfers.delete(to);
  };
  const send = ({ announcement }: Transfer, sent: SentChunk): SenderStep => ({
    type: 'send',
    announcement,
    ...sent,
  });

  return {
    start: (to, announcement, chunks, nowMs) => {
      const transfer: Transfer = {
        announcement,
        chunks: chunks[Symbol.asyncIterator](),
        wanted: 0,
        nextRead: 0,
        last: undefined,
        window: [],
        reading: undefined,
        lastSeenMs: nowMs,
      };
      forget(to);
      transfers.set(to, transfer);
      return readOn(transfer);
    },
    read: (to, read, data) => {
      const transfer = transfers.get(to);
      if (transfer === undefined || transfer.reading !== read) return [];
      transfer.reading = undefined;
      const chunk = transfer.nextRead++;
      const isLast = data === undefined;
      if (isLast) transfer.last = chunk;
      // A receiver that continues an interrupted transfer already has the first chunks.
      if (chunk < transfer.wanted) return readOn(transfer);
      // The end is an empty chunk of its own, because only now is it known that none follows.
      const sent = { chunk, data: data ?? new Uint8Array(0), isLast };
      transfer.window.push(sent);
      return [send(transfer, sent), ...readOn(transfer)];
    },
    wanted: (to, index, chunk, isLate, nowMs) => {
      const transfer = transfers.get(to);
      if (transfer === undefined || transfer.announcement.meta.index !== index) return [];
      transfer.lastSeenMs = nowMs;
      if (transfer.last !== undefined && chunk > transfer.last) {
        forget(to);
        return [{ type: 'done' }];
      }
      if (chunk < transfer.wanted) return [];
      transfer.wanted = chunk;
      transfer.window = transfer.window.filter((sent) => sent.chunk >= chunk);
      const again = isLate ? transfer.window.map((sent) => send(transfer, sent)) : [];
      return [...again, ...readOn(transfer)];
    },
    receivers: () => [...transfers.keys()],
    expired: (nowMs) => {
      const stalled = [...transfers].filter(
        ([, transfer]) => nowMs - transfer.lastSeenMs > RECEIVER_TIMEOUT_MS,
      );
      for (const [to] of stalled) forget(to);
      return stalled.map(([to]) => to);
    },
  };
}
