// Dead letters: messages that reach no actor are always counted, and logged at a bounded rate.

import type { Address } from './address.ts';
import type { Clock } from './clock.ts';
import type { Logger } from './log.ts';

/** The most lines per window; the rest is counted and reported in the next window. */
const LINES_PER_WINDOW_LIMIT = 10;
const WINDOW_MS = 10_000;

/** The most characters of a message's type that are logged, since the message may come from anywhere. */
const TYPE_LENGTH_LIMIT = 60;

export type DeadLetterReason =
  | 'no such actor'
  | 'actor stopped'
  | 'mailbox full'
  | 'no route'
  | 'nobody asked';

export interface DeadLetters {
  readonly add: (to: Address, message: unknown, reason: DeadLetterReason) => void;
  readonly count: () => number;
}

export function createDeadLetters(clock: Clock, log: Logger): DeadLetters {
  let count = 0;
  let windowStartMs = clock.monotonicMs();
  let lines = 0;
  let suppressed = 0;

  return {
    add: (to, message, reason) => {
      count++;
      const nowMs = clock.monotonicMs();
      if (nowMs - windowStartMs >= WINDOW_MS) {
        if (suppressed > 0) log.debug('more dead letters', { suppressed });
        windowStartMs = nowMs;
        lines = 0;
        suppressed = 0;
      }
      if (lines >= LINES_PER_WINDOW_LIMIT) {
        suppressed++;
        return;
      }
      lines++;
      // A full mailbox means that an actor cannot keep up; the other reasons occur at every stop.
      const say = reason === 'mailbox full' ? log.warn : log.debug;
      say('dead letter', { to, reason, type: typeOf(message) });
    },
    count: () => count,
  };
}

/** The `type` of a message, for logs. */
function typeOf(message: unknown): string {
  if (typeof message !== 'object' || message === null) return typeof message;
  const type: unknown = 'type' in message ? message.type : undefined;
  return typeof type === 'string' ? type.slice(0, TYPE_LENGTH_LIMIT) : 'object';
}
