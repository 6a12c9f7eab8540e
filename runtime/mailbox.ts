// An actor's mailbox: signals of the system first, then messages in the order they came.

import { createFifo, type Fifo } from './fifo.ts';

/** How many messages may wait when the actor sets no `mailboxLimit`. */
export const DEFAULT_MAILBOX_LIMIT = 10_000;

/** The system's messages to an actor. The actor receives some of them as a `Signal`. */
export type SystemMessage =
  | { readonly type: 'start' }
  | { readonly type: 'stop' }
  | { readonly type: 'child-ended'; readonly name: string; readonly error: Error | undefined }
  | { readonly type: 'escalated'; readonly error: Error };

/**
 * A message that the actor arranged for itself, from a timer, a reply or an effect. Its validity is checked when it is
 * handled, so a message that was cancelled while queued never arrives. It is a class because only `instanceof`
 * distinguishes it from any value that a user may send.
 */
export class Parcel {
  readonly isValid: () => boolean;
  readonly open: () => unknown;

  constructor(isValid: () => boolean, open: () => unknown) {
    this.isValid = isValid;
    this.open = open;
  }
}

export interface Mailbox {
  /** Bounded by the number of children: each sends one signal at its end. */
  readonly signals: Fifo<SystemMessage>;
  /** Queues a message; false when `limit` messages wait already. */
  readonly offer: (message: unknown) => boolean;
  /** Queues a parcel without a limit: the tables of timers, requests and effects limit their number. */
  readonly deposit: (parcel: Parcel) => void;
  readonly length: () => number;
  /** Removes the oldest message or parcel; check `length` first. */
  readonly take: () => unknown;
}

export function createMailbox(limit: number): Mailbox {
  const entries = createFifo<unknown>();
  // Invariant: 0 <= waiting <= limit; parcels are not counted.
  let waiting = 0;

  return {
    signals: createFifo<SystemMessage>(),
    offer: (message) => {
      if (waiting >= limit) return false;
      waiting++;
      entries.push(message);
      return true;
    },
    deposit: (parcel) => entries.push(parcel),
    length: entries.length,
    take: () => {
      const entry = entries.shift();
      if (!(entry instanceof Parcel)) waiting--;
      return entry;
    },
  };
}
