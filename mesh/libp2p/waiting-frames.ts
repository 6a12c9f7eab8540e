// Buffers frames for peers whose link is still being opened, limited by count, bytes and age. Pure.

import type { Lane, PeerId } from '../transport.ts';

/** The most frames that may wait for one peer. */
const WAITING_LIMIT = 256;

/** The most bytes that may wait for one peer. */
const WAITING_LIMIT_BYTES = 1024 * 1024;

/** The most bytes that may wait for all peers together. */
const WAITING_TOTAL_LIMIT_BYTES = 16 * 1024 * 1024;

/** Frames that have waited longer are dropped, since their senders have given up. */
export const WAITING_TIMEOUT_MS = 5_000;

export interface WaitingFrame {
  readonly lane: Lane;
  readonly frame: Uint8Array;
  readonly sinceMs: number;
}

export interface WaitingFrames {
  /** False when a limit is reached; the frame is then dropped. */
  readonly add: (peer: PeerId, lane: Lane, frame: Uint8Array, nowMs: number) => boolean;
  /** Removes and returns the frames for this peer in order, without those that waited too long. */
  readonly take: (peer: PeerId, nowMs: number) => readonly WaitingFrame[];
  readonly has: (peer: PeerId) => boolean;
}

export function createWaitingFrames(): WaitingFrames {
  const byPeer = new Map<PeerId, { readonly frames: WaitingFrame[]; bytes: number }>();
  let totalBytes = 0;

  return {
    add: (peer, lane, frame, nowMs) => {
      const waiting = byPeer.get(peer) ?? { frames: [], bytes: 0 };
      const isFull =
        waiting.frames.length >= WAITING_LIMIT ||
        waiting.bytes + frame.length > WAITING_LIMIT_BYTES ||
        totalBytes + frame.length > WAITING_TOTAL_LIMIT_BYTES;
      if (isFull) return false;
      waiting.frames.push({ lane, frame, sinceMs: nowMs });
      waiting.bytes += frame.length;
      totalBytes += frame.length;
      byPeer.set(peer, waiting);
      return true;
    },
    take: (peer, nowMs) => {
      const waiting = byPeer.get(peer);
      if (waiting === undefined) return [];
      byPeer.delete(peer);
      totalBytes -= waiting.bytes;
      return waiting.frames.filter(({ sinceMs }) => nowMs - sinceMs <= WAITING_TIMEOUT_MS);
    },
    has: (peer) => byPeer.has(peer),
  };
}
