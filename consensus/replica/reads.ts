// Requests that wait for a quorum round: linearizable reads, and renewals of leases.

import { failed, ok, SkeinError, type Result } from '../../runtime/index.ts';
import type { ReadHaste } from '../raft/read-index.ts';
import type { ReplicaId } from '../raft/types.ts';
import { IDLE_HEARTBEAT_TICKS, TICK_MS } from './timing.ts';

/** The most waiting rounds; one more is refused as overloaded. */
const WAITING_LIMIT = 10_000;
/** A round without an answer is requested again after this time; one that waits for a heartbeat, that much later. */
const retryAfterMs: Readonly<Record<ReadHaste, number>> = {
  'at-once': 300,
  'with-heartbeat': 300 + IDLE_HEARTBEAT_TICKS * TICK_MS,
};

interface Waiting {
  readonly deadlineAtMs: number;
  readonly haste: ReadHaste;
  readonly settle: (result: Result<number>) => void;
  /** When the round must be requested, or requested again. */
  dueAtMs: number;
  /** The read index, set once the round is confirmed. This replica must apply all entries up to this index. */
  index: number | undefined;
}

export interface QuorumRounds {
  /** `settle` gets the confirmed index once this replica has applied it. */
  readonly add: (
    deadlineAtMs: number,
    settle: (result: Result<number>) => void,
    haste?: ReadHaste,
  ) => void;
  /** Requests what is due; `ask` says whether Raft accepted the request. */
  readonly askDue: (nowMs: number, ask: (context: number, haste: ReadHaste) => boolean) => void;
  readonly confirmed: (context: number, index: number) => void;
  /** Raft refused the round with this context, so the round is requested again. */
  readonly refused: (context: number) => void;
  readonly applied: (index: number) => void;
  readonly expire: (nowMs: number) => void;
  readonly close: () => void;
}

/**
 * `incarnation` differs for each start, so that a response to a request from an earlier start matches no current
 * request.
 */
export function createQuorumRounds(self: ReplicaId, incarnation: number): QuorumRounds {
  /**
   * By Raft read context. Retries keep it, because the answer to any of a round's requests confirms the round. Otherwise
   * no round would end while answers take longer than the retry interval.
   */
  const waiting = new Map<number, Waiting>();
  let contexts = incarnation % 2 ** 32;

  const end = (context: number, round: Waiting, result: Result<number>): void => {
    waiting.delete(context);
    round.settle(result);
  };

  return {
    add: (deadlineAtMs, settle, haste = 'at-once') => {
      if (waiting.size >= WAITING_LIMIT) {
        const message = `${WAITING_LIMIT} reads are already pending on this peer; retry later`;
        settle(failed(new SkeinError('overloaded', message)));
        return;
      }
      // Unique among all replicas, since followers' contexts meet at the leader.
      const context = (self % 2 ** 21) * 2 ** 32 + (contexts++ % 2 ** 32);
      waiting.set(context, { deadlineAtMs, haste, settle, dueAtMs: -Infinity, index: undefined });
    },
    askDue: (nowMs, ask) => {
      for (const [context, round] of waiting) {
        if (round.index !== undefined || nowMs < round.dueAtMs) continue;
        if (!ask(context, round.haste)) return;
        round.dueAtMs = nowMs + retryAfterMs[round.haste];
      }
    },
    confirmed: (context, index) => {
      const round = waiting.get(context);
      if (round !== undefined) round.index ??= index;
    },
    refused: (context) => {
      const round = waiting.get(context);
      if (round !== undefined) round.dueAtMs = -Infinity;
    },
    applied: (index) => {
      for (const [context, round] of waiting) {
        if (round.index !== undefined && round.index <= index) end(context, round, ok(round.index));
      }
    },
    expire: (nowMs) => {
      for (const [context, round] of waiting) {
        if (nowMs >= round.deadlineAtMs) end(context, round, failed(noQuorum()));
      }
    },
    close: () => {
      for (const [context, round] of waiting) {
        end(context, round, failed(new SkeinError('stopped', 'this peer is stopping')));
      }
    },
  };
}

const noQuorum = (): SkeinError =>
  new SkeinError(
    'unavailable',
    "no quorum of the zone responded in time: this peer's data may be stale",
  );
