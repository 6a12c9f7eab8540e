// Reads a stream of JSON Lines: one document per line.

import { bufferOf, SkeinError } from '../../../runtime/index.ts';

/** The maximum line length. Reading stops at a longer line. */
const LINE_LIMIT_BYTES = 1024 * 1024;
const NEWLINE = 0x0a;

/** Yields documents until the stream ends. A last line without a line feed is truncated, and is skipped. */
export async function* jsonLines(stream: AsyncIterable<unknown>): AsyncGenerator {
  let held: Buffer[] = [];
  let length = 0;
  for await (const received of stream as AsyncIterable<Uint8Array>) {
    const chunk = bufferOf(received);
    let from = 0;
    for (let at = chunk.indexOf(NEWLINE); at !== -1; at = chunk.indexOf(NEWLINE, from)) {
      const line = Buffer.concat([...held, chunk.subarray(from, at)]);
      held = [];
      length = 0;
      from = at + 1;
      yield JSON.parse(line.toString('utf8'));
    }
    held.push(chunk.subarray(from));
    length += chunk.length - from;
    if (length > LINE_LIMIT_BYTES) {
      throw new SkeinError('too-large', `a line is longer than ${LINE_LIMIT_BYTES} bytes`);
    }
  }
}
