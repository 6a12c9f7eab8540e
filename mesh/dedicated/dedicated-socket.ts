// Adapter: sends a lane's frames over a dedicated socket, in the same turn of the event loop.

import type { Socket } from 'node:net';
import { FRAME_LIMIT_BYTES, createFrameReader, joinedFrames } from '../messages/framing.ts';
import type { DedicatedConnection, Ticket } from './dedicated-lane.ts';

/** The bytes that are encrypted and written at once; the rest waits, so that other work can run in between. */
const CHUNK_BYTES = 64 * 1024;

/** The most frames that are handled before other work gets its turn. */
const FRAMES_PER_TURN = 256;

/** TCP keep-alive, which also keeps firewalls from dropping an idle connection. */
const KEEP_ALIVE_MS = 15_000;

/**
 * Attaches a lane to this socket with the lane's ticket. The socket is closed if the ticket is void, or later by the
 * lane.
 */
export function putLaneOn(socket: Socket, ticket: Ticket): boolean {
  /** Queued frames, and the remaining parts of those being sent. */
  let queue: Uint8Array[] = [];
  let parts: Uint8Array[] = [];
  let isWriting = false;
  let isHeld = false;
  let frames = 0;

  /** Takes frames up to the size of one write. */
  const takeFrames = (): Uint8Array[] => {
    let count = 0;
    for (let bytes = 0; count < queue.length && bytes < CHUNK_BYTES; count++) {
      bytes += queue[count]!.length;
    }
    return queue.splice(0, count);
  };

  /** A large frame is sent in several writes. */
  const nextChunk = (): Uint8Array[] => {
    if (parts.length === 0) parts = joinedFrames(takeFrames());
    const batch: Uint8Array[] = [];
    for (let left = CHUNK_BYTES; left > 0 && parts.length > 0;) {
      const part = parts[0]!;
      batch.push(part.subarray(0, left));
      if (part.length > left) parts[0] = part.subarray(left);
      else parts.shift();
      left -= part.length;
    }
    return batch;
  };

  const write = (): void => {
    const batch = nextChunk();
    isWriting = batch.length > 0 && !socket.destroyed;
    if (!isWriting) return;
    socket.cork();
    batch.forEach((part, at) => {
      if (at < batch.length - 1) socket.write(part);
      else socket.write(part, write);
    });
    socket.uncork();
  };

  const connection: DedicatedConnection = {
    send: (frame) => {
      queue.push(frame);
      if (isWriting) return;
      isWriting = true;
      process.nextTick(write);
    },
    pause: () => {
      isHeld = true;
      socket.pause();
    },
    resume: () => {
      isHeld = false;
      socket.resume();
    },
    close: () => {
      queue = [];
      parts = [];
      socket.destroy();
    },
  };

  const events = ticket(connection);
  if (events === undefined) {
    socket.destroy();
    return false;
  }
  const reader = createFrameReader(FRAME_LIMIT_BYTES, (frame) => {
    frames += 1;
    events.frame(frame);
    return !socket.destroyed;
  });
  socket.setKeepAlive(true, KEEP_ALIVE_MS);
  socket.on('data', (chunk: Uint8Array) => {
    try {
      reader.push(chunk);
    } catch {
      // The other side sent a frame over the size limit.
      socket.destroy();
      return;
    }
    if (frames < FRAMES_PER_TURN || isHeld) return;
    frames = 0;
    socket.pause();
    setImmediate(() => {
      if (!isHeld) socket.resume();
    });
  });
  socket.once('close', events.ended);
  return true;
}
