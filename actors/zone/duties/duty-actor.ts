// Leader election for one duty: takes its lock, runs the work while the lease is guaranteed, and stops before the lease
// expires.
//
//            lock free and this peer is best placed          lock taken
//    idle ------------------------------------> acquiring ----------------> holding
//     ^                                            | refused, failed           |
//     +--------------------------------------------+                           |
//     +------------------------------------------------------------------------+
//        lock gone or of another, lease not renewed in time, work ended: the work is stopped, then the lease ended
//
// When the lag of the zone changes, a holder moves its lock to a lease with another term, and renews both meanwhile.

import { absentKey, watchKey } from '../../../consensus/index.ts';
import type { Compare, Lease, Store, Transaction } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import {
  untilSharedWakeup,
  type Actor,
  type ActorRef,
  type Context,
  type Result,
} from '../../../runtime/index.ts';
import { parseAddress, unreachable } from '../../../runtime/index.ts';
import {
  dutyKey,
  dutyLockRecords,
  lockCompare,
  parseHolder,
  type DutyDefinition,
  type DutyLock,
} from './duty.ts';
import { DUTY_LEASE_MS, INITIAL_TERM, nextLeaseTerm, type LeaseTerm } from './lease-term.ts';
import { dutyCandidates, leaderLastOrder } from './placement.ts';

/** The interval of renewals, as a fraction of the lease's term. So there are three attempts within a term. */
const RENEW_FRACTION = 1 / 4;
/** Their timeout. Attempts overlap, because the late answer of an overloaded leader still extends the lease. */
const RENEW_TIMEOUT_FRACTION = 3 / 4;
/**
 * Work stops this fraction of the term before the lease may expire at the leader, because clocks drift and turns take
 * time.
 */
const SAFETY_FRACTION = 1 / 10;
const RETRY_MS = 300;
/** If the lock stays free, the peer of rank n takes the duty after n times this delay. */
const TAKEOVER_DELAY_MS = 1_000;

export interface DutyArguments {
  readonly definition: DutyDefinition;
  readonly store: Store;
  readonly mesh: Pick<Mesh, 'self' | 'members' | 'onMember'>;
  /** The shortest term of the lease. Default: `DUTY_LEASE_MS`. */
  readonly leaseMs?: number | undefined;
}

export type DutyMessage =
  /** Gives up the duty permanently, because the peer leaves or closes. */
  | { readonly type: 'resign' }
  /** Releases the duty if it is held, so that a better placed peer takes it. */
  | { readonly type: 'hand-over' }
  | { readonly type: 'reconcile' }
  | { readonly type: 'stand-in' }
  | {
      readonly type: 'granted';
      readonly askedAtMs: number;
      readonly outcome: Result<Lease>;
    }
  | { readonly type: 'taken'; readonly isOurs: boolean }
  | { readonly type: 'renew'; readonly leaseId: number }
  | {
      readonly type: 'renewed';
      readonly leaseId: number;
      readonly askedAtMs: number;
      readonly outcome: Result<Lease>;
    }
  | { readonly type: 'expired' }
  | { readonly type: 'revoked'; readonly isDone: boolean };

interface Tenure extends Lease {
  /** The end of the lease by the monotonic clock. The duty's work always stops before this time. */
  readonly validUntilMs: number;
}

interface DutyState {
  readonly args: DutyArguments;
  readonly unsubscribe: () => void;
  readonly phase: 'idle' | 'acquiring' | 'holding' | 'resigned';
  /** The lease of the lock and, during a change of the term, the lease to which the lock is moving. */
  readonly leases: readonly Tenure[];
  /** Whether a lease was requested and the answer is outstanding. */
  readonly isGranting: boolean;
  readonly term: LeaseTerm;
  readonly lock?: DutyLock;
  readonly work?: ActorRef<never>;
  /** Whether the timer for taking over a free duty is running, which must not be restarted by each check. */
  readonly standingIn: boolean;
}

type DutyContext = Context<DutyMessage>;

const CHECK: DutyMessage = { type: 'reconcile' };

function idle(state: DutyState): DutyState {
  const { args, unsubscribe, standingIn, term } = state;
  return { args, unsubscribe, standingIn, term, phase: 'idle', leases: [], isGranting: false };
}

