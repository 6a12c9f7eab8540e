// The interface of an actor system: all actors of one peer.

import type { Actor, ActorRef, ReplyOf, Supervision } from './actor.ts';
import type { Address } from './address.ts';
import type { Clock } from './clock.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { Result } from './errors.ts';
import type { Logger } from './log.ts';
import type { Processing } from './processing.ts';
import type { Random } from './random.ts';

/** Reaches actors on other peers; `mesh/` provides it, so that `runtime/` knows no network. */
export interface RemoteResolver {
  /**
   * Sends a message to another peer, at most once. False if it certainly cannot be delivered; true guarantees nothing.
   */
  readonly send: (to: Address, message: unknown) => boolean;
}

export interface ActorSystemOptions {
  /** This peer's id, which is the host part of its addresses. */
  readonly peer: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly dispatcher: Dispatcher;
  /**
   * Called with the path of the actor whose turn runs, and with the objects that the actor reports processing. Default:
   * `untraced`.
   */
  readonly processing?: Processing | undefined;
  /**
   * Called with every failure that reached the root supervisor. The peer decides what to do, usually to end the
   * process.
   */
  readonly onFailure: (path: string, error: Error) => void;
}

export interface ActorSystem {
  readonly peer: string;
  readonly spawn: <M, S, A>(
    name: string,
    actor: Actor<M, S, A>,
    args: A,
    supervision?: Supervision,
  ) => ActorRef<M>;
  /** A ref to any address, here or on another peer. */
  readonly ref: <M>(address: Address) => ActorRef<M>;
  /**
   * Sends a request from code outside actors, such as an HTTP handler or a test. The outcomes are those of
   * `Context.ask`; it rejects only if `request` throws.
   */
  readonly ask: <const Q, R = ReplyOf<Q>>(
    to: ActorRef<Q>,
    request: (replyTo: ActorRef<R>) => NoInfer<Q>,
    deadlineMs: number,
  ) => Promise<Result<R>>;
  /** Connects the mesh. Before that, messages to other peers become dead letters. */
  readonly connect: (resolver: RemoteResolver) => void;
  /**
   * Delivers a message that came over the link to peer `from`, after the checks in `delivery.ts`. Returns the reason
   * if it was refused.
   */
  readonly deliver: (from: string, to: Address, message: unknown) => string | undefined;
  /**
   * Makes a ref that came inside a message from peer `from`. Through this ref, a local actor gets only messages that
   * `from` itself could send. Throws `invalid` when `address` is not an address, and `forbidden` for the reply address
   * of a third peer's request.
   */
  readonly refFrom: <M>(from: string, address: Address) => ActorRef<M>;
  /** Call this when the link to a peer is lost or the peer is gone: requests to it then fail at once. */
  readonly linkLost: (peer: string) => void;
  /** Ends all actors, children before parents, youngest first. */
  readonly stop: () => Promise<void>;
  readonly counters: () => {
    readonly deadLetters: number;
    readonly refusedMessages: number;
    readonly processed: number;
    readonly living: number;
  };
}
