// The state and services that all actors of one system share.

import type { Timer } from './clock.ts';
import type { FailureHistory } from './supervision.ts';
import type { TimerTable } from './timers.ts';
import type { Mailbox, SystemMessage } from './mailbox.ts';
import type { Supervision, ActorRef, Context, Actor } from './actor.ts';
import type { Address } from './address.ts';
import type { AskTable } from './ask.ts';
import type { DeadLetterReason } from './dead-letters.ts';
import type { ActorSystemOptions, RemoteResolver } from './system.ts';

/** An actor whose types only the holders of its ref know. */
export type AnyActor = Actor<unknown, unknown, unknown>;

export type CellStatus =
  | 'starting'
  | 'running'
  | 'restarting'
  | 'backing-off'
  | 'stopping'
  | 'ended';

/** The interface of an actor's parent: another cell, or the root supervisor (guardian). */
export interface Parent {
  /** Empty for the guardian. */
  readonly path: string;
  /** The children in spawn order. A child keeps its name until the parent has handled the child's termination. */
  readonly children: Map<string, Cell>;
  readonly notify: (message: SystemMessage) => void;
}

export interface Cell extends Parent {
  readonly kernel: Kernel;
  readonly parent: Parent;
  readonly name: string;
  readonly actor: AnyActor;
  readonly args: unknown;
  readonly supervision: Supervision;
  readonly ref: ActorRef<unknown>;
  readonly incarnation: number;
  readonly mailbox: Mailbox;
  readonly timers: TimerTable;
  /** Running effects, aborted when the actor stops or restarts. */
  readonly effects: Set<AbortController>;
  /** Ids of requests that wait for a reply. */
  readonly questions: Set<string>;
  readonly turn: () => void;
  ctx: Context<unknown>;
  status: CellStatus;
  /** The value that `start` or `receive` returned last; meaningless unless `hasState`. */
  state: unknown;
  hasState: boolean;
  /** Raised at each start and end, so that outcomes meant for an earlier run of the actor never arrive. */
  generation: number;
  failures: FailureHistory;
  /** The error that stops the actor; undefined for a requested stop. */
  failure: Error | undefined;
  /** While restarting: how long to back off once the children ended. */
  backoffMs: number;
  backoff: Timer | undefined;
  /** While restarting or stopping: children that have not ended, youngest last. */
  ending: Cell[];
  /** Whether the dispatcher has a turn scheduled for this actor. */
  isScheduled: boolean;
}

export interface Kernel extends ActorSystemOptions {
  /** All cells that have not ended, by path. */
  readonly cells: Map<string, Cell>;
  readonly asks: AskTable;
  /** Counts and logs a dead letter, and notifies the sender if the message was a request. */
  readonly deadLetter: (to: Address, message: unknown, reason: DeadLetterReason) => void;
  // `spawn` and `runTurn` are passed through the kernel instead of being imported, because cells spawn cells.
  readonly spawn: (
    parent: Parent,
    name: string,
    actor: AnyActor,
    args: unknown,
    supervision: Supervision | undefined,
  ) => Cell;
  readonly runTurn: (cell: Cell) => void;
  resolver: RemoteResolver | undefined;
  /** Starts at a random number, so that refs from an earlier run of this peer match no actor. */
  nextIncarnation: number;
  processed: number;
  /** How many more messages the running turn may handle. */
  messagesLeft: number;
  refused: number;
}
