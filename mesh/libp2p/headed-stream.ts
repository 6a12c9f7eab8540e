// A byte stream that begins with a header: one message that states the stream's purpose.

import type { Duplex } from 'node:stream';
import type { Connection, Stream } from '@libp2p/interface';
import type { z } from 'zod';
import { failed, ok, pack, SkeinError, unpack } from '../../runtime/index.ts';
import type { Clock, Result } from '../../runtime/index.ts';
import { createFrameReader, framed } from '../messages/framing.ts';
import { toDuplex } from './byte-stream.ts';
import { STREAMS_LIMIT } from './node.ts';

/** The largest encoded header. */
const HEADER_LIMIT_BYTES = 64 * 1024;

/** The header of a new stream must arrive within this time. */
const HEADER_TIMEOUT_MS = 10_000;

/** `moved` is called whenever bytes pass. Errors: too-large, unavailable. */
export async function openHeaded(
  connection: Connection,
  protocol: string,
  header: unknown,
  moved: () => void,
): Promise<Result<Duplex>> {
  const head = pack(header);
  if (head.length > HEADER_LIMIT_BYTES) {
    const sentence = `a stream header of ${head.length} bytes is over ${HEADER_LIMIT_BYTES}`;
    return failed(new SkeinError('too-large', sentence));
  }
  try {
    const stream = await connection.newStream(protocol, { maxOutboundStreams: STREAMS_LIMIT });
    const chunks = stream.source[Symbol.asyncIterator]();
    return ok(toDuplex(stream, chunks, { before: framed(head), moved }));
  } catch (error) {
    const peer = connection.remotePeer.toString();
    return failed(new SkeinError('unavailable', `no stream to peer ${peer}`, { peer }, error));
  }
}

/** Reads the header of a stream that the other side has opened. Rejects if the header is missing or invalid. */
export async function readHeaded<T>(
  stream: Stream,
  schema: z.ZodType<T>,
  clock: Clock,
  moved: () => void,
): Promise<{ readonly header: T; readonly stream: Duplex }> {
  const late = clock.setTimer(HEADER_TIMEOUT_MS, () => {
    stream.abort(new SkeinError('timeout', 'timed out waiting for the stream header'));
  });
  try {
    const chunks = stream.source[Symbol.asyncIterator]();
    const heads: Uint8Array[] = [];
    const reader = createFrameReader(HEADER_LIMIT_BYTES, (frame) => {
      heads.push(frame);
      return false;
    });
    while (heads.length === 0) {
      const next = await chunks.next();
      if (next.done === true) throw new SkeinError('stopped', 'the stream ended before its header');
      for (const chunk of next.value) reader.push(chunk);
    }
    const header = schema.parse(unpack(heads[0]!));
    return { header, stream: toDuplex(stream, chunks, { rest: reader.rest(), moved }) };
  } finally {
    late.cancel();
  }
}
