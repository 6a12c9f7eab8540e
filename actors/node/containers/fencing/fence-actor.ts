// Fencing: holds the lease of this node's single writers, and gives the engine the deadline at which they must be dead.
//
//   no writer needs it --one is bound--> asking --granted--> holding --renewed every second--> holding
//                                          ^                    | no quorum for too long: the engine stops the pods
//                                          +--------------------+

import { asSkeinError, failed, ok, SkeinError, unreachable } from '../../../../runtime/index.ts';
import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import {
  extensionKey,
  fenceKey,
  isMarkedSingleWriter,
  isUnfenced,
  leaseKeys,
} from '../../../kinds/pod/single-writer.ts';
import { evictionPolicy } from '../../../objects/replication/eviction-policy.ts';
import {
  commitUnfenced,
  leasedWriters,
  liftDeadline,
  needsNoLease,
  setDeadline,
  uidOf,
  writersHere,
  type FenceArgs,
} from './writer-deadlines.ts';
import {
  heldLease,
  ownLeaseId,
  putLease,
  RENEW_INTERVAL_MS,
  renewalTimeoutMs,
  takeLease,
  type HeldLease,
} from './writer-lease.ts';

export type FenceMessage =
  | { readonly type: 'reconcile' }
  /** A single writer of this node has changed. */
  | { readonly type: 'writer-changed' }
  /** A container of this pod is about to start; `settle` is called when the start is allowed or refused. */
  | { readonly type: 'guard'; readonly uid: string; readonly settle: Settle }
  /** The peer stops: the actor sets no more deadlines and lets nothing start. */
  | { readonly type: 'retire'; readonly settle: (held: HeldLease | undefined) => void }
  | { readonly type: 'answered'; readonly outcome: Result<HeldLease> }
  | { readonly type: 'caught-up'; readonly outcome: Result<unknown> }
  | { readonly type: 'armed'; readonly uid: string; readonly outcome: Result<unknown> };

type Settle = (guarded: Result<void>) => void;

interface FenceState {
  readonly args: FenceArgs;
  readonly held: HeldLease | undefined;
  readonly isAsking: boolean;
  /**
   * Whether this run of the peer has had an up-to-date view of the store. Until then, the zone may have moved a pod off
   * this node without the peer knowing.
   */
  readonly hasCaughtUp: boolean;
  readonly isRetired: boolean;
  /** Whether the next reconciliation has a timer. A node without single writers has none. */
  readonly isTimed: boolean;
  readonly stopWatch: () => void;
  /** Container starts that wait for the zone's confirmation; at most one per container on this node. */
  readonly waiting: readonly {
    readonly uid: string;
    readonly settle: Settle;
    readonly sinceMs: number;
  }[];
}

type ActorContext = Context<FenceMessage>;

const RETRY_MS = 250;
/** Regular renewals resume when this much time is left of the extended lease for a restart. */
const EXTENSION_LEFT_MS = 60_000;
const BARRIER_TIMEOUT_MS = 3_000;
/** If the zone does not answer, a start fails after this time and is tried again. */
const START_TIMEOUT_MS = 10_000;

export const fenceActor: Actor<FenceMessage, FenceState, FenceArgs> = {
  start: (args, ctx) => {
    ctx.self.tell({ type: 'reconcile' });
    const stopWatch = args.objects.view.watch(['Pod'], ({ object }) => {
      const pod = object as Stored<'Pod'> | undefined;
      if (pod?.spec?.nodeName === args.node && isMarkedSingleWriter(pod))
        ctx.self.tell({ type: 'writer-changed' });
    });
    const flags = { isAsking: false, hasCaughtUp: false, isRetired: false, isTimed: false };
    return { args, held: undefined, ...flags, waiting: [], stopWatch };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'reconcile':
        return reconcile(state, ctx);
      case 'writer-changed':
        // Not at once: until its volume is bound, a new local writer looks as if it needed a lease.
        if (!state.isTimed) ctx.after('reconcile', RENEW_INTERVAL_MS, { type: 'reconcile' });
        return { ...state, isTimed: true };
      case 'guard': {
        const { uid, settle } = message;
        const waiting = [...state.waiting, { uid, settle, sinceMs: ctx.clock.monotonicMs() }];
        const next = admitStarts({ ...state, waiting }, ctx);
        return next.waiting.length === 0 ? next : reconcile(next, ctx);
      }
      case 'retire':
        message.settle(state.held ?? state.args.extension);
        return { ...state, isRetired: true };
      case 'answered':
        return handleLeaseResult({ ...state, isAsking: false }, message.outcome, ctx);
      case 'caught-up':
        return message.outcome.ok ? admitStarts({ ...state, hasCaughtUp: true }, ctx) : state;
      case 'armed': {
        const { uid, outcome } = message;
        if (!outcome.ok && !['not-found', 'conflict'].includes(outcome.error.code)) {
          ctx.log.warn(
            'failed to extend the deadline of a single writer; it may be stopped at its current deadline',
            {
              pod: uid,
              why: outcome.error.message,
            },
          );
        }
        return state;
      }
      default:
        return unreachable(message);
    }
  },
  stopped: ({ waiting, stopWatch }) => {
    stopWatch();
    const why = new SkeinError('unavailable', 'the fencing actor of this node is restarting');
    for (const { settle } of waiting) settle(failed(why));
  },
};

