// A stream that ends when nobody reads it: what it is made of takes memory for as long as it lasts.

import { Readable } from 'node:stream';
import type { Clock, Timer } from '../../../runtime/index.ts';
import { SkeinError } from '../../../runtime/index.ts';

/** The most that is handed over at once, so that a slow reader is seen to go on. */
const PIECE_BYTES = 64 * 1024;

/** Fails with `timeout` when a piece is not taken within `limitMs`. */
export function attendedStream(
  source: AsyncIterable<Uint8Array>,
  clock: Clock,
  limitMs: number,
): Readable {
  let timer: Timer | undefined;
  const giveUp = (): void => {
    const sentence = `nobody has read on for ${limitMs / 1_000} s`;
    stream.destroy(new SkeinError('timeout', sentence));
  };
  const pieces = async function* () {
    for await (const chunk of source) {
      for (let at = 0; at < chunk.length; at += PIECE_BYTES) {
        timer = clock.setTimer(limitMs, giveUp);
        yield chunk.subarray(at, at + PIECE_BYTES);
        timer.cancel();
      }
    }
  };
  const stream = Readable.from(pieces(), { objectMode: false });
  return stream.once('close', () => timer?.cancel());
}
