// The peer-to-peer blob transfer protocol: a request, a line of JSON as the response, then the bytes.
//
//   request: digest, offset  -->  {"sizeBytes":…}\n bytes …        the receiver acknowledges each chunk with one byte

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import type { Mesh } from '../../../mesh/index.ts';
import { asSkeinError, failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { Clock, ErrorCode, Result } from '../../../runtime/index.ts';
import { isDigest, type OpenBlob } from '../../objects/images/engine-content.ts';
import { createCongestionWindow } from './congestion-window.ts';

export const BLOB_PROTOCOL = '/skein/image-blob/1';
const CHUNK_BYTES = 64 * 1024;
const LINE_LIMIT_BYTES = 4 * 1024;
/** Longer than a slow link needs to transfer the data that a peer sends without an acknowledgement. */
const IDLE_TIMEOUT_MS = 5 * 60_000;
const END_OF_LINE = 10;

const text = z.string().min(1).max(512);
const question = z.object({
  digest: z.string().refine(isDigest),
  offset: z.number().int().nonnegative(),
  /** Set by a peer that follows referrals and relays the blob; `referred` if it was sent here. See blob-relays.ts. */
  relay: z.enum(['offered', 'referred']).optional(),
  /** If given, the other peer fetches the blob from this registry when it does not have it. */
  from: z
    .object({
      registry: text,
      repository: text,
      kind: z.enum(['manifests', 'blobs']),
      credentials: z.object({ username: z.string(), password: z.string() }).optional(),
    })
    .optional(),
});
export type BlobRequest = z.infer<typeof question>;

type Answer =
  | { readonly sizeBytes: number }
  | { readonly code: ErrorCode; readonly why: string; readonly referTo?: unknown };
type Chunks = Pick<AsyncIterator<Buffer>, 'next'>;

/** Requests a blob from another peer. Errors: those of that peer, unavailable, and timeout if it stops sending. */
export async function requestBlob(
  mesh: Pick<Mesh, 'openStream'>,
  peer: string,
  asked: BlobRequest,
  clock: Pick<Clock, 'setTimer'>,
  protocol: string = BLOB_PROTOCOL,
): Promise<Result<OpenBlob>> {
  const opened = await mesh.openStream(peer, protocol, asked);
  if (!opened.ok) return opened;
  const stream = opened.value;
  try {
    const chunks = withIdleTimeout(stream, clock);
    const { line, rest } = await readLine(chunks);
    const response = JSON.parse(line) as Answer;
    if ('sizeBytes' in response) {
      return ok({ sizeBytes: response.sizeBytes, bytes: acknowledged(stream, chunks, rest) });
    }
    stream.destroy();
    return failed(
      new SkeinError(
        response.code,
        response.why,
        typeof response.referTo === 'string' ? { referTo: response.referTo } : {},
      ),
    );
  } catch (error) {
    stream.destroy();
    return failed(asSkeinError(error));
  }
}

/** Adds an idle timeout: a peer may hang while its link is up, and the next source would never be tried. */
function withIdleTimeout(stream: Duplex, clock: Pick<Clock, 'setTimer'>): Chunks {
  const chunks = stream[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  const giveUp = (): void =>
    void stream.destroy(
      new SkeinError('timeout', 'timed out waiting for data from the other peer'),
    );
  return {
    next: async () => {
      const timer = clock.setTimer(IDLE_TIMEOUT_MS, giveUp);
      try {
        return await chunks.next();
      } finally {
        timer.cancel();
      }
    },
  };
}

async function readLine(chunks: Chunks): Promise<{ readonly line: string; readonly rest: Buffer }> {
  let held = Buffer.alloc(0);
  for (;;) {
    const next = await chunks.next();
    if (next.done === true)
      throw new SkeinError('unavailable', 'the other peer closed the connection');
    held = Buffer.concat([held, next.value]);
    const end = held.indexOf(END_OF_LINE);
    if (end !== -1) return { line: held.toString('utf8', 0, end), rest: held.subarray(end + 1) };
    if (held.length > LINE_LIMIT_BYTES)
      throw new SkeinError('too-large', 'the response header is too long');
  }
}

async function* acknowledged(
  stream: Duplex,
  chunks: Chunks,
  rest: Buffer,
): AsyncGenerator<Uint8Array> {
  let untold = 0;
  const took = (bytes: number): void => {
    untold += bytes;
    const wholeChunks = Math.floor(untold / CHUNK_BYTES);
    untold -= wholeChunks * CHUNK_BYTES;
    if (wholeChunks > 0 && stream.writable) stream.write(Buffer.alloc(wholeChunks));
  };
  try {
    if (rest.length > 0) yield rest;
    took(rest.length);
    for (;;) {
      const next = await chunks.next();
      if (next.done === true) return;
      yield next.value;
      took(next.value.length);
    }
  } finally {
    stream.destroy();
  }
}

/** Serves one blob request from another peer. */
export async function serveBlob(
  stream: Duplex,
  header: unknown,
  find: (asked: BlobRequest) => Promise<Result<OpenBlob>>,
  clock: Pick<Clock, 'monotonicMs'>,
): Promise<void> {
  const asked = question.safeParse(header);
  // The other peer must not be left waiting after an error, such as a full disk.
  const found = asked.success
    ? await find(asked.data).catch((error: unknown) => failed(asSkeinError(error)))
    : failed(new SkeinError('invalid', 'malformed blob request'));
  if (!found.ok) {
    const { code, message: why, details } = found.error;
    const response: Answer = { code, why, referTo: details['referTo'] };
    stream.end(`${JSON.stringify(response)}\n`);
    stream.resume();
    return;
  }
  const { sizeBytes, bytes } = found.value;
  stream.write(`${JSON.stringify({ sizeBytes } satisfies Answer)}\n`);
  try {
    await sendWithinWindow(stream, bytes, clock);
    stream.end();
  } catch (error) {
    stream.destroy(asSkeinError(error));
  }
}

async function sendWithinWindow(
  stream: Duplex,
  bytes: OpenBlob['bytes'],
  clock: Pick<Clock, 'monotonicMs'>,
): Promise<void> {
  const window = createCongestionWindow();
  const sentAtMs: number[] = [];
  let wake = (): void => undefined;
  stream.on('data', (taken: Buffer) => {
    const nowMs = clock.monotonicMs();
    for (const sentMs of sentAtMs.splice(0, taken.length)) window.taken(nowMs - sentMs, nowMs);
    wake();
  });
  stream.on('close', () => wake());
  let untold = 0;
  for await (const chunk of bytes) {
    for (let at = 0; at < chunk.length; at += CHUNK_BYTES) {
      while (sentAtMs.length >= window.pieces() && !stream.destroyed) {
        await new Promise<void>((resolve) => (wake = resolve));
      }
      if (stream.destroyed) return;
      const slice = chunk.subarray(at, at + CHUNK_BYTES);
      stream.write(slice);
      untold += slice.length;
      if (untold < CHUNK_BYTES) continue;
      untold -= CHUNK_BYTES;
      sentAtMs.push(clock.monotonicMs());
    }
  }
}
