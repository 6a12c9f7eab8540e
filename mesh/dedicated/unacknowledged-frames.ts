// The retransmission buffer: frames sent over a dedicated connection, retained until the other side acknowledges them.
// Pure.

import { FRAME_HEADER_BYTES, FRAME_LIMIT_BYTES } from '../messages/framing.ts';

export interface UnacknowledgedFrames {
  /** Retains a frame. False if the frame, or all retained frames together, would exceed the limit. */
  readonly keep: (frame: Uint8Array) => boolean;
  /** Drops the acknowledged frames; `count` is cumulative and below 2^32. False if that many were never sent. */
  readonly acknowledge: (count: number) => boolean;
  readonly size: () => number;
  /** Returns the remaining frames in order, and empties the buffer. The other side's count restarts. */
  readonly takeAll: () => readonly Uint8Array[];
}

export function createUnacknowledgedFrames(limitBytes: number): UnacknowledgedFrames {
  let frames: Uint8Array[] = [];
  let bytes = 0;
  let forgotten = 0;

  const sizeOf = (frame: Uint8Array): number => frame.length + FRAME_HEADER_BYTES;

  return {
    keep: (frame) => {
      if (frame.length > FRAME_LIMIT_BYTES || bytes + sizeOf(frame) > limitBytes) return false;
      frames.push(frame);
      bytes += sizeOf(frame);
      return true;
    },
    acknowledge: (count) => {
      const more = (count - forgotten) >>> 0;
      if (more > frames.length) return false;
      for (const frame of frames.splice(0, more)) bytes -= sizeOf(frame);
      forgotten = count;
      return true;
    },
    size: () => frames.length,
    takeAll: () => {
      const left = frames;
      frames = [];
      bytes = 0;
      forgotten = 0;
      return left;
    },
  };
}