const tenureOf = ({ id, ttlMs }: Lease, askedAtMs: number): Tenure => ({
  id,
  ttlMs,
  validUntilMs: askedAtMs + ttlMs * (1 - SAFETY_FRACTION),
});

const renewAfter = (delayMs: number, leaseId: number, ctx: DutyContext): void =>
  ctx.after(`renew ${leaseId}`, delayMs, { type: 'renew', leaseId });

/** The lock may be attached to any of these leases, so the work must stop before the earliest lease can expire. */
function holdWith(state: DutyState, leases: readonly Tenure[], ctx: DutyContext): DutyState {
  const untilMs = Math.min(...leases.map(({ validUntilMs }) => validUntilMs));
  const leftMs = untilMs - ctx.clock.monotonicMs();
  if (leftMs <= 0)
    return retry(giveUp({ ...state, leases }, 'the lease was renewed too late', ctx), ctx);
  ctx.after('expired', leftMs, { type: 'expired' });
  return { ...state, leases };
}

/** Renewals are due at multiples of their interval, so that those of all duties share one wake-up and one packet. */
function scheduleRenewal({ id, ttlMs }: Tenure, ctx: DutyContext): void {
  renewAfter(untilSharedWakeup(ctx.clock, ttlMs * RENEW_FRACTION), id, ctx);
}

function revoke(state: DutyState, leaseId: number, ctx: DutyContext): void {
  ctx.cancel(`renew ${leaseId}`);
  ctx.run(
    () => state.args.store.revokeLease(leaseId),
    ({ ok: isDone }) => ({ type: 'revoked', isDone }),
  );
}

/** Stops the work first, then releases the lease. */
function giveUp(state: DutyState, reason: string, ctx: DutyContext): DutyState {
  if (state.work !== undefined) ctx.stop(state.work);
  ctx.cancel('expired');
  if (state.lock !== undefined) {
    ctx.log.info('duty released', { duty: state.args.definition.name, why: reason });
  }
  for (const { id } of state.leases) revoke(state, id, ctx);
  return idle(state);
}

function withCurrentTerm(state: DutyState, ctx: DutyContext): DutyState {
  const { lagMs = 0 } = state.args.store.status();
  return {
    ...state,
    term: nextLeaseTerm(state.term, lagMs, ctx.clock.monotonicMs(), state.args.leaseMs),
  };
}

function requestLease(state: DutyState, ctx: DutyContext): DutyState {
  const askedAtMs = ctx.clock.monotonicMs();
  ctx.run(
    () => state.args.store.grantLease(state.term.ttlMs),
    (outcome) => ({ type: 'granted', askedAtMs, outcome }),
  );
  return { ...state, isGranting: true };
}

const acquire = (state: DutyState, ctx: DutyContext): DutyState =>
  requestLease({ ...withCurrentTerm(idle(state), ctx), phase: 'acquiring' }, ctx);

/** Binds the lock to a lease if the comparisons hold. */
function lockTransaction(
  args: DutyArguments,
  leaseId: number,
  compare: readonly Compare[],
): Transaction {
  const put = dutyLockRecords.at(args.definition.name).put({ peer: args.mesh.self, leaseId });
  return { compare, success: [{ ...put, lease: leaseId }] };
}

/**
 * Moves the lock from the first lease to the second. Its create revision, which is the fencing token, stays the same.
 */
function moveLock({ args, lock, leases: [from, to] }: DutyState, ctx: DutyContext): void {
  if (lock === undefined || from === undefined || to === undefined) return;
  const isUnmoved: Compare = { target: 'lease', key: lock.key, is: '=', to: from.id };
  ctx.run(
    () => args.store.transact(lockTransaction(args, to.id, [lockCompare(lock), isUnmoved])),
    () => CHECK,
  );
}

/** Releases the first lease once the lock is seen on the second. */
function finishMove(state: DutyState, lockLease: number, ctx: DutyContext): DutyState {
  const [from, to] = state.leases;
  if (from === undefined || to?.id !== lockLease) return state;
  revoke(state, from.id, ctx);
  return holdWith(state, [to], ctx);
}

