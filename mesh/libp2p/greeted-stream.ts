// A stream that begins with a few small messages and goes on as raw bytes, used for relaying.

import type { Stream } from '@libp2p/interface';
import type { Uint8ArrayList } from 'uint8arraylist';
import type { z } from 'zod';
import { pack, SkeinError, unpack } from '../../runtime/index.ts';
import { createFrameReader, framed } from '../messages/framing.ts';

/** The largest encoded message: a peer id, or a reason for a refusal. */
const GREETING_LIMIT_BYTES = 2_048;

export type Bytes = AsyncIterable<Uint8Array | Uint8ArrayList>;

export interface GreetedStream {
  readonly write: (message: unknown) => void;
  /**
   * Reads the next message. Rejects with corrupt (it does not match), too-large, or stopped (the stream ended, or the
   * signal aborted).
   */
  readonly read: <T>(schema: z.ZodType<T>) => Promise<T>;
  /** The bytes after the last message that was read. Call it only once. */
  readonly source: () => AsyncGenerator<Uint8Array | Uint8ArrayList>;
  /** Sends the written messages and then these bytes, and ends this direction. Call it only once. */
  readonly sink: (bytes: Iterable<never> | Bytes) => Promise<void>;
  readonly abort: (error: Error) => void;
}

/** Takes exclusive ownership of `stream`. `signal` limits the time for the messages, not for the bytes. */
export function createGreetedStream(stream: Stream, signal: AbortSignal): GreetedStream {
  const greetings: Uint8Array[] = [];
  let bytes: Iterable<never> | Bytes | undefined;
  let wake: (() => void) | undefined;

  const outgoing = async function* (): AsyncGenerator<Uint8Array | Uint8ArrayList> {
    for (;;) {
      const next = greetings.shift();
      if (next !== undefined) yield next;
      else if (bytes !== undefined) {
        yield* bytes;
        return;
      } else await new Promise<void>((resolve) => (wake = resolve));
    }
  };
  const sent = stream.sink(outgoing());
  // The reader gets the same error; nothing awaits this promise until raw bytes are sent.
  sent.catch(() => undefined);

  const chunks = stream.source[Symbol.asyncIterator]();
  const messages: Uint8Array[] = [];
  // Reads one message at a time, since raw bytes may follow it.
  let reader = oneFrame(messages);
  const onAbort = (): void => stream.abort(new SkeinError('timeout', 'the greeting took too long'));

  return {
    write: (message) => {
      greetings.push(framed(pack(message)));
      wake?.();
    },
    read: async (schema) => {
      signal.addEventListener('abort', onAbort, { once: true });
      try {
        while (messages.length === 0) {
          const next = await chunks.next();
          if (next.done === true)
            throw new SkeinError('stopped', 'the stream ended in its greeting');
          for (const chunk of next.value) reader.push(chunk);
        }
      } finally {
        signal.removeEventListener('abort', onAbort);
      }
      const parsed = schema.safeParse(unpack(messages.shift()!));
      if (!parsed.success) {
        throw new SkeinError('corrupt', `a greeting is malformed: ${parsed.error.message}`);
      }
      const rest = reader.rest();
      reader = oneFrame(messages);
      if (rest.length > 0) reader.push(rest);
      return parsed.data;
    },
    source: async function* () {
      // Messages that nobody has read are part of the raw bytes.
      for (const message of messages.splice(0)) yield framed(message);
      const rest = reader.rest();
      if (rest.length > 0) yield rest;
      for (;;) {
        const next = await chunks.next();
        if (next.done === true) return;
        yield next.value;
      }
    },
    sink: (source) => {
      bytes = source;
      wake?.();
      return sent;
    },
    abort: (error) => {
      bytes ??= [];
      wake?.();
      stream.abort(error);
    },
  };
}

const oneFrame = (into: Uint8Array[]): ReturnType<typeof createFrameReader> =>
  createFrameReader(GREETING_LIMIT_BYTES, (frame) => {
    into.push(frame);
    return false;
  });
