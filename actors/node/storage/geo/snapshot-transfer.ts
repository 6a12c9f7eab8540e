// The transfer of one snapshot between zones, which shares its federation link with heartbeats and leases.
//
//   standby  --pull-->  <--offer--  <--chunk--  --bytes received-->  ...  <--end--   primary
//
// The primary keeps only as many bytes in flight as were acknowledged in the last half second. On a slow link, other
// messages therefore wait for about that long, and not for the multiplexer's whole window.

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import { openMessageStream, type MessageStream } from '../../../../mesh/index.ts';
import { asSkeinError, SkeinError, type Clock, type Result } from '../../../../runtime/index.ts';
import { pullMessage, type PullOffer } from '../../../objects/storage/geo-protocol.ts';

const CHUNK_LIMIT_BYTES = 64 * 1024;
const QUEUE_DELAY_MS = 500;
/** A transfer is given up when the other side sends nothing for this long. */
const IDLE_TIMEOUT_MS = 120_000;

export interface OfferedSnapshot {
  readonly offer: PullOffer;
  /** Undefined if the standby has the snapshot. */
  readonly bytes?: AsyncIterable<Uint8Array> | undefined;
}

/** Returns the next message, or throws. */
function readerOf<T>(stream: Duplex, messages: AsyncGenerator<T>, clock: Clock): () => Promise<T> {
  return async () => {
    const late = new SkeinError('timeout', 'the transfer has stalled');
    const timer = clock.setTimer(IDLE_TIMEOUT_MS, () => stream.destroy(late));
    const next = await messages.next().finally(timer.cancel);
    if (next.done === true) throw new SkeinError('unavailable', 'the transfer was interrupted');
    return next.value;
  };
}

async function sendChunks(
  connection: MessageStream,
  nextAck: () => Promise<number>,
  bytes: AsyncIterable<Uint8Array>,
  clock: Clock,
): Promise<void> {
  const acks: { readonly atMs: number; readonly bytes: number }[] = [];
  let inFlight = 0;
  let lately = 0;
  const awaitAck = async (): Promise<void> => {
    const ack = { bytes: await nextAck(), atMs: clock.monotonicMs() };
    acks.push(ack);
    inFlight -= ack.bytes;
    lately += ack.bytes;
  };
  const windowBytes = (): number => {
    const sinceMs = clock.monotonicMs() - QUEUE_DELAY_MS;
    while (acks[0] !== undefined && acks[0].atMs < sinceMs) lately -= acks.shift()!.bytes;
    return Math.max(2 * CHUNK_LIMIT_BYTES, lately);
  };
  for await (const piece of bytes) {
    for (let at = 0; at < piece.length; at += CHUNK_LIMIT_BYTES) {
      while (inFlight >= windowBytes()) await awaitAck();
      const chunk = piece.subarray(at, at + CHUNK_LIMIT_BYTES);
      inFlight += chunk.length;
      await connection.send(chunk);
    }
  }
}

/** Responds to a pull. Resolves when the standby has everything, or the transfer has failed. */
export async function sendSnapshot(
  stream: Duplex,
  offered: Result<OfferedSnapshot>,
  clock: Clock,
): Promise<void> {
  const connection = openMessageStream(stream);
  const nextAck = readerOf(stream, connection.receive(z.int().positive()), clock);
  try {
    if (!offered.ok) throw offered.error;
    const { offer, bytes } = offered.value;
    await connection.send(offer);
    if (bytes !== undefined) await sendChunks(connection, nextAck, bytes, clock);
    await connection.send('end');
  } catch (error) {
    await connection
      .send({ error: asSkeinError(error).message.slice(0, 2_000) })
      .catch(() => undefined);
  }
  connection.end();
  // The standby closes the stream after the last message.
  for (;;) if ((await nextAck().catch(() => undefined)) === undefined) break;
  stream.destroy();
}

/** Reads the response to a pull. `bytes` throws unless the whole snapshot has arrived. The caller destroys the stream. */
export async function receiveOffer(
  stream: Duplex,
  clock: Clock,
  onProgress: () => void,
): Promise<Required<OfferedSnapshot> & { readonly bytes: AsyncIterable<Uint8Array> }> {
  const connection = openMessageStream(stream);
  const read = readerOf(stream, connection.receive(pullMessage), clock);
  const next = async (): Promise<Uint8Array | PullOffer | 'end'> => {
    const message = await read();
    if (typeof message === 'object' && 'error' in message)
      throw new SkeinError('unavailable', message.error);
    onProgress();
    return message;
  };
  const unexpected = new SkeinError('corrupt', 'the primary sent an unexpected message');
  async function* bytes(): AsyncGenerator<Uint8Array> {
    for (let chunk = await next(); chunk !== 'end'; chunk = await next()) {
      if (!(chunk instanceof Uint8Array)) throw unexpected;
      connection.send(chunk.length).catch(() => undefined);
      yield chunk;
    }
  }
  const offer = await next();
  if (offer === 'end' || offer instanceof Uint8Array) throw unexpected;
  return { offer, bytes: bytes() };
}
