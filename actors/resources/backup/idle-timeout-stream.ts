// A stream with an idle timeout: its source holds memory, so the stream fails when the client stops reading.

import { Readable } from 'node:stream';
import { SkeinError, type Clock, type Timer } from '../../../runtime/index.ts';

/** The largest chunk, so that the progress of a slow reader can be seen. */
const CHUNK_BYTES = 64 * 1024;

/** Fails with `timeout` if a chunk is not read within `limitMs`. */
export function withIdleTimeout(
  source: AsyncIterable<Uint8Array>,
  clock: Clock,
  limitMs: number,
): Readable {
  let timer: Timer | undefined;
  const giveUp = (): void => {
    const sentence = `the client has read nothing for ${limitMs / 1_000} s`;
    stream.destroy(new SkeinError('timeout', sentence));
  };
  const chunks = async function* () {
    for await (const chunk of source) {
      for (let at = 0; at < chunk.length; at += CHUNK_BYTES) {
        timer = clock.setTimer(limitMs, giveUp);
        yield chunk.subarray(at, at + CHUNK_BYTES);
        timer.cancel();
      }
    }
  };
  const stream = Readable.from(chunks(), { objectMode: false });
  return stream.once('close', () => timer?.cancel());
}
