// Sends response bodies; long ones are compressed off the event loop if the client takes gzip.

import { createGzip } from 'node:zlib';
import { pipeline } from 'node:stream/promises';
import { drained, isGone } from './drain.ts';
import type { SendBudget } from './send-budget.ts';
import type { ServerMessage } from './server-message.ts';

/** Shorter answers are not compressed, as in Kubernetes. Characters count as bytes. */
export const THRESHOLD_BYTES = 128 * 1024;

/** The fastest gzip level, which already achieves most of the compression. */
const LEVEL = 1;

/** The most encodings that are read from an Accept-Encoding header. */
const OFFERS_LIMIT = 16;

type Chunk = string | Uint8Array;

/** Sends the status and headers of an answer, with additional headers. */
export type WriteHead = (more: Readonly<Record<string, string>>) => void;

/** Whether the Accept-Encoding header allows gzip. */
export function acceptsGzip(header: string | undefined): boolean {
  const offers = (header ?? '').split(',', OFFERS_LIMIT).map((offer) => offer.trim().toLowerCase());
  return offers.some((offer) => /^(gzip|\*)(\s*;\s*q=(?!0(\.0*)?$)[\d.]+)?$/.test(offer));
}

/**
 * Sends a body in chunks, no faster than the client reads. Resolves when everything is sent or the client is gone.
 * Rejects with errors of the chunks, and before the headers are sent if the send budget allows no long response.
 */
export async function sendBody(
  { request, response }: ServerMessage,
  chunks: AsyncIterator<Chunk, void>,
  writeHead: WriteHead,
  budget: SendBudget,
): Promise<void> {
  const first: Chunk[] = [];
  let length = 0;
  let next = await chunks.next();
  while (next.done !== true) {
    first.push(next.value);
    length += next.value.length;
    if (length > THRESHOLD_BYTES) break;
    next = await chunks.next();
  }
  const isLong = length > THRESHOLD_BYTES;
  const leave = isLong ? budget.beginResponse() : undefined;
  const isZipped =
    isLong && request.method !== 'HEAD' && acceptsGzip(request.headers['accept-encoding']);
  writeHead({
    ...(isLong ? { vary: 'Accept-Encoding' } : {}),
    ...(isZipped ? { 'content-encoding': 'gzip' } : {}),
  });
  if (!isLong) {
    const last = first.pop();
    for (const chunk of first) response.write(chunk);
    response.end(last);
    return;
  }
  async function* all(): AsyncGenerator<Chunk, void> {
    yield* first;
    for (let more = await chunks.next(); more.done !== true; more = await chunks.next()) {
      yield more.value;
    }
  }
  try {
    if (isZipped) {
      await pipeline(all, createGzip({ level: LEVEL }), response);
      return;
    }
    for await (const chunk of all()) {
      response.write(chunk);
      await drained(response, budget.responseBytes());
    }
    response.end();
  } catch (error) {
    // If the client is gone, nobody needs the error.
    if (!isGone(response)) throw error;
  } finally {
    leave?.();
  }
}
