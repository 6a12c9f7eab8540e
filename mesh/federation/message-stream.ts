// Sequential messages with back-pressure over a byte stream between zones.

import type { Duplex } from 'node:stream';
import type { z } from 'zod';
import { asSkeinError, failed, ok, pack, SkeinError, unpack } from '../../runtime/index.ts';
import type { Clock, Result } from '../../runtime/index.ts';
import { createFrameReader, framed } from '../messages/framing.ts';
import type { FederationLinks, FederationService } from './federation.ts';

/** The largest message. A list of objects is sent in parts. */
const MESSAGE_LIMIT_BYTES = 4 * 1024 * 1024;

export interface MessageStream {
  /** Resolves when the stream can take more. Rejects when the stream has ended. */
  readonly send: (message: unknown) => Promise<void>;
  /**
   * The other side's messages, until the stream ends. Throws `corrupt` for a message that does not match the schema.
   */
  readonly receive: <T>(schema: z.ZodType<T>) => AsyncGenerator<T>;
  /** Ends the sending side; messages already sent still arrive. */
  readonly end: () => void;
}

/** Takes exclusive ownership of the stream. */
export function openMessageStream(stream: Duplex): MessageStream {
  // Pending sends and receives get the error. Without this listener, an error at any other time would crash the
  // process.
  stream.on('error', () => undefined);
  /** A destroyed stream never calls back for a write that was in flight. */
  const inFlight = new Set<() => void>();
  stream.once('close', () => inFlight.forEach((lost) => lost()));
  return {
    send: (message) => {
      const frame = framed(pack(message));
      if (frame.length > MESSAGE_LIMIT_BYTES) return Promise.reject(tooLarge(frame.length));
      return new Promise((resolve, reject) => {
        const lost = (): void => reject(new SkeinError('unavailable', 'the stream has ended'));
        inFlight.add(lost);
        stream.write(frame, (error) => {
          inFlight.delete(lost);
          if (error) reject(asSkeinError(error));
          else resolve();
        });
      });
    },
    receive: async function* (schema) {
      const frames: Uint8Array[] = [];
      const reader = createFrameReader(MESSAGE_LIMIT_BYTES, (frame) => {
        frames.push(frame);
        return true;
      });
      // The sending direction may still be in use when the receiving direction has ended.
      const chunks = stream.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
      for await (const chunk of chunks) {
        reader.push(chunk);
        for (const frame of frames.splice(0)) {
          const read = schema.safeParse(unpack(frame));
          if (!read.success) {
            throw new SkeinError(
              'corrupt',
              `another zone sent an invalid message: ${read.error.message}`,
            );
          }
          yield read.data;
        }
      }
    },
    end: () => stream.end(),
  };
}

const tooLarge = (bytes: number): SkeinError =>
  new SkeinError('too-large', `a message of ${bytes} bytes is over ${MESSAGE_LIMIT_BYTES}`);

/** Sends one request to another zone. Errors: not-found, unavailable, timeout, corrupt. */
export async function requestFromZone<T>(
  links: Pick<FederationLinks, 'open'>,
  clock: Clock,
  request: {
    readonly zone: string;
    readonly service: FederationService;
    readonly ask: unknown;
    /** The body of the request, which may be as long as a message. */
    readonly message?: unknown;
    readonly answer: z.ZodType<T>;
    readonly withinMs: number;
  },
): Promise<Result<T>> {
  const { zone, service, ask, answer, withinMs } = request;
  let stream: Duplex | undefined;
  let isLate = false;
  const late = (): SkeinError =>
    new SkeinError('timeout', `zone ${zone} did not respond within ${withinMs} ms`);
  const timer = clock.setTimer(withinMs, () => {
    isLate = true;
    stream?.destroy(late());
  });
  try {
    const opened = await links.open(zone, service, ask);
    if (!opened.ok) return opened;
    stream = opened.value;
    if (isLate) throw late();
    const connection = openMessageStream(stream);
    if (request.message !== undefined) await connection.send(request.message);
    connection.end();
    for await (const response of connection.receive(answer)) return ok(response);
    throw new SkeinError('unavailable', `zone ${zone} closed the stream without a response`);
  } catch (error) {
    return failed(isLate ? late() : asSkeinError(error));
  } finally {
    timer.cancel();
    stream?.destroy();
  }
}

/** Sends the response to a stream's single request. */
export function respondToZone(stream: Duplex, response: unknown): void {
  const connection = openMessageStream(stream);
  stream.resume();
  connection.send(response).then(connection.end, () => stream.destroy());
}
