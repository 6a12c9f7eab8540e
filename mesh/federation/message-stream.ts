// Messages over a byte stream between zones: one after the other, no faster than the other side takes them.

import type { Duplex } from 'node:stream';
import type { z } from 'zod';
import { asSkeinError, failed, ok, pack, SkeinError, unpack } from '../../runtime/index.ts';
import type { Clock, Result } from '../../runtime/index.ts';
import { createFrameReader, framed } from '../messages/framing.ts';
import type { Ties, TieService } from './federation.ts';

/** The largest message. A list of objects is sent in parts. */
const TALK_LIMIT_BYTES = 4 * 1024 * 1024;

export interface Talk {
  /** Resolves when there is room for more. Rejects when the stream has ended. */
  readonly say: (message: unknown) => Promise<void>;
  /** The messages of the other side, until it ends the stream. Throws `corrupt` for one that does not fit. */
  readonly hear: <T>(schema: z.ZodType<T>) => AsyncGenerator<T>;
  /** No more is said; what was said still arrives. */
  readonly end: () => void;
}

/** Nobody else may use the stream after this. */
export function talkOver(stream: Duplex): Talk {
  // Whoever speaks or listens learns of an error; without either, it must not end the process.
  stream.on('error', () => undefined);
  /** A stream that is destroyed says nothing of the message that was just on its way. */
  const underWay = new Set<() => void>();
  stream.once('close', () => underWay.forEach((lost) => lost()));
  return {
    say: (message) => {
      const frame = framed(pack(message));
      if (frame.length > TALK_LIMIT_BYTES) return Promise.reject(tooLarge(frame.length));
      return new Promise((resolve, reject) => {
        const lost = (): void => reject(new SkeinError('unavailable', 'the stream has ended'));
        underWay.add(lost);
        stream.write(frame, (error) => {
          underWay.delete(lost);
          if (error) reject(asSkeinError(error));
          else resolve();
        });
      });
    },
    hear: async function* (schema) {
      const frames: Uint8Array[] = [];
      const reader = createFrameReader(TALK_LIMIT_BYTES, (frame) => {
        frames.push(frame);
        return true;
      });
      // The other direction may still be in use when this one has ended.
      const chunks = stream.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
      for await (const chunk of chunks) {
        reader.push(chunk);
        for (const frame of frames.splice(0)) {
          const read = schema.safeParse(unpack(frame));
          if (!read.success) {
            throw new SkeinError(
              'corrupt',
              `another zone said what does not fit: ${read.error.message}`,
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
  new SkeinError('too-large', `a message of ${bytes} bytes is over ${TALK_LIMIT_BYTES}`);

/** Asks another zone one question. Errors: not-found, unavailable, timeout, corrupt. */
export async function askZone<T>(
  ties: Pick<Ties, 'open'>,
  clock: Clock,
  question: {
    readonly zone: string;
    readonly service: TieService;
    readonly ask: unknown;
    /** More of the question, which may be as long as a message. */
    readonly message?: unknown;
    readonly answer: z.ZodType<T>;
    readonly withinMs: number;
  },
): Promise<Result<T>> {
  const { zone, service, ask, answer, withinMs } = question;
  let stream: Duplex | undefined;
  let isLate = false;
  const late = (): SkeinError =>
    new SkeinError('timeout', `zone ${zone} did not answer within ${withinMs} ms`);
  const timer = clock.setTimer(withinMs, () => {
    isLate = true;
    stream?.destroy(late());
  });
  try {
    const opened = await ties.open(zone, service, ask);
    if (!opened.ok) return opened;
    stream = opened.value;
    if (isLate) throw late();
    const talk = talkOver(stream);
    if (question.message !== undefined) await talk.say(question.message);
    talk.end();
    for await (const said of talk.hear(answer)) return ok(said);
    throw new SkeinError('unavailable', `zone ${zone} hung up without an answer`);
  } catch (error) {
    return failed(isLate ? late() : asSkeinError(error));
  } finally {
    timer.cancel();
    stream?.destroy();
  }
}

/** Answers the one question of a stream. */
export function answerZone(stream: Duplex, answer: unknown): void {
  const talk = talkOver(stream);
  stream.resume();
  talk.say(answer).then(talk.end, () => stream.destroy());
}
