// One priority lane of a link to a peer: a bounded queue of outgoing frames, and the frames that arrive.

import type { Stream } from '@libp2p/interface';
import { pipe } from 'it-pipe';
import { Uint8ArrayList } from 'uint8arraylist';
import {
  FRAME_HEADER_BYTES,
  FRAME_LIMIT_BYTES,
  createFrameReader,
  joinedFrames,
} from '../messages/framing.ts';
import type { Lane as LaneName } from '../transport.ts';

/** The most bytes that may wait for the network in each lane; `send` refuses more. */
export const LANE_LIMIT_BYTES: Readonly<Record<LaneName, number>> = {
  control: 8 * 1024 * 1024,
  log: 32 * 1024 * 1024,
  bulk: 32 * 1024 * 1024,
};

/** Frames are joined up to this size, so that one encryption and one write carry many. */
const CHUNK_BYTES = 64 * 1024;

export interface Lane {
  /** False when the queue is full, or for a frame over the limit, which is a bug of the caller. */
  readonly send: (frame: Uint8Array) => boolean;
  /**
   * Accepts no more frames, sends the queued frames, then ends the sending direction. The lane continues to receive.
   */
  readonly finish: () => void;
  /** Resolves when nothing more can arrive. */
  readonly ended: Promise<void>;
  /** Closes the lane; frames that are not handled yet are dropped. */
  readonly close: () => void;
}

/**
 * The most frames of one lane that are handled before other work gets its turn. Frames that arrive faster are held back
 * at their sender by the stream's window, and do not fill the mailboxes of shared actors.
 */
const FRAMES_PER_TURN = 256;

/**
 * `lost` is called once, when either direction ends or a frame is over the limit. Nothing is received before `after`
 * resolves, so that all frames of the replaced lane come first.
 */
export function openLane(
  stream: Stream,
  name: LaneName,
  received: (frame: Uint8Array) => void,
  lost: (error: Error) => void,
  after: Promise<void> = Promise.resolve(),
): Lane {
  let queue: Uint8Array[] = [];
  let queuedBytes = 0;
  let isClosed = false;
  let isFinishing = false;
  let wake: (() => void) | undefined;

  const end = (error: Error): void => {
    if (isClosed) return;
    isClosed = true;
    queue = [];
    wake?.();
    lost(error);
  };

  /** Takes all waiting frames up to the size of one write, so that frames sent in one turn leave together. */
  const nextChunk = (): Uint8ArrayList => {
    let taken = 0;
    let bytes = 0;
    while (taken < queue.length && bytes < CHUNK_BYTES) {
      bytes += FRAME_HEADER_BYTES + queue[taken++]!.length;
    }
    const frames = taken === queue.length ? queue : queue.slice(0, taken);
    queue = taken === queue.length ? [] : queue.slice(taken);
    queuedBytes -= bytes;
    return new Uint8ArrayList(...joinedFrames(frames));
  };

  const source = async function* (): AsyncGenerator<Uint8ArrayList> {
    for (;;) {
      if (isClosed) return;
      if (queue.length > 0) yield nextChunk();
      else if (isFinishing) return;
      else await new Promise<void>((resolve) => (wake = resolve));
    }
  };

  const read = async (): Promise<void> => {
    await after;
    let frames = 0;
    const reader = createFrameReader(FRAME_LIMIT_BYTES, (frame) => {
      frames += 1;
      received(frame);
      return !isClosed;
    });
    for await (const list of stream.source) {
      for (const chunk of list) {
        reader.push(chunk);
        if (isClosed) return;
        if (frames < FRAMES_PER_TURN) continue;
        frames = 0;
        await new Promise((resolve) => setImmediate(resolve));
      }
    }
    end(new Error('the other side ended the lane'));
  };

  pipe(source, stream.sink).catch(end);
  const ended = read().catch(end);

  return {
    send: (frame) => {
      const bytes = frame.length + FRAME_HEADER_BYTES;
      if (isClosed || isFinishing || frame.length > FRAME_LIMIT_BYTES) return false;
      if (queuedBytes + bytes > LANE_LIMIT_BYTES[name]) return false;
      queue.push(frame);
      queuedBytes += bytes;
      wake?.();
      return true;
    },
    finish: () => {
      isFinishing = true;
      wake?.();
    },
    ended,
    close: () => {
      isClosed = true;
      queue = [];
      wake?.();
    },
  };
}