/** Called when the lock is or may be free. Takes the lock now, or later if no peer with a better rank takes it. */
function checkFreeLock(state: DutyState, ctx: DutyContext): DutyState {
  const { definition, mesh, store } = state.args;
  if (definition.need?.exists() === false) return state;
  const leader = definition.isMovable === true ? store.status().leader : undefined;
  const rank = leaderLastOrder(definition.name, dutyCandidates(state.args), leader).indexOf(
    mesh.self,
  );
  if (rank === 0) return acquire(state, ctx);
  if (state.standingIn) return state;
  ctx.after('stand-in', rank * TAKEOVER_DELAY_MS, { type: 'stand-in' });
  return { ...state, standingIn: true };
}

function checkLock(state: DutyState, ctx: DutyContext): DutyState {
  const entry = state.args.store.view.get(dutyKey(state.args.definition.name));
  if (state.phase === 'holding') {
    const isOurs = entry !== undefined && entry.createRevision === state.lock?.createRevision;
    if (isOurs) return finishMove(state, entry.lease, ctx);
    return checkLock(giveUp(state, 'the lock was lost', ctx), ctx);
  }
  if (state.phase !== 'idle') return state;
  if (entry === undefined) return checkFreeLock(state, ctx);
  ctx.cancel('stand-in');
  const holder = parseHolder(entry.value);
  // The lock was left by an earlier run of this peer. Its lease is no longer renewed, so revoke it instead of waiting
  // for it to expire.
  if (holder?.peer === state.args.mesh.self) {
    revoke(state, holder.leaseId, ctx);
    ctx.after('reconcile', DUTY_LEASE_MS, CHECK);
  }
  return { ...state, standingIn: false };
}

function granted(
  before: DutyState,
  { outcome, askedAtMs }: Extract<DutyMessage, { type: 'granted' }>,
  ctx: DutyContext,
): DutyState {
  // A lease request from an earlier attempt to hold the duty may be answered late. Only the first response is used.
  if (!before.isGranting) {
    if (outcome.ok) revoke(before, outcome.value.id, ctx);
    return before;
  }
  const state = { ...before, isGranting: false };
  if (!outcome.ok) return retry(state, ctx);
  const { args } = state;
  const tenure = tenureOf(outcome.value, askedAtMs);
  if (state.phase === 'holding') {
    scheduleRenewal(tenure, ctx);
    const moving = holdWith(state, [...state.leases, tenure], ctx);
    moveLock(moving, ctx);
    return moving;
  }
  const isFree: Compare = absentKey(dutyKey(args.definition.name));
  ctx.run(
    () => args.store.transact(lockTransaction(args, tenure.id, [isFree])),
    (written) => ({ type: 'taken', isOurs: written.ok && written.value.succeeded }),
  );
  return { ...state, leases: [tenure] };
}

function taken(state: DutyState, wasFree: boolean, ctx: DutyContext): DutyState {
  const { args } = state;
  const [tenure] = state.leases;
  if (state.phase !== 'acquiring' || tenure === undefined) return state;
  const key = dutyKey(args.definition.name);
  const entry = args.store.view.get(key);
  const isOurs = wasFree && entry?.lease === tenure.id;
  const leftMs = tenure.validUntilMs - ctx.clock.monotonicMs();
  if (!isOurs || leftMs <= 0) return retry(giveUp(state, 'the lock was not acquired', ctx), ctx);
  const lock = { key, createRevision: entry.createRevision };
  const work = args.definition.spawn(ctx.spawn, lock);
  scheduleRenewal(tenure, ctx);
  ctx.after('expired', leftMs, { type: 'expired' });
  ctx.log.info('duty taken', { duty: args.definition.name, fence: lock.createRevision });
  return { ...state, phase: 'holding', lock, work };
}

function renew(before: DutyState, leaseId: number, ctx: DutyContext): DutyState {
  const { args, leases, isGranting } = before;
  const lease = leases.find(({ id }) => id === leaseId);
  if (lease === undefined) return before;
  scheduleRenewal(lease, ctx);
  const askedAtMs = ctx.clock.monotonicMs();
  ctx.run(
    () => args.store.keepLease(leaseId, lease.ttlMs * RENEW_TIMEOUT_FRACTION),
    (outcome) => ({ type: 'renewed', leaseId, askedAtMs, outcome }),
  );
  const state = withCurrentTerm(before, ctx);
  const isChangeDue = leases.length === 1 && !isGranting && lease.ttlMs !== state.term.ttlMs;
  return isChangeDue ? requestLease(state, ctx) : state;
}

