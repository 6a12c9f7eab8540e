// Runs a controller: queues the keys of changed objects, reconciles each with pure code, and writes the plan.
//
//   view.watch --> inbox --> queue --> reconcile (pure) --> Objects.write + lock  --> done
//                              ^              ^-- refused pods ---+
//                              |                                  | conflict, unavailable
//                              +---------- backoff, requeue ------+

import { unreachable, type Actor, type Context, type Result } from '../../../runtime/index.ts';
import type { KindId } from '../../kinds/kinds.ts';
import {
  createCongestionWindow,
  TARGET_DELAY_MS,
  type CongestionWindow,
  type WindowLimits,
} from '../../objects/congestion-window.ts';
import type { Objects, ProposedWrite, RefusedWrite } from '../../objects/objects.ts';
import type { DutyDefinition, DutyNeed, DutyLock } from './duty.ts';
import { WORK_SUPERVISION, lockCompare, workName } from './duty.ts';
import { createsInTerminatingNamespace, validPlan } from './plan-rules.ts';
import { noteWrites, refusalNotes } from './event-notes.ts';
import { HALVINGS_LIMIT } from './plan-size.ts';
import { repeatableRandom } from './repeatable-random.ts';
import { failurePlan, recoveryWrites } from './sync-failure.ts';
import { createWorkQueue, type WorkQueue } from './work-queue.ts';
import { hasKeys, type Controller, type Moment, type Plan } from './controller.ts';
import { pauseAfterWrite } from '../../objects/write-pace.ts';

/** The number of concurrent writes, each for a different key. */
const IN_FLIGHT: WindowLimits = { min: 1, max: 32, targetMs: TARGET_DELAY_MS.controller };
/** The maximum number of keys reconciled in one turn, so that other actors get to run. */
const KEYS_PER_TURN = 16;
/** A turn takes no further key after it has read this many objects. */
const OBJECTS_PER_TURN = 100;
/** The maximum number of concurrent writes that wait for webhooks. They do not block other writes. */
const WAITING_LIMIT = 256;
/**
 * A key whose reconciliation has read this many objects, such as all Nodes of a large zone, has a cooldown. Otherwise a
 * change to each of those objects would cost quadratic time.
 */
const EXPENSIVE_OBJECTS = 2_000;
const COOLDOWN_MS = 500;

export interface ControllerArguments {
  readonly controller: Controller;
  readonly objects: Objects;
  readonly lock: DutyLock;
}

export type ControllerMessage =
  | { readonly type: 'work' }
  | { readonly type: 'due'; readonly key: string }
  | { readonly type: 'cooled'; readonly key: string }
  /** The write of this key waits for a webhook. */
  | { readonly type: 'waits'; readonly key: string }
  | {
      readonly type: 'written';
      readonly key: string;
      readonly requeueAfterMs: number | undefined;
      readonly sentAtMs: number;
      readonly outcome: Result<unknown>;
    };

interface ControllerState {
  readonly args: ControllerArguments;
  readonly queue: WorkQueue;
  readonly window: CongestionWindow;
  /** The keys whose writes wait for webhooks. */
  readonly waiting: Set<string>;
  /** For each key that has work left, how many of its plans were too large. */
  readonly tooLarge: Map<string, number>;
  /** The keys in their cooldown, and whether each has become due meanwhile. */
  readonly cooling: Map<string, boolean>;
  /** The earliest time for the next write of each paced key, in the order of their last writes. */
  readonly paces: Map<string, number>;
  /** The rest of `allKeys`, while some are not queued yet. */
  listing: Iterator<string> | undefined;
  readonly wake: () => void;
  readonly awake: () => void;
  readonly unsubscribe: () => void;
}

type ControllerContext = Context<ControllerMessage>;

const listKeys = ({ controller, objects }: ControllerArguments): Iterator<string> =>
  controller.allKeys(objects.view)[Symbol.iterator]();

