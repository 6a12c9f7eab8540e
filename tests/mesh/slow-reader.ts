// A sender that never runs out of bytes, and a reader that is slower than it.

import { ok } from 'node:assert/strict';
import { Readable } from 'node:stream';

export const BLOCK: Buffer = Buffer.alloc(64 * 1024);
/** Without back-pressure, the sender stops here. */
const FLOOD_BYTES = 128 << 20;

export interface Flood {
  /** Yields `block` again and again. */
  readonly blocks: (block?: Buffer) => Generator<Buffer>;
  readonly stream: () => Readable;
  readonly sentBytes: () => number;
}

export function createFlood(): Flood {
  let sentBytes = 0;
  function* blocks(block = BLOCK): Generator<Buffer> {
    while (sentBytes < FLOOD_BYTES) {
      sentBytes += block.length;
      yield block;
    }
  }
  return {
    blocks,
    stream: () => Readable.from(blocks(), { objectMode: false }),
    sentBytes: () => sentBytes,
  };
}

interface SlowReading {
  readonly flood: Flood;
  readonly received: AsyncIterable<Uint8Array>;
  /** Gives the sender a chance to go on. */
  readonly pause: () => Promise<unknown>;
  readonly readBytes: number;
  /** The most bytes that may be on their way. */
  readonly limitBytes: number;
}

/** Pauses after each block. Fails if the sender gets too far ahead, and hangs if it never continues. */
export async function readSlowly(reading: SlowReading): Promise<void> {
  const { flood, received, pause, readBytes, limitBytes } = reading;
  let read = 0;
  let pauses = 0;
  for await (const chunk of received) {
    read += chunk.length;
    for (; pauses < Math.floor(read / BLOCK.length); pauses++) await pause();
    const ahead = flood.sentBytes() - read;
    ok(ahead <= limitBytes, `the sender is ${ahead} bytes ahead of a reader that took ${read}`);
    if (read >= readBytes) return;
  }
  ok(false, `the stream ended after ${read} bytes`);
}