function renewed(
  state: DutyState,
  { leaseId, askedAtMs, outcome }: Extract<DutyMessage, { type: 'renewed' }>,
  ctx: DutyContext,
): DutyState {
  const index = state.leases.findIndex(({ id }) => id === leaseId);
  if (index === -1) return state;
  if (!outcome.ok) {
    if (outcome.error.code === 'not-found') {
      return retry(giveUp(state, 'the lease has expired', ctx), ctx);
    }
    renewAfter(RETRY_MS, leaseId, ctx);
    return state;
  }
  const tenure = tenureOf(outcome.value, askedAtMs);
  if (tenure.validUntilMs < state.leases[index]!.validUntilMs) return state;
  // Retry an unfinished move of the lock to a new lease, because its write may have failed.
  moveLock(state, ctx);
  return holdWith(state, state.leases.with(index, tenure), ctx);
}

function retry(state: DutyState, ctx: DutyContext): DutyState {
  ctx.after('reconcile', RETRY_MS + ctx.random.integer(RETRY_MS), CHECK);
  return state.phase === 'acquiring' ? idle(state) : state;
}

/** Competes for one duty on this peer. Start one for each duty on every peer. */
export const dutyActor: Actor<DutyMessage, DutyState, DutyArguments> = {
  start: (args, ctx) => {
    const wake = (): void => ctx.self.tell(CHECK);
    const key = dutyKey(args.definition.name);
    const view = args.store.view;
    const stopWatch = watchKey(args.store, key, wake);
    const stopMembers = args.mesh.onMember((event) => {
      // A lock that is held moves only when its holder hands it over (`balancer-actor.ts`).
      if (event.type === 'status' && view.get(key) === undefined) wake();
    });
    const stopNeed = args.definition.need?.watch(wake);
    wake();
    return {
      args,
      phase: 'idle',
      leases: [],
      isGranting: false,
      term: INITIAL_TERM,
      standingIn: false,
      unsubscribe: () => {
        stopWatch();
        stopMembers();
        stopNeed?.();
      },
    };
  },
  receive: (state, message, ctx) => {
    if (state.phase === 'resigned') return state;
    switch (message.type) {
      case 'reconcile':
        return checkLock(state, ctx);
      case 'stand-in': {
        const entry = state.args.store.view.get(dutyKey(state.args.definition.name));
        const rested = { ...state, standingIn: false };
        return state.phase === 'idle' && entry === undefined ? acquire(rested, ctx) : rested;
      }
      case 'granted':
        return granted(state, message, ctx);
      case 'taken':
        return taken(state, message.isOurs, ctx);
      case 'renew':
        return renew(state, message.leaseId, ctx);
      case 'renewed':
        return renewed(state, message, ctx);
      case 'expired':
        return state.phase === 'holding'
          ? retry(giveUp(state, 'the lease was not renewed in time', ctx), ctx)
          : state;
      case 'revoked':
        // The watch reports a lock that went with its lease. Checking here would retry a refused lock without a pause.
        // Without a Raft leader the revocation fails at once, so wait before trying again.
        return message.isDone ? state : retry(state, ctx);
      case 'hand-over':
        return state.phase === 'holding'
          ? giveUp(state, 'another peer is better placed', ctx)
          : state;
      case 'resign':
        ctx.cancel('reconcile');
        ctx.cancel('stand-in');
        return { ...giveUp(state, 'this peer is resigning', ctx), phase: 'resigned' };
      default:
        return unreachable(message);
    }
  },
  signal: (state, signal, ctx) => {
    // The work ended by itself. A holder without work would block the duty for all peers, so it is released.
    if (signal.type !== 'child-stopped' || state.work === undefined) return state;
    const current = parseAddress(state.work.address)?.path.split('/').at(-1);
    if (signal.name !== current) return state;
    return retry(giveUp(state, 'the work ended', ctx), ctx);
  },
  stopped: (state) => state.unsubscribe(),
};
