// Implements the Store port with this peer's replica: promises outside, messages to the replica actor inside.

import type { ActorRef, Clock, Random, Result } from '../../runtime/index.ts';
import { asSkeinError, assert, failed, ok, SkeinError } from '../../runtime/index.ts';
import { encodeCommand, type Command } from '../store/command.ts';
import { levelOf } from '../store/format-levels.ts';
import type { RequestSession } from '../store/request-table.ts';
import type { CommandAnswer, StateMachine } from '../store/state-machine.ts';
import type { Lease, Store, TransactionResult } from '../store/store.ts';
import type { Freshness } from './replica.ts';
import type { LocalRequest } from './protocol.ts';
import type { StatusCell } from './status-cell.ts';

/**
 * The default write timeout. It is under five seconds, so that a caller with a five-second deadline still receives the
 * result.
 */
const WRITE_TIMEOUT_MS = 3_500;
/**
 * The replica enforces deadlines itself. If it has stopped or is overloaded, the caller waits at most this much longer.
 */
const SILENCE_GRACE_MS = 1_000;
/** Lease ids are random, positive and below this. */
const LEASE_ID_LIMIT = 2 ** 47;

export interface ZoneStoreOptions {
  readonly replica: ActorRef<LocalRequest>;
  readonly machine: StateMachine;
  readonly session: RequestSession;
  readonly status: StatusCell;
  readonly freshness: Freshness;
  readonly clock: Clock;
  readonly random: Random;
}

export function createZoneStore(options: ZoneStoreOptions): Store {
  const { replica, machine, session, status, freshness, clock, random } = options;

  /** Sends a request to the replica, with exactly one outcome. */
  const asked = <T>(
    waitMs: number,
    silence: 'timeout' | 'unavailable',
    ask: (deadlineAtMs: number, settle: (result: Result<T>) => void) => void,
  ): Promise<Result<T>> =>
    new Promise((resolve) => {
      const timer = clock.setTimer(waitMs + SILENCE_GRACE_MS, () =>
        resolve(failed(silent(silence))),
      );
      ask(clock.monotonicMs() + waitMs, (result) => {
        timer.cancel();
        resolve(result);
      });
    });

  const write = (
    command: Command,
    waitMs: number,
    onBehalfOf?: string,
  ): Promise<Result<CommandAnswer>> => {
    const request = session.begin();
    let encoded: Uint8Array;
    try {
      encoded = encodeCommand(command, request, levelOf(machine.view));
    } catch (error) {
      session.finish(request, false);
      return Promise.resolve(failed(asSkeinError(error)));
    }
    const { sequence } = request;
    let isKnown = false;
    return asked<CommandAnswer>(waitMs, 'timeout', (deadlineAtMs, settle) =>
      replica.tell({
        type: 'write',
        sequence,
        command: encoded,
        onBehalfOf,
        deadlineAtMs,
        settle: (result, isApplied) => {
          isKnown = isApplied;
          settle(result);
        },
      }),
    ).then((result) => {
      session.finish(request, isKnown);
      return result;
    });
  };

  return {
    view: machine.view,
    transact: async (transaction, { deadlineMs = WRITE_TIMEOUT_MS, onBehalfOf } = {}) => {
      const outcome = await write({ type: 'transaction', transaction }, deadlineMs, onBehalfOf);
      if (!outcome.ok) return outcome;
      assert(outcome.value.type === 'transaction', 'a transaction has a transaction result');
      return ok<TransactionResult>(outcome.value.result);
    },
    barrier: (deadlineMs) =>
      asked(deadlineMs, 'unavailable', (deadlineAtMs, settle) =>
        replica.tell({ type: 'barrier', deadlineAtMs, settle }),
      ),
    local: (maxAgeMs) => {
      const ageMs = freshness.ageMs(clock.monotonicMs());
      return ageMs <= maxAgeMs
        ? ok({ view: machine.view, ageMs })
        : failed(tooOld(ageMs, maxAgeMs));
    },
    watch: machine.watch,
    grantLease: async (ttlMs) => {
      const id = 1 + random.integer(LEASE_ID_LIMIT);
      const granted = await write({ type: 'grant-lease', id, ttlMs }, WRITE_TIMEOUT_MS);
      return granted.ok ? ok<Lease>({ id, ttlMs }) : granted;
    },
    keepLease: (lease, deadlineMs) =>
      asked(deadlineMs, 'unavailable', (deadlineAtMs, settle) =>
        replica.tell({ type: 'keep-lease', lease, deadlineAtMs, settle }),
      ),
    revokeLease: async (id) => {
      const ended = await write({ type: 'end-lease', id }, WRITE_TIMEOUT_MS);
      return ended.ok ? ok(undefined) : ended;
    },
    status: status.current,
    onStatus: status.onChange,
  };
}

function tooOld(ageMs: number, maxAgeMs: number): SkeinError {
  const age = Number.isFinite(ageMs)
    ? `may be ${Math.round(ageMs)} ms old`
    : 'is of unknown age: this peer has not reached a quorum since it started';
  return new SkeinError(
    'unavailable',
    `this peer's data ${age}, but the request allows at most ${maxAgeMs} ms: use a linearizable read, or try another peer`,
    { ageMs, maxAgeMs },
  );
}

const silent = (code: 'timeout' | 'unavailable'): SkeinError =>
  new SkeinError(
    code,
    "this peer's Raft replica did not respond: it has stopped, or is overloaded",
  );
