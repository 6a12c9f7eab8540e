// A light peer's requests to its full peer: each waits for a connection, and has exactly one outcome.
//
// Invariant: a request that may change the store is sent at most once. `unavailable` from this file therefore means
// that nothing was written, and `timeout` that the outcome is unknown. Callers decide by that whether they may retry.

import { failed, ok, SkeinError, type Clock, type Result } from '../../runtime/index.ts';
import type { FullPeerConnection } from './full-peer-link.ts';
import type { LightRequest, Reply } from './partial-replica-protocol.ts';

const PENDING_LIMIT = 4_000;
/** The full peer enforces the deadline. Its reply may take this much longer. */
const REPLY_TIMEOUT_MS = 500;

export interface LightRequests {
  /** `request` is called with the time that is left, whenever the request is sent. */
  readonly ask: <T>(
    timeoutMs: number,
    request: (leftMs: number) => LightRequest,
  ) => Promise<Result<T>>;
  readonly replied: (reply: Reply) => void;
  readonly connected: (connection: FullPeerConnection | undefined) => void;
  readonly close: () => void;
}

interface Pending {
  readonly request: (leftMs: number) => LightRequest;
  readonly deadlineAtMs: number;
  readonly settle: (result: Result<unknown>) => void;
  /** Set once a request that must not be repeated was sent. */
  isUncertain: boolean;
}

export function createLightRequests(clock: Clock): LightRequests {
  const pending = new Map<number, Pending>();
  let connection: FullPeerConnection | undefined;
  let lastId = 0;

  const send = (id: number, one: Pending): void => {
    const leftMs = one.deadlineAtMs - clock.monotonicMs();
    // An expired request is not sent: a negative deadline violates the protocol, and would end the stream for all
    // requests. Its timer settles it.
    if (connection === undefined || leftMs <= 0) return;
    const request = one.request(leftMs);
    // Only barriers and lease renewals are idempotent. Any other request could be applied by both full peers if it were
    // sent again after a reconnection.
    one.isUncertain = request.type !== 'barrier' && request.type !== 'keep-lease';
    connection.send({ type: 'request', id, request });
  };
  const giveUp = (one: Pending): void =>
    one.settle(failed(one.isUncertain ? outcomeUnknown() : noFullPeer()));

  return {
    ask: <T>(timeoutMs: number, request: Pending['request']) =>
      new Promise<Result<T>>((resolve) => {
        // Requests wait while there is no full peer, so an outage would otherwise fill the memory.
        if (pending.size >= PENDING_LIMIT) {
          const sentence = `${PENDING_LIMIT} requests are already pending on this peer; retry later`;
          return resolve(failed(new SkeinError('overloaded', sentence)));
        }
        const id = ++lastId;
        const timer = clock.setTimer(timeoutMs + REPLY_TIMEOUT_MS, () => giveUp(one));
        const settle = (result: Result<unknown>): void => {
          timer.cancel();
          pending.delete(id);
          resolve(result as Result<T>);
        };
        const one = {
          request,
          deadlineAtMs: clock.monotonicMs() + timeoutMs,
          settle,
          isUncertain: false,
        };
        pending.set(id, one);
        send(id, one);
      }),
    // A reply may arrive after its request has timed out. Ids are never reused, so it cannot settle another request.
    replied: ({ id, value, error }) =>
      pending
        .get(id)
        ?.settle(
          error ? failed(new SkeinError(error.code, error.message, error.details)) : ok(value),
        ),
    connected: (next) => {
      connection = next;
      for (const [id, one] of pending) {
        // The reply could only have come on the old stream, so waiting for the deadline would gain nothing.
        if (one.isUncertain) giveUp(one);
        else send(id, one);
      }
    },
    close: () => pending.forEach(giveUp),
  };
}

export const noFullPeer = (): SkeinError =>
  new SkeinError(
    'unavailable',
    'this is a light peer, and it cannot reach a full peer of its zone: nothing was written; retry, or try another peer',
  );

const outcomeUnknown = (): SkeinError =>
  new SkeinError(
    'timeout',
    'the full peer did not confirm the write: it may or may not have been applied; check before you retry',
  );
