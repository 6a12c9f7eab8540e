// The reconcile loop: an actor that runs one asynchronous step at a time, when it is woken and when the step asks for it.
//
//            wake, or the delay is over
//   idle ------------------------------> running --returns a delay, or none--> idle
//                                          |-- was woken meanwhile: runs again at once, so no change is missed
//                                          |-- throws a SkeinError: logged, and retried with a backoff
//                                          '-- throws anything else: the actor fails, and restarts with a backoff

import type { Actor, ActorRef, Context, Supervision } from './actor.ts';
import { SkeinError } from './errors.ts';
import { createPace } from './pace.ts';

/** The delay after a step has thrown a SkeinError. It doubles with each further one. */
const RETRY_MS = 500;
const RETRY_LIMIT_MS = 16_000;

/** A step may fail on one bad object each time. That must not end the peer, so the limit is out of reach. */
const SUPERVISION: Supervision = {
  directive: 'restart',
  maxRestarts: 1_000,
  withinMs: 60_000,
  backoffMs: 200,
};

/** The `spawn` of the actor system, or of the actor with which the loop ends. */
export type Spawn = Context<never>['spawn'];

export interface LoopControl {
  /** Runs the step soon, or again after the current step. Any number of calls cause one step. */
  readonly wake: () => void;
  /** Wakes the loop once there has been no further call for `delayMs`. */
  readonly debounce: (delayMs: number) => void;
  /** No step begins after this call. The signal of a running step aborts. */
  readonly stop: () => void;
}

export interface ReconcileLoop extends LoopControl {
  readonly ref: ActorRef<never>;
}

export interface StepContext extends LoopControl, Pick<Context<never>, 'clock' | 'random' | 'log'> {
  readonly signal: AbortSignal;
}

export interface LoopDefinition {
  /** Starts the watches that wake the loop, and returns the functions that stop them. Called again after a restart. */
  readonly watch?: (loop: LoopControl) => readonly (() => void)[];
  /** Resolves with the delay until the next step, or with undefined to wait until the loop is woken. */
  readonly step: (context: StepContext) => Promise<number | undefined>;
  /** The delay before the first step, unless the loop is woken earlier. Default: none. */
  readonly startAfterMs?: number;
}

type StepOutcome = { readonly delayMs: number | undefined } | { readonly thrown: unknown };

type LoopMessage =
  | { readonly type: 'wake' | 'stop' }
  | { readonly type: 'debounce'; readonly delayMs: number }
  | { readonly type: 'ended'; readonly outcome: StepOutcome };

interface LoopState {
  readonly stops: readonly (() => void)[];
  readonly isRunning: boolean;
  /** The number of consecutive steps that threw. */
  readonly failures: number;
}

const WAKE: LoopMessage = { type: 'wake' };

export function spawnLoop(spawn: Spawn, name: string, definition: LoopDefinition): ReconcileLoop {
  /** Set from a wake-up until the next step begins. It also keeps a burst of wake-ups out of the mailbox. */
  let isDue = false;
  let isStopped = false;
  const control: LoopControl = {
    wake: () => {
      if (isDue || isStopped) return;
      isDue = true;
      ref.tell(WAKE);
    },
    debounce: (delayMs) => ref.tell({ type: 'debounce', delayMs }),
    stop: () => {
      if (!isStopped) ref.tell({ type: 'stop' });
      isStopped = true;
    },
  };

  const runStep = (state: LoopState, ctx: Context<LoopMessage>): LoopState => {
    const { clock, random, log } = ctx;
    isDue = false;
    ctx.cancel('next');
    ctx.run(
      async (signal): Promise<StepOutcome> => {
        try {
          return { delayMs: await definition.step({ ...control, clock, random, log, signal }) };
        } catch (thrown) {
          return { thrown };
        }
      },
      (ran) => ({ type: 'ended', outcome: ran.ok ? ran.value : { thrown: ran.error } }),
    );
    return { ...state, isRunning: true };
  };

  const actor: Actor<LoopMessage, LoopState> = {
    start: (_args, ctx) => {
      const stops = definition.watch?.(control) ?? [];
      if (definition.startAfterMs === undefined) ctx.self.tell(WAKE);
      else ctx.after('next', definition.startAfterMs, WAKE);
      return { stops, isRunning: false, failures: 0 };
    },
    receive: (state, message, ctx) => {
      if (isStopped) {
        ctx.stop(ctx.self);
        return state;
      }
      if (message.type === 'ended') {
        const idle = endStep(state, message.outcome, ctx);
        return isDue ? runStep(idle, ctx) : idle;
      }
      if (message.type === 'debounce') ctx.after('debounce', message.delayMs, WAKE);
      else if (state.isRunning) isDue = true;
      else return runStep(state, ctx);
      return state;
    },
    stopped: ({ stops }) => stops.forEach((stop) => stop()),
  };

  const ref = spawn(name, actor, undefined, SUPERVISION);
  return { ...control, ref };
}

