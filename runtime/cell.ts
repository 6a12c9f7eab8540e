// The runtime's record of one running actor. `turn.ts` lets it run, `lifecycle.ts` starts, stops and restarts it.
//
//                          throw, directive restart
//   starting ---> running -------------------------> restarting --- children ended ---> backing-off
//      ^ |           |                                   |                               |    |
//      | | stop, or throw with directive stop / escalate |                               |    |
//      | v           v                                   v                               |    |
//      | stopping <-----------------------------------------------------------------stop-+    |
//      |    | children ended                                                                  |
//      |    v                                                                                 |
//      |  ended                                                                               |
//      +------------------------------------------- backoff over -----------------------------+

import type { Context, Supervision } from './actor.ts';
import { formatAddress } from './address.ts';
import type { Kernel, AnyActor, Parent, Cell } from './kernel.ts';
import { createMailbox, DEFAULT_MAILBOX_LIMIT, type Parcel } from './mailbox.ts';
import { noFailures } from './supervision.ts';
import { createTimers } from './timers.ts';

/** Makes a cell, which `spawn.ts` then registers. */
export function createCell(
  kernel: Kernel,
  parent: Parent,
  name: string,
  actor: AnyActor,
  args: unknown,
  supervision: Supervision,
): Cell {
  const path = parent.path === '' ? name : `${parent.path}/${name}`;
  const incarnation = kernel.nextIncarnation++;
  const address = formatAddress({ peer: kernel.peer, path, incarnation });
  const cell: Cell = {
    kernel,
    parent,
    name,
    path,
    actor,
    args,
    supervision,
    incarnation,
    ref: { address, tell: (message) => void offer(cell, message) },
    mailbox: createMailbox(actor.mailboxLimit ?? DEFAULT_MAILBOX_LIMIT),
    timers: createTimers(kernel.clock, (parcel) => deposit(cell, parcel)),
    children: new Map(),
    effects: new Set(),
    questions: new Set(),
    notify: (message) => {
      cell.mailbox.signals.push(message);
      wake(cell);
    },
    turn: () => kernel.runTurn(cell),
    ctx: undefined as unknown as Context<unknown>, // set by spawn, which knows both
    status: 'starting',
    state: undefined,
    hasState: false,
    generation: 0,
    failures: noFailures,
    failure: undefined,
    backoffMs: 0,
    backoff: undefined,
    ending: [],
    isScheduled: false,
  };
  return cell;
}

/** Queues a message. When the mailbox is full, the message becomes a dead letter and this returns false. */
export function offer(cell: Cell, message: unknown): boolean {
  if (isEnding(cell)) {
    cell.kernel.deadLetter(cell.ref.address, message, 'actor stopped');
    return false;
  }
  if (!cell.mailbox.offer(message)) {
    cell.kernel.deadLetter(cell.ref.address, message, 'mailbox full');
    return false;
  }
  wake(cell);
  return true;
}

/** Queues a message that the actor arranged for itself, such as a timer's. */
export function deposit(cell: Cell, parcel: Parcel): void {
  if (isEnding(cell)) return;
  cell.mailbox.deposit(parcel);
  wake(cell);
}

/** Asks the dispatcher for a turn if a message or signal is waiting and no turn is scheduled yet. */
export function wake(cell: Cell): void {
  if (cell.isScheduled || !hasWork(cell)) return;
  cell.isScheduled = true;
  cell.kernel.dispatcher.schedule(cell.turn);
}

function hasWork(cell: Cell): boolean {
  if (cell.mailbox.signals.length() > 0) return true;
  return cell.status === 'running' && cell.mailbox.length() > 0;
}

/** Whether the actor will never handle a message again. */
export function isEnding(cell: Cell): boolean {
  return cell.status === 'stopping' || cell.status === 'ended';
}

/** Whether the actor may have effects: it starts or runs, and is not in the middle of a restart. */
export function isActive(cell: Cell): boolean {
  return cell.status === 'running' || cell.status === 'starting';
}
