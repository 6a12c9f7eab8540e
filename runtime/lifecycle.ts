// How an actor starts, fails, restarts and stops. The diagram is in `cell.ts`.

import { asSkeinError, unreachable } from './errors.ts';
import { isEnding } from './cell.ts';
import type { Cell } from './kernel.ts';
import { Parcel } from './mailbox.ts';
import { decide } from './supervision.ts';

/** Calls `start`; a throw there is a failure like any other. */
export function begin(cell: Cell): void {
  if (cell.status !== 'starting') return;
  try {
    cell.state = cell.actor.start(cell.args, cell.ctx);
    cell.hasState = true;
    cell.status = 'running';
  } catch (thrown) {
    fail(cell, thrown);
  }
}

/** Handles a failure of the actor or of a child that escalated: the actor's supervision decides. */
export function fail(cell: Cell, thrown: unknown): void {
  const error = thrown instanceof Error ? thrown : asSkeinError(thrown);
  const { clock, log } = cell.kernel;
  const decision = decide(cell.supervision, cell.failures, clock.monotonicMs());
  const fields = { actor: cell.path, error: error.message, stack: error.stack };
  switch (decision.type) {
    case 'restart':
      log.warn('actor failed; restarting', { ...fields, backoffMs: decision.delayMs });
      cell.failures = decision.history;
      cell.backoffMs = decision.delayMs;
      cell.status = 'restarting';
      silence(cell);
      endChildren(cell);
      return;
    case 'stop':
      log.error('actor failed; stopping', fields);
      beginStop(cell, error);
      return;
    case 'escalate':
      log.error('actor failed; escalating', fields);
      // The parent is notified before this actor's children have ended, so that the parent fails without delay.
      cell.parent.notify({ type: 'escalated', error });
      beginStop(cell, error);
      return;
    default:
      unreachable(decision);
  }
}

/** Begins to stop the cell permanently; harmless if it is already stopping. */
export function beginStop(cell: Cell, failure?: Error): void {
  if (isEnding(cell)) return;
  cell.status = 'stopping';
  cell.failure = failure;
  silence(cell);
  endChildren(cell);
}

/** Cancels timers, requests and effects, so that none of them arrives after this. */
function silence(cell: Cell): void {
  cell.generation++;
  cell.timers.clear();
  cell.backoff?.cancel();
  cell.backoff = undefined;
  for (const id of cell.questions) cell.kernel.asks.drop(id);
  cell.questions.clear();
  const effects = [...cell.effects];
  cell.effects.clear();
  for (const effect of effects) effect.abort();
}

function endChildren(cell: Cell): void {
  cell.ending = [...cell.children.values()];
  endNext(cell);
}

/** Stops the children one after the other, the youngest first; when none is left, the actor itself ends. */
export function endNext(cell: Cell): void {
  for (;;) {
    const youngest = cell.ending.at(-1);
    if (youngest === undefined) break;
    if (cell.children.get(youngest.name) === youngest) {
      youngest.notify({ type: 'stop' });
      return;
    }
    cell.ending.pop();
  }
  callStopped(cell);
  if (cell.status === 'restarting') backOff(cell);
  else end(cell);
}

function callStopped(cell: Cell): void {
  if (!cell.hasState) return;
  const { state } = cell;
  cell.hasState = false;
  cell.state = undefined;
  try {
    cell.actor.stopped?.(state);
  } catch (thrown) {
    // The actor ends anyway, so there is no decision left to make.
    const error = asSkeinError(thrown);
    cell.kernel.log.error('actor failed while stopping', {
      actor: cell.path,
      why: error.message,
      stack: error.stack,
    });
  }
}

function backOff(cell: Cell): void {
  cell.status = 'backing-off';
  cell.backoff = cell.kernel.clock.setTimer(cell.backoffMs, () => {
    cell.backoff = undefined;
    cell.status = 'starting';
    cell.notify({ type: 'start' });
  });
}

function end(cell: Cell): void {
  cell.status = 'ended';
  cell.kernel.cells.delete(cell.path);
  while (cell.mailbox.length() > 0) {
    const entry = cell.mailbox.take();
    if (entry instanceof Parcel) continue;
    cell.kernel.deadLetter(cell.ref.address, entry, 'actor stopped');
  }
  cell.parent.notify({ type: 'child-ended', name: cell.name, error: cell.failure });
}
