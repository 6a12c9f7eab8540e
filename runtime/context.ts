// The context that an actor's `start` and `receive` get: tell, ask, spawn, timers and promises.

import type { ActorRef, Context } from './actor.ts';
import { parseAddress } from './address.ts';
import { deposit, isActive } from './cell.ts';
import type { Cell, AnyActor } from './kernel.ts';
import { asSkeinError, failed, isResult, ok, SkeinError, type Result } from './errors.ts';
import { Parcel } from './mailbox.ts';
import { untraced } from './processing.ts';
import { createRef, findCell } from './refs.ts';

/** The most effects (promises) that one actor may run at once; further effects fail with `overloaded`. */
const EFFECTS_LIMIT = 10_000;

type ToMessage = (outcome: Result<unknown>) => unknown;

export function createContext(cell: Cell): Context<unknown> {
  const { kernel } = cell;
  const context: Context<unknown> = {
    self: cell.ref,
    clock: kernel.clock,
    random: kernel.random,
    log: kernel.log.child({ actor: cell.path }),
    processing: kernel.processing ?? untraced,
    endTurn: () => {
      kernel.messagesLeft = 0;
      kernel.dispatcher.wasLong?.();
    },
    spawn: (name, actor, args, supervision) => {
      if (!isActive(cell)) throw notActive(cell, `spawn "${name}"`);
      return kernel.spawn(cell, name, actor as unknown as AnyActor, args, supervision).ref;
    },
    stop: (ref) => stop(cell, ref),
    after: (key, delayMs, message) => {
      if (isActive(cell)) cell.timers.set(key, delayMs, message);
    },
    cancel: (key) => cell.timers.cancel(key),
    ask: (to, request, deadlineMs, toMessage) => {
      ask(cell, to as ActorRef<unknown>, request, deadlineMs, toMessage as ToMessage);
    },
    run: (effect, toMessage) => run(cell, effect, toMessage as ToMessage),
  };
  return context;
}

function stop(cell: Cell, ref: ActorRef<never>): void {
  const parts = parseAddress(ref.address);
  const target = parts?.peer === cell.kernel.peer ? findCell(cell.kernel, parts) : undefined;
  if (target === cell || target?.parent === cell) {
    target.notify({ type: 'stop' });
    return;
  }
  // A child that is not in the table has ended already, so nothing is left to do.
  if (target === undefined && parts?.path.startsWith(`${cell.path}/`) === true) return;
  throw new SkeinError(
    'invalid',
    `${cell.path} cannot stop ${ref.address}: an actor may stop only itself and its children`,
    { actor: cell.path, target: ref.address },
  );
}

function ask(
  cell: Cell,
  to: ActorRef<unknown>,
  request: (replyTo: ActorRef<unknown>) => unknown,
  deadlineMs: number,
  toMessage: ToMessage,
): void {
  if (!isActive(cell)) return;
  const { kernel, generation } = cell;
  const opened = kernel.asks.open(to.address, deadlineMs, (outcome, id) => {
    cell.questions.delete(id);
    depositOutcome(cell, generation, outcome, toMessage);
  });
  if (!opened.ok) {
    depositOutcome(cell, generation, opened, toMessage);
    return;
  }
  cell.questions.add(opened.value.id);
  to.tell(request(createRef(kernel, opened.value.replyTo)));
}

function run(
  cell: Cell,
  effect: (signal: AbortSignal) => Promise<unknown>,
  toMessage: ToMessage,
): void {
  if (!isActive(cell)) return;
  const { generation } = cell;
  if (cell.effects.size >= EFFECTS_LIMIT) {
    depositOutcome(cell, generation, failed(tooManyEffects(cell)), toMessage);
    return;
  }
  const abort = new AbortController();
  cell.effects.add(abort);
  const settle = (outcome: Result<unknown>): void => {
    cell.effects.delete(abort);
    depositOutcome(cell, generation, outcome, toMessage);
  };
  const refuse = (thrown: unknown): void => settle(failed(asSkeinError(thrown)));
  try {
    effect(abort.signal).then((value) => settle(isResult(value) ? value : ok(value)), refuse);
  } catch (thrown) {
    refuse(thrown);
  }
}

/** `toMessage` is called in the actor's own turn, so that an error that it throws counts as the actor's failure. */
function depositOutcome(
  cell: Cell,
  generation: number,
  outcome: Result<unknown>,
  toMessage: ToMessage,
): void {
  if (cell.generation !== generation) return;
  deposit(
    cell,
    new Parcel(
      () => cell.generation === generation,
      () => toMessage(outcome),
    ),
  );
}

function notActive(cell: Cell, what: string): SkeinError {
  return new SkeinError('stopped', `${cell.path} cannot ${what}: it has stopped or is restarting`, {
    actor: cell.path,
  });
}

function tooManyEffects(cell: Cell): SkeinError {
  return new SkeinError(
    'overloaded',
    `${cell.path} runs ${EFFECTS_LIMIT} effects already: wait for outcomes before running more`,
    { actor: cell.path, maxEffects: EFFECTS_LIMIT },
  );
}
