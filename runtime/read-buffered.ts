// Takes all bytes that wait in a stream. One call of `read()` returns only the first chunk.

import type { Readable } from 'node:stream';

/** Undefined if the stream has none. */
export function readBuffered(stream: Readable): Buffer | undefined {
  const chunks: Buffer[] = [];
  for (let chunk: Buffer | null; (chunk = stream.read() as Buffer | null) !== null;)
    chunks.push(chunk);
  return chunks.length > 1 ? Buffer.concat(chunks) : chunks[0];
}