function start(args: ControllerArguments, ctx: ControllerContext): ControllerState {
  const { controller, objects } = args;
  const queue = createWorkQueue();
  let isAwake = false;
  // Changes are added to the queue directly, which removes duplicates, and the actor is woken once. So a burst of
  // changes cannot fill its mailbox.
  const wake = (): void => {
    if (!isAwake) ctx.self.tell({ type: 'work' });
    isAwake = true;
  };
  const concerned = (keys: Iterable<string>): void => {
    for (const key of keys) queue.add(key);
    if (queue.waiting() > 0) wake();
  };
  const concernsAll = (): void => {
    queue.addAll();
    wake();
  };
  const stopObjects = objects.view.watch(controller.kinds, (change) => {
    concerned(controller.keysOf(change, objects.view));
    if (controller.concernsAll?.(change) === true) concernsAll();
  });
  const stopRecords = controller.watchRecords?.(objects.view, concerned, concernsAll);
  wake();
  const unsubscribe = (): void => {
    stopObjects();
    stopRecords?.();
  };
  return {
    args,
    queue,
    window: createCongestionWindow(IN_FLIGHT),
    waiting: new Set(),
    tooLarge: new Map(),
    cooling: new Map(),
    paces: new Map(),
    listing: listKeys(args),
    wake,
    unsubscribe,
    awake: () => (isAwake = false),
  };
}

function requeue(key: string, delayMs: number, ctx: ControllerContext): void {
  ctx.after(`due ${key}`, delayMs, { type: 'due', key });
}

/** Computes a plan, or computes it again without the pods that admission refused. */
type Decide = (refusedPods?: Moment['refusedPods']) => Plan;

const isNewPod = ({ write: { type, kind } }: RefusedWrite): boolean =>
  type === 'create' && kind === 'Pod';

function write(
  state: ControllerState,
  key: string,
  decided: Plan,
  decide: Decide,
  ctx: ControllerContext,
): void {
  const { controller, objects, lock } = state.args;
  const behalf = { type: 'duty', duty: controller.name } as const;
  const isOurs = lockCompare(lock);
  const proposed = ({ writes, notes = [], also }: Plan): ProposedWrite => {
    const moment = { nowMs: ctx.clock.wallMs(), random: ctx.random };
    const eventWrites = noteWrites(objects.view, notes, controller.name, moment).filter(
      (note) => !createsInTerminatingNamespace(note, objects.view),
    );
    const compare = [isOurs, ...(also?.compare ?? [])];
    return { writes: [...writes, ...eventWrites], also: { compare, success: also?.success ?? [] } };
  };
  let plan = decided;
  const { writes, also } = proposed(plan);
  const waits = (): void => ctx.self.tell({ type: 'waits', key });
  const without = (refused: readonly RefusedWrite[]): ProposedWrite | undefined => {
    if (!refused.every(isNewPod)) return undefined;
    plan = decide(new Map(refused.map(({ write: one, why }) => [one.object.metadata!.uid!, why])));
    return proposed(plan);
  };
  const sentAtMs = ctx.clock.monotonicMs();
  ctx.run(
    async () => {
      const written = await objects.write(writes, also, behalf, { waits, without });
      const refusals = written.ok ? [] : refusalNotes(written.error, plan.writes, objects.view);
      const now = { nowMs: ctx.clock.wallMs(), random: ctx.random };
      const eventWrites = noteWrites(objects.view, refusals, controller.name, now);
      if (eventWrites.length > 0) {
        await objects.write(eventWrites, { compare: [isOurs], success: [] }, behalf);
      }
      return written;
    },
    (outcome) => ({ type: 'written', key, requeueAfterMs: plan.requeueAfterMs, sentAtMs, outcome }),
  );
}

function settle(
  state: ControllerState,
  key: string,
  requeueAfterMs: number | undefined,
  ctx: ControllerContext,
): void {
  state.queue.succeeded(key);
  state.queue.done(key);
  if (requeueAfterMs !== undefined) requeue(key, requeueAfterMs, ctx);
}

