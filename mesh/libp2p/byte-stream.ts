// A libp2p stream as a Node Duplex, with back-pressure both ways; each direction ends by itself.
//
// The Duplex emits `end` only if the other side has ended its direction. A reset or a lost link before that is an
// error, whether or not anybody reads. After it, the received bytes stay readable and only a write fails, as with TCP.

import { Duplex } from 'node:stream';
import type { Stream } from '@libp2p/interface';
import { pipe } from 'it-pipe';
import { Uint8ArrayList } from 'uint8arraylist';
import { bufferOf, SkeinError } from '../../runtime/index.ts';
import { onStreamBreak } from './stream-break.ts';

/** The bytes that a reader may leave unread before the other side has to wait; the muxer's window adds to it. */
const READ_AHEAD_BYTES = 64 * 1024;

/** The bytes that a writer may be ahead of the network. */
const WRITE_AHEAD_BYTES = 256 * 1024;

export interface DuplexOptions {
  /** Bytes to send before the written ones. */
  readonly before?: Uint8Array;
  /** Bytes that were read together with the header but follow it. */
  readonly rest?: Uint8Array;
  /** Called whenever bytes arrive, and whenever the other side has taken some. */
  readonly moved: () => void;
}

/** `chunks` is the stream's source, from which a header may have been read already. */
export function toDuplex(
  stream: Stream,
  chunks: AsyncIterator<Uint8ArrayList>,
  { before, rest, moved }: DuplexOptions,
): Duplex {
  let pending: { readonly chunks: readonly Uint8Array[]; readonly done: () => void } | undefined;
  let isEnded = false;
  let wake: (() => void) | undefined;
  let isReading = false;
  let isBroken = false;
  let isTruncated = false;

  const source = async function* (): AsyncGenerator<Uint8Array | Uint8ArrayList> {
    if (before !== undefined) yield before;
    for (;;) {
      if (pending !== undefined) {
        const { chunks, done } = pending;
        pending = undefined;
        yield chunks.length === 1 ? chunks[0]! : new Uint8ArrayList(...chunks);
        // The muxer asks for the next chunk, so it has taken this one.
        done();
        moved();
      } else if (isEnded) {
        return;
      } else {
        await new Promise<void>((resolve) => (wake = resolve));
      }
    }
  };

  const readNext = async (): Promise<void> => {
    isReading = true;
    try {
      for (;;) {
        const next = await chunks.next();
        if (next.done === true) {
          if (!isTruncated) duplex.push(null);
          return;
        }
        moved();
        // All chunks are pushed even when the buffer is full: they are in memory already, bounded by the muxer's
        // window.
        let wantsMore = true;
        for (const chunk of next.value) wantsMore = duplex.push(bufferOf(chunk));
        if (!wantsMore) return;
      }
    } finally {
      isReading = false;
    }
  };

  const send = (written: readonly Uint8Array[], done: (error?: Error) => void): void => {
    if (isBroken) return done(brokenStream());
    pending = { chunks: written, done };
    wake?.();
  };

  const duplex = new Duplex({
    allowHalfOpen: true,
    readableHighWaterMark: READ_AHEAD_BYTES,
    writableHighWaterMark: WRITE_AHEAD_BYTES,
    read() {
      if (!isReading) readNext().catch((error: Error) => duplex.destroy(error));
    },
    write(chunk: Buffer, _encoding, done) {
      send([chunk], done);
    },
    writev(items: { readonly chunk: Buffer }[], done) {
      send(
        items.map(({ chunk }) => chunk),
        done,
      );
    },
    final(done) {
      isEnded = true;
      wake?.();
      if (isBroken) return done();
      // The last chunk may still wait for the muxer's window, and a `destroy` after `finish` would discard it.
      void sent.then(() => done());
    },
    destroy(error, done) {
      isEnded = true;
      wake?.();
      // If both directions have ended, there is nothing to reset. Otherwise the stream is reset, so that the other side
      // gets an error.
      if (error !== null || !duplex.readableEnded || !duplex.writableFinished) {
        stream.abort(error ?? new Error('stream closed early'));
      }
      done(error);
    },
  });
  // The link may break before its user listens for errors, and its end is reported anyway.
  duplex.on('error', () => undefined);
  if (rest !== undefined && rest.length > 0) duplex.push(bufferOf(rest));
  const sent = pipe(source, stream.sink).catch((error: Error) => void duplex.destroy(error));
  onStreamBreak(stream, (hasRemoteEnded) => {
    isBroken = true;
    isTruncated = !hasRemoteEnded;
    const isSending =
      duplex.writableLength > 0 || (duplex.writableEnded && !duplex.writableFinished);
    // A waiting reader first gets the bytes that arrived before the break.
    setImmediate(() => {
      if (isTruncated || isSending) duplex.destroy(brokenStream());
    });
  });
  return duplex;
}

const brokenStream = (): SkeinError =>
  new SkeinError('unavailable', 'the stream was reset, or the link to the other peer was lost');
