// The ask pattern: a request to an actor that waits for its reply, with a deadline and exactly one outcome.
//
//   open --+-- answer                      -> ok
//          +-- deadline, or the link is lost -> timeout: it may or may not have been done
//          +-- it ends as a dead letter      -> unavailable or overloaded: it was not done
//          +-- the asker stops or restarts   -> no outcome: its recipient is gone

import { formatAddress, parseAddress, peerOf, type Address } from './address.ts';
import type { Clock, Timer } from './clock.ts';
import type { DeadLetterReason } from './dead-letters.ts';
import { failed, ok, SkeinError, type Result } from './errors.ts';
import { randomHex, type Random } from './random.ts';

/** The most pending requests of one peer; further requests fail with `overloaded`. */
const PENDING_REQUESTS_LIMIT = 100_000;

/** The first segment of every reply address's path; no actor may have this name. */
export const askName = 'ask';
const askPrefix = `${askName}/`;

type Settle = (outcome: Result<unknown>, id: string) => void;

interface PendingRequest {
  readonly to: Address;
  /** The peer of `to`. Replies from any other peer are refused. */
  readonly peer: string;
  readonly settle: Settle;
  readonly timer: Timer;
}

export interface AskTable {
  /**
   * Opens a request. `settle` is called once, and never before this returns. Fails with `overloaded` when too many are
   * pending.
   */
  readonly open: (to: Address, deadlineMs: number, settle: Settle) => Result<OpenedRequest>;
  /** Delivers a reply. False if no pending request has this id. */
  readonly answer: (id: string, reply: unknown) => boolean;
  /** The peer that a request was sent to; undefined if the request is not pending. */
  readonly askedPeer: (id: string) => string | undefined;
  /** Settles all requests to this peer, since their replies can no longer arrive. */
  readonly linkLost: (peer: string) => void;
  /** Fails the request that `message` carries, if the request was made on this peer and sent to `to`. */
  readonly undeliverable: (to: Address, message: unknown, reason: DeadLetterReason) => void;
  /** Forgets a request without an outcome. */
  readonly drop: (id: string) => void;
  readonly size: () => number;
}

export interface OpenedRequest {
  readonly id: string;
  /** The address for the answer. */
  readonly replyTo: Address;
}

/** The request's id, if `path` is a reply address. */
export function askId(path: string): string | undefined {
  return path.startsWith(askPrefix) ? path.slice(askPrefix.length) : undefined;
}

export interface AskTableOptions {
  readonly peer: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly maxOpen?: number;
}

export function createAskTable(options: AskTableOptions): AskTable {
  const { peer, clock, random, maxOpen = PENDING_REQUESTS_LIMIT } = options;
  const requests = new Map<string, PendingRequest>();
  // A reply to a request from an earlier run of this peer must not match a request of this run.
  const incarnation = randomHex(random, 8);
  let lastNumber = 0;

  const close = (id: string, outcome: Result<unknown>): boolean => {
    const request = requests.get(id);
    if (request === undefined) return false;
    drop(id);
    request.settle(outcome, id);
    return true;
  };
  const drop = (id: string): void => {
    const request = requests.get(id);
    requests.delete(id);
    request?.timer.cancel();
  };

  return {
    open: (to, deadlineMs, settle) => {
      if (requests.size >= maxOpen) return failed(tooMany(to, maxOpen));
      const id = `${incarnation}-${++lastNumber}`;
      const timer = clock.setTimer(deadlineMs, () => close(id, failed(tooLate(to, deadlineMs))));
      requests.set(id, { to, peer: peerOf(to), settle, timer });
      return ok({ id, replyTo: formatAddress({ peer, path: askPrefix + id }) });
    },
    answer: (id, reply) => close(id, ok(reply)),
    askedPeer: (id) => requests.get(id)?.peer,
    linkLost: (lostPeer) => {
      const lost = [...requests].filter(([, request]) => request.peer === lostPeer);
      for (const [id, { to }] of lost) close(id, failed(cutOff(to)));
    },
    undeliverable: (to, message, reason) => {
      const id = idOfRequest(peer, message);
      const request = id === undefined ? undefined : requests.get(id);
      // A request has failed only if it was lost on its way to the asked actor. If that actor forwarded the request,
      // the actor may still reply itself.
      if (id === undefined || request === undefined || !isSameActor(request.to, to)) return;
      close(id, failed(unreached(to, reason)));
    },
    drop,
    size: () => requests.size,
  };
}

function idOfRequest(peer: string, message: unknown): string | undefined {
  if (typeof message !== 'object' || message === null || !('replyTo' in message)) return undefined;
  const replyTo = message.replyTo as { readonly address?: unknown } | null | undefined;
  if (typeof replyTo?.address !== 'string') return undefined;
  const parts = parseAddress(replyTo.address);
  return parts?.peer === peer ? askId(parts.path) : undefined;
}

/** Whether both addresses name the same actor, with or without an incarnation. */
function isSameActor(one: Address, other: Address): boolean {
  return one.split('#')[0] === other.split('#')[0];
}

function tooMany(to: Address, limit: number): SkeinError {
  return new SkeinError(
    'overloaded',
    `the request to ${to} was not sent: ${limit} requests of this peer are already pending; retry later`,
    { to, limit },
  );
}

function tooLate(to: Address, deadlineMs: number): SkeinError {
  return new SkeinError('timeout', `${to} did not answer within ${deadlineMs} ms`, {
    to,
    deadlineMs,
  });
}

function cutOff(to: Address): SkeinError {
  return new SkeinError(
    'timeout',
    `the link to the peer of ${to} was lost before it answered: the request may or may not have taken effect`,
    { to },
  );
}

function unreached(to: Address, reason: DeadLetterReason): SkeinError {
  const code = reason === 'mailbox full' ? 'overloaded' : 'unavailable';
  return new SkeinError(code, `the request did not reach ${to}: ${reason}`, { to, reason });
}
