// A trailer that proves that a stream between peers is complete. A stream whose sender is killed can end without an error.

import { SkeinError } from '../../../runtime/index.ts';

/** Arbitrary bytes, which a truncated stream does not end with. */
const TRAILER = Buffer.from('7e8ac0201f09532ce2f0c2005d952c28', 'hex');

export async function* withTrailer(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* bytes;
  yield TRAILER;
}

/** Throws if the trailer is missing. */
export async function* withoutTrailer(
  bytes: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let held = Buffer.alloc(0);
  for await (const chunk of bytes) {
    held = Buffer.concat([held, chunk]);
    if (held.length <= TRAILER.length) continue;
    yield held.subarray(0, -TRAILER.length);
    held = held.subarray(-TRAILER.length);
  }
  if (!held.equals(TRAILER)) throw new SkeinError('unavailable', 'the stream ended early');
}
