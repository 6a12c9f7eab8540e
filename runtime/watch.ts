// Notifies actors when an actor that they watch ends, on this peer or another.

import { parseAddress, type Address } from './address.ts';
import type { Cell, Watcher } from './kernel.ts';
import { findCell } from './refs.ts';

/** Arranges that `cell` gets `terminated` once when the actor at `address` has ended or its peer is gone. */
export function watch(cell: Cell, address: Address): void {
  if (cell.watching.has(address)) return;
  const notifyEnd = (): void => cell.notify({ type: 'terminated', address });
  const parts = parseAddress(address);
  if (parts !== undefined && parts.peer !== cell.kernel.peer) {
    watchRemote(cell, address, notifyEnd);
    return;
  }
  const target = parts === undefined ? undefined : findCell(cell.kernel, parts);
  if (target === undefined || target.status === 'ended') {
    cell.watching.set(address, () => undefined);
    notifyEnd();
    return;
  }
  const watcher: Watcher = { cell, address };
  target.watchers.add(watcher);
  cell.watching.set(address, () => target.watchers.delete(watcher));
}

/** A `terminated` signal that is already queued is dropped as well. */
export function unwatch(cell: Cell, address: Address): void {
  cell.watching.get(address)?.();
  cell.watching.delete(address);
}

function watchRemote(cell: Cell, address: Address, notifyEnd: () => void): void {
  const { resolver } = cell.kernel;
  if (resolver === undefined) {
    cell.watching.set(address, () => undefined);
    notifyEnd();
    return;
  }
  // `notifyEnd` may run at once. That is safe: its signal is handled in a later turn, when the entry exists.
  cell.watching.set(address, resolver.watch(address, notifyEnd));
}