function isEmpty(plan: Plan): boolean {
  return (
    plan.writes.length === 0 &&
    (plan.notes ?? []).length === 0 &&
    (plan.also?.success ?? []).length === 0
  );
}

/** A key whose reconciliation throws is retried with a backoff, and the other keys go on. */
function decideOrReport(
  state: ControllerState,
  key: string,
  decide: Decide,
  ctx: ControllerContext,
): Plan | undefined {
  try {
    return ctx.processing(key, decide);
  } catch (thrown) {
    const { message, stack } = thrown instanceof Error ? thrown : new Error(String(thrown));
    ctx.log.error('a controller failed to reconcile an object', { key, why: message, stack });
    state.queue.done(key);
    requeue(key, state.queue.backoffMs(key, ctx.random), ctx);
    reportFailure(state, key, message, ctx);
    return undefined;
  }
}

function reportFailure(
  { args: { controller, objects, lock } }: ControllerState,
  key: string,
  why: string,
  ctx: ControllerContext,
): void {
  const moment = { nowMs: ctx.clock.wallMs(), random: ctx.random };
  const { writes, notes = [] } = failurePlan(controller, key, why, objects.view, moment.nowMs);
  const also = { compare: [lockCompare(lock)], success: [] };
  // The object may be too large for one more condition, so its Event is written separately.
  for (const some of [writes, noteWrites(objects.view, notes, controller.name, moment)]) {
    if (some.length > 0) void objects.write(some, also, { type: 'duty', duty: controller.name });
  }
}

/** Queues the next of all keys. Few are queued at a time, so that changes do not wait behind them. */
function queueListed(state: ControllerState): void {
  const { queue, listing } = state;
  for (let left = KEYS_PER_TURN - queue.waiting(); listing !== undefined && left > 0; left--) {
    const next = listing.next();
    if (next.done === true) return void (state.listing = undefined);
    queue.add(next.value);
  }
}

function work(state: ControllerState, ctx: ControllerContext): void {
  const { queue, args } = state;
  const { controller, objects } = args;
  state.awake();
  ctx.endTurn();
  const readLimit = objects.view.objectsRead() + OBJECTS_PER_TURN;
  const inFlightLimit = state.window.size(ctx.clock.monotonicMs());
  queueListed(state);
  for (let handled = 0; handled < KEYS_PER_TURN; handled++) {
    if (handled > 0 && objects.view.objectsRead() >= readLimit) break;
    const waiting = state.waiting.size;
    if (queue.working() - waiting >= inFlightLimit || waiting >= WAITING_LIMIT) return;
    const key = queue.take();
    if (key === undefined) break;
    if (state.cooling.has(key)) {
      state.cooling.set(key, true);
      queue.done(key);
      continue;
    }
    ctx.cancel(`due ${key}`);
    const readBefore = objects.view.objectsRead();
    const nowMs = ctx.clock.wallMs();
    const random = repeatableRandom(ctx.random);
    const decide: Decide = (refusedPods) => {
      const moment = { nowMs, random: random(), refusedPods, tooLarge: state.tooLarge.get(key) };
      const plan = validPlan(controller.reconcile(objects.view, key, moment), objects.view, nowMs);
      if (!isEmpty(plan)) return plan;
      state.tooLarge.delete(key);
      return { ...plan, writes: recoveryWrites(controller, key, objects.view) };
    };
    const plan = decideOrReport(state, key, decide, ctx);
    if (plan === undefined) continue;
    const isUnfinished = (plan.requeueAfterMs ?? Infinity) < COOLDOWN_MS;
    const isExpensive = objects.view.objectsRead() - readBefore >= EXPENSIVE_OBJECTS;
    // A plan that creates objects may be one batch of many, so no pause follows it.
    const isPaced =
      controller.isPaced === true &&
      plan.writes.length > 0 &&
      plan.writes.every(({ type }) => type !== 'create');
    const pauseMs = isPaced ? pauseAfterWrite(state.paces, key, ctx.clock.monotonicMs()) : 0;
    const cooldownMs = isExpensive ? COOLDOWN_MS : pauseMs;
    if (!isUnfinished && cooldownMs > 0) {
      state.cooling.set(key, false);
      ctx.after(`cooled ${key}`, cooldownMs, { type: 'cooled', key });
    }
    if (isEmpty(plan)) settle(state, key, plan.requeueAfterMs, ctx);
    else write(state, key, plan, decide, ctx);
  }
  const isDrained = queue.waiting() === 0 && state.listing === undefined;
  if (isDrained && queue.takeOverflow()) state.listing = listKeys(args);
  if (queue.waiting() > 0 || state.listing !== undefined) state.wake();
}

