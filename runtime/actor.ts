// The contract of an actor: state and a handler that runs to completion and never awaits.
//
//            spawn                      throw, directive restart
//   (none) ---------> start --> receive <------------------------ backoff
//                                 |  \___ throw, directive stop / escalate ___
//                                 | stop                                      \
//                                 v                                            v
//                              stopped <---------------------------------- stopped

import type { Address } from './address.ts';
import type { Clock } from './clock.ts';
import type { Result } from './errors.ts';
import type { Logger } from './log.ts';
import type { Processing } from './processing.ts';
import type { Random } from './random.ts';

/** A reference to a local or remote actor. Delivery is at most once, in order per sender. */
export interface ActorRef<in M> {
  readonly address: Address;
  /** Never throws and never blocks: an undeliverable message becomes a dead letter. */
  readonly tell: (message: M) => void;
}

/** A notification from the actor system to an actor, separate from the actor's messages. */
export interface Signal {
  /** A child ended and will not be restarted. */
  readonly type: 'child-stopped';
  readonly name: string;
  readonly error?: Error | undefined;
}

/** Checks that an untrusted value is an M, and returns the reason when it is not. */
export type MessageSchema = (value: unknown) => string | undefined;

export interface Actor<M, S, A = void> {
  /** Returns the initial state; also called on a restart, with the same arguments. */
  readonly start: (args: A, ctx: Context<M>) => S;
  /** Returns the next state. A throw stops the actor, unless its supervision specifies a restart. */
  readonly receive: (state: S, message: M, ctx: Context<M>) => S;
  readonly signal?: (state: S, signal: Signal, ctx: Context<M>) => S;
  /** Called once when the actor ends or before it restarts; children have ended already. */
  readonly stopped?: (state: S) => void;
  /**
   * Only an actor with a schema can be reached from another peer. Messages that do not match are refused and counted.
   */
  readonly schema?: MessageSchema;
  /**
   * Returns the peer that a remote message names as its sender. If the message came over another peer's link, it is
   * refused and counted. Called after `schema`, so the message's shape is valid. Undefined for a message that names no
   * sender.
   */
  readonly claimedPeer?: (message: M) => string | undefined;
  /** The most messages that may wait; further messages become dead letters. Default 10,000. */
  readonly mailboxLimit?: number;
}

/** The supervision strategy that a parent chooses for when a child throws. */
export type Supervision =
  | { readonly directive: 'stop' }
  | { readonly directive: 'escalate' }
  /** After more than `maxRestarts` in `withinMs` the failure escalates. The backoff doubles per restart up to 32 x. */
  | {
      readonly directive: 'restart';
      readonly maxRestarts: number;
      readonly withinMs: number;
      readonly backoffMs: number;
    };

/** The reply type of a request: a message that carries its reply address. */
export type ReplyOf<Q> = Q extends { readonly replyTo: ActorRef<infer R> } ? R : never;

export interface Context<M> {
  readonly self: ActorRef<M>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Records which object a part of this turn is processing, so that a crash can be attributed to the object. */
  readonly processing: Processing;
  /**
   * Call this in a handler that does a step of long work. Other actors and IO then run before this actor's next
   * message.
   */
  readonly endTurn: () => void;
  /** Names are unique among living siblings; default supervision is stop. */
  readonly spawn: <C, S, A>(
    name: string,
    actor: Actor<C, S, A>,
    args: A,
    supervision?: Supervision,
  ) => ActorRef<C>;
  /** Stops a child of this actor, or the actor itself. */
  readonly stop: (ref: ActorRef<never>) => void;
  /**
   * Sends `message` to this actor after `delayMs`. A timer with the same key is replaced; a replaced or cancelled timer
   * never arrives.
   */
  readonly after: (key: string, delayMs: number, message: M) => void;
  readonly cancel: (key: string) => void;
  /**
   * Sends a request. Exactly one message arrives for it: the reply, or `timeout`, `overloaded` or `unavailable`. R is
   * every reply that Q's requests may get, unless `replyTo` is given a type: `ctx.ask(counter, (replyTo:
   * ActorRef<number>) => ({ type: 'count', replyTo }), 500, counted)`.
   */
  readonly ask: <const Q, R = ReplyOf<Q>>(
    to: ActorRef<Q>,
    request: (replyTo: ActorRef<R>) => NoInfer<Q>,
    deadlineMs: number,
    toMessage: (reply: Result<R>) => M,
  ) => void;
  /**
   * The only way to run promises. The signal aborts when the actor stops. The outcome arrives as a message: the
   * effect's value, or its failure, whether it threw or returned a failed Result.
   */
  readonly run: <T>(
    effect: (signal: AbortSignal) => Promise<T | Result<T>>,
    toMessage: (outcome: Result<T>) => M,
  ) => void;
}
