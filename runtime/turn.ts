// One turn of an actor: all waiting signals of the system, then a bounded number of messages.

import type { Signal } from './actor.ts';
import { wake } from './cell.ts';
import type { Cell } from './kernel.ts';
import { unreachable } from './errors.ts';
import { begin, beginStop, endNext, fail } from './lifecycle.ts';
import { Parcel, type SystemMessage } from './mailbox.ts';

/** Called by the dispatcher: handles at most `messagesPerTurn` messages, then requests another turn. */
export function runTurn(cell: Cell): void {
  const { mailbox, kernel } = cell;
  const { signals } = mailbox;
  try {
    for (kernel.messagesLeft = kernel.dispatcher.messagesPerTurn; ;) {
      while (signals.length() > 0) handleSystem(cell, signals.shift()!);
      if (kernel.messagesLeft-- <= 0 || cell.status !== 'running' || mailbox.length() === 0) break;
      handleEntry(cell, mailbox.take());
    }
  } finally {
    cell.isScheduled = false;
    wake(cell);
  }
}

function handleEntry(cell: Cell, entry: unknown): void {
  try {
    if (entry instanceof Parcel) {
      if (!entry.isValid()) return;
      cell.kernel.processed++;
      cell.state = cell.actor.receive(cell.state, entry.open(), cell.ctx);
    } else {
      cell.kernel.processed++;
      cell.state = cell.actor.receive(cell.state, entry, cell.ctx);
    }
  } catch (thrown) {
    fail(cell, thrown);
  }
}

function handleSystem(cell: Cell, message: SystemMessage): void {
  switch (message.type) {
    case 'start':
      begin(cell);
      return;
    case 'stop':
      beginStop(cell);
      return;
    case 'escalated':
      if (cell.status === 'running') fail(cell, message.error);
      return;
    case 'child-ended':
      cell.children.delete(message.name);
      if (cell.status === 'restarting' || cell.status === 'stopping') endNext(cell);
      else handleSignal(cell, { ...message, type: 'child-stopped' });
      return;
    default:
      unreachable(message);
  }
}

function handleSignal(cell: Cell, signal: Signal): void {
  if (cell.status !== 'running' || cell.actor.signal === undefined) return;
  try {
    cell.state = cell.actor.signal(cell.state, signal, cell.ctx);
  } catch (thrown) {
    fail(cell, thrown);
  }
}