function endStep(state: LoopState, outcome: StepOutcome, ctx: Context<LoopMessage>): LoopState {
  if ('delayMs' in outcome) {
    if (outcome.delayMs !== undefined) ctx.after('next', outcome.delayMs, WAKE);
    return { ...state, isRunning: false, failures: 0 };
  }
  if (!(outcome.thrown instanceof SkeinError)) throw outcome.thrown;
  ctx.log.warn('a reconciliation failed; retrying', { why: outcome.thrown.message });
  ctx.after('next', Math.min(RETRY_LIMIT_MS, RETRY_MS * 2 ** state.failures), WAKE);
  return { ...state, isRunning: false, failures: state.failures + 1 };
}

export interface QueueDefinition {
  /** Enqueues the keys that exist, and starts the watches that enqueue changed ones. */
  readonly watch: (enqueue: (key: string) => void) => readonly (() => void)[];
  /** Resolves with the keys to try again after `retryMs`. */
  readonly step: (key: string, context: StepContext) => Promise<readonly string[]>;
  readonly retryMs: number;
}

/** A loop over a work queue: one key at a time, in the order of arrival. A key that fails delays no other key. */
export function spawnQueue(spawn: Spawn, name: string, queue: QueueDefinition): ReconcileLoop {
  const queued = new Set<string>();
  /** When each failed key is due, the earliest first. */
  const retries = new Map<string, number>();
  return spawnLoop(spawn, name, {
    watch: ({ wake }) =>
      queue.watch((key) => {
        queued.add(key);
        wake();
      }),
    step: async (context) => {
      const { clock, signal } = context;
      const pace = createPace(clock);
      while (!signal.aborted) {
        for (const [key, dueMs] of retries) {
          if (dueMs > clock.monotonicMs()) break;
          retries.delete(key);
          queued.add(key);
        }
        const [key] = queued;
        if (key === undefined) break;
        queued.delete(key);
        const again = await queue.step(key, context).catch((error: unknown) => {
          context.log.error('a reconciliation failed; retrying', { key, why: String(error) });
          return [key];
        });
        for (const one of again) {
          if (!retries.has(one)) retries.set(one, clock.monotonicMs() + queue.retryMs);
        }
        await pace.rest();
      }
      const [dueMs] = retries.values();
      return dueMs === undefined ? undefined : Math.max(1, Math.ceil(dueMs - clock.monotonicMs()));
    },
  });
}

/** An actor that only owns loops and watches. Its argument starts them, and returns the functions that stop watches. */
export const loopGroup: Actor<
  never,
  readonly (() => void)[],
  (ctx: Context<never>) => readonly (() => void)[]
> = {
  start: (open, ctx) => open(ctx),
  receive: (stops) => stops,
  stopped: (stops) => stops.forEach((stop) => stop()),
};