/** Lifts the deadlines of local writers, and requests or renews the lease while another writer needs it. */
function reconcile(before: FenceState, ctx: ActorContext): FenceState {
  if (before.isRetired) return before;
  const isTimed = before.waiting.length > 0 || writersHere(before.args).length > 0;
  const state = { ...before, isTimed };
  if (!isTimed) return state;
  ctx.after('reconcile', RENEW_INTERVAL_MS, { type: 'reconcile' });
  const { args, held } = state;
  // A renewal would replace the extended deadlines with short ones, while this run of the peer may still crash like the
  // previous run.
  const isExtended =
    args.sinceBootMs() < (args.extension?.killAtMs ?? -Infinity) - EXTENSION_LEFT_MS;
  if (isExtended && held === undefined && state.waiting.length === 0) return state;
  const next = { ...state, waiting: withoutTimedOut(state, ctx) };
  const local = writersHere(args).filter((pod) => needsNoLease(args, pod));
  if (local.length > 0 && !state.hasCaughtUp) {
    ctx.run(
      () => args.store.barrier(BARRIER_TIMEOUT_MS),
      (outcome) => ({ type: 'caught-up', outcome }),
    );
  }
  for (const pod of local) {
    ctx.run(
      () => liftDeadline(args, pod, ctx.clock.wallMs()),
      (outcome) => ({ type: 'armed', uid: uidOf(pod), outcome }),
    );
  }
  const isNeeded =
    next.waiting.some(({ uid }) => !isLocalWriter(args, uid)) ||
    leasedWriters(args).some((pod) => held !== undefined || !needsNoLease(args, pod));
  if (state.isAsking || !isNeeded) return next;
  ctx.run(
    () => requestLease(args, held),
    (outcome) => ({ type: 'answered', outcome }),
  );
  return { ...next, isAsking: true };
}

async function requestLease(
  args: FenceArgs,
  held: HeldLease | undefined,
): Promise<Result<HeldLease>> {
  const { store, node } = args;
  const askedAtMs = args.sinceBootMs();
  const ttlMs = evictionPolicy(store.view).writerLeaseSeconds * 1_000;
  if (held === undefined) {
    const taken = await takeLease(args, ttlMs);
    return taken.ok ? ok(heldLease(taken.value, fenceKey(node), askedAtMs)) : taken;
  }
  // After a change of the policy, the new lease is stored under the node's unused lease key, and the old lease is left
  // to expire.
  const freeKey = leaseKeys(node).find((key) => store.view.get(key) === undefined);
  if (held.ttlMs !== ttlMs && freeKey !== undefined) {
    const put = await putLease(args, freeKey, ttlMs, 0);
    if (put.ok) return ok(heldLease(put.value, freeKey, askedAtMs));
  }
  const renewed = await store.keepLease(held.id, renewalTimeoutMs(held.ttlMs));
  return renewed.ok ? ok(heldLease(renewed.value, held.key, askedAtMs)) : renewed;
}

/**
 * Refuses the container starts that have waited too long, with the reason, and returns the starts that keep waiting.
 */
function withoutTimedOut({ waiting }: FenceState, ctx: ActorContext): FenceState['waiting'] {
  const sinceMs = ctx.clock.monotonicMs() - START_TIMEOUT_MS;
  const sentence =
    'the pod is a single writer, and the zone has not confirmed that this node may run it: that needs a quorum';
  for (const each of waiting) {
    if (each.sinceMs <= sinceMs) each.settle(failed(new SkeinError('unavailable', sentence)));
  }
  return waiting.filter((each) => each.sinceMs > sinceMs);
}