function written(
  state: ControllerState,
  message: Extract<ControllerMessage, { type: 'written' }>,
  ctx: ControllerContext,
): void {
  const { key, outcome, sentAtMs } = message;
  const hasWaited = state.waiting.delete(key);
  if (outcome.ok) {
    const used = state.queue.working() - state.waiting.size;
    if (!hasWaited) state.window.record({ sentAtMs, doneAtMs: ctx.clock.monotonicMs(), used });
    settle(state, key, message.requeueAfterMs, ctx);
  } else {
    const delayMs = state.queue.backoffMs(key, ctx.random);
    const { code, message: error } = outcome.error;
    const isOld = code === 'conflict' || code === 'not-found';
    if (isOld) ctx.log.debug('reconciled from a stale revision', { key, delayMs });
    else ctx.log.warn("failed to write a controller's changes", { key, code, why: error, delayMs });
    if (code === 'too-large') {
      const count = (state.tooLarge.get(key) ?? 0) + 1;
      state.tooLarge.set(key, count);
      if (count > HALVINGS_LIMIT) reportFailure(state, key, error, ctx);
    }
    state.queue.done(key);
    requeue(key, delayMs, ctx);
  }
  state.wake();
}

/** Runs one controller, as a child of the duty's actor. */
export const controllerActor: Actor<ControllerMessage, ControllerState, ControllerArguments> = {
  start,
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'work':
        work(state, ctx);
        return state;
      case 'due':
        state.queue.add(message.key);
        state.wake();
        return state;
      case 'cooled':
        if (state.cooling.get(message.key) === true) state.queue.add(message.key);
        state.cooling.delete(message.key);
        state.wake();
        return state;
      case 'waits':
        state.waiting.add(message.key);
        state.wake();
        return state;
      case 'written':
        written(state, message, ctx);
        return state;
      default:
        return unreachable(message);
    }
  },
  stopped: (state) => state.unsubscribe(),
};

/**
 * Decides whether the controller's duty is needed. Looks for a key once; after that, the first object of an awaited
 * kind makes the duty needed.
 */
function needOf(controller: Controller, awaited: readonly KindId[], { view }: Objects): DutyNeed {
  let isNeeded: boolean | undefined;
  return {
    exists: () => (isNeeded ??= hasKeys(controller, view)),
    watch: (changed) =>
      view.watch(awaited, ({ object }) => {
        if (isNeeded === true || object === undefined) return;
        isNeeded = true;
        changed();
      }),
  };
}

/** The duty that runs `controller`. If `allKeys` throws, it restarts from the view, at most five times a minute. */
export function controllerDuty(controller: Controller, objects: Objects): DutyDefinition {
  return {
    name: controller.name,
    writes: controller.writes,
    isMovable: true,
    ...(controller.awaits && { need: needOf(controller, controller.awaits, objects) }),
    spawn: (spawn, lock) =>
      spawn(
        workName(controller.name, lock),
        controllerActor,
        { controller, objects, lock },
        WORK_SUPERVISION,
      ),
  };
}