function handleLeaseResult(
  state: FenceState,
  outcome: Result<HeldLease>,
  ctx: ActorContext,
): FenceState {
  if (state.isRetired) return state;
  if (!outcome.ok) {
    ctx.after('reconcile', RETRY_MS, { type: 'reconcile' });
    return outcome.error.code === 'not-found' ? { ...state, held: undefined } : state;
  }
  const { args } = state;
  const held = outcome.value;
  const next: FenceState = { ...state, held };
  if (!isHeld(next)) {
    ctx.self.tell({ type: 'reconcile' });
    return next;
  }
  const writers = leasedWriters(args);
  const armed = writers.map((pod) => setDeadline(args, held, pod));
  writers.forEach((pod, at) =>
    ctx.run(
      () => armed[at]!,
      (result) => ({ type: 'armed', uid: uidOf(pod), outcome: result }),
    ),
  );
  const extension = held.key === fenceKey(args.node) && ownLeaseId(args, extensionKey(args.node));
  if (typeof extension === 'number') {
    ctx.run(
      () => revokeOnceArmed(args, extension, armed),
      (result) => ({ type: 'armed', uid: '', outcome: result }),
    );
  }
  return admitStarts(next, ctx);
}

/** Revokes the extended lease for a restart as soon as no deadline relies on it, so that failover is fast again. */
async function revokeOnceArmed(
  { store }: FenceArgs,
  extension: number,
  armed: readonly Promise<Result<void>>[],
): Promise<Result<void>> {
  const results = await Promise.all(armed);
  if (results.length > 0 && results.every((one) => one.ok)) await store.revokeLease(extension);
  return ok(undefined);
}

/** Nothing starts once the graceful stop may have begun. */
const isHeld = ({ held, args }: FenceState): boolean =>
  held !== undefined && args.sinceBootMs() < held.killAtMs - held.stopWithinMs;

function isLocalWriter(args: FenceArgs, uid: string): boolean {
  const pod = args.objects.view.getByUid('Pod', uid);
  return pod !== undefined && needsNoLease(args, pod);
}

/** Lets the waiting container starts proceed whose preconditions the zone has confirmed. */
function admitStarts(state: FenceState, ctx: ActorContext): FenceState {
  const { args, held, hasCaughtUp, isRetired } = state;
  const isConfirmed = (uid: string): boolean =>
    !isRetired && (isLocalWriter(args, uid) ? hasCaughtUp : isHeld(state));
  const admitted = state.waiting.filter(({ uid }) => isConfirmed(uid));
  for (const { uid, settle } of admitted) {
    const lease = isLocalWriter(args, uid) ? undefined : held;
    ctx.run(
      async () => {
        const guarded = await mayStart(args, lease, uid, ctx.clock.wallMs()).catch(
          (error: unknown) => failed(asSkeinError(error)),
        );
        settle(guarded);
        return guarded;
      },
      (outcome) => ({ type: 'armed', uid, outcome }),
    );
  }
  return { ...state, waiting: state.waiting.filter((one) => !admitted.includes(one)) };
}

/**
 * Lets a pod start once it is certain to be killed at its deadline, or once the zone has recorded that the pod is not
 * fenced. `held` is undefined for a pod that needs no lease.
 */
async function mayStart(
  args: FenceArgs,
  held: HeldLease | undefined,
  uid: string,
  nowMs: number,
): Promise<Result<void>> {
  const pod = args.objects.view.getByUid('Pod', uid);
  const isOurs = pod?.spec?.nodeName === args.node && pod.metadata.deletionTimestamp === undefined;
  if (!isOurs) {
    const sentence = `pod ${uid} is no longer assigned to node ${args.node}: its containers may not start`;
    return failed(new SkeinError('not-found', sentence));
  }
  if (held === undefined) {
    const lifted = await liftDeadline(args, pod, nowMs);
    if (lifted.ok && args.zoneDeadlines?.governs(pod) === true)
      return args.zoneDeadlines.guard(pod);
    // Another write of the pod's status came first, perhaps of the same condition.
    const isOutdated = !lifted.ok && lifted.error.code === 'conflict';
    const hasNewer =
      args.objects.view.getByUid('Pod', uid)?.metadata.resourceVersion !==
      pod.metadata.resourceVersion;
    return isOutdated && hasNewer ? mayStart(args, held, uid, nowMs) : lifted;
  }
  const armed = await setDeadline(args, held, pod);
  if (armed.ok || armed.error.code !== 'unsupported') return armed;
  if (isUnfenced(pod)) return ok(undefined);
  const why = { reason: 'EngineHasNoFence', cause: armed.error.message };
  return commitUnfenced(args, pod, why, nowMs);
}
