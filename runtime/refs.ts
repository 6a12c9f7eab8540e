// Resolves an address to a local actor, to a request that waits for its reply, or to an actor on another peer.

import type { ActorRef } from './actor.ts';
import { parseAddress, type Address, type AddressParts } from './address.ts';
import { askId } from './ask.ts';
import { offer } from './cell.ts';
import type { Cell, Kernel } from './kernel.ts';
import { asSkeinError, SkeinError } from './errors.ts';

/** Throws `invalid` when `address` is not an address. */
export function createRef(kernel: Kernel, address: Address): ActorRef<unknown> {
  const parts = parseAddress(address);
  if (parts === undefined) {
    throw new SkeinError('invalid', `"${address}" is not an address: use skein://PEER/PATH`, {
      address,
    });
  }
  if (parts.peer !== kernel.peer) {
    return { address, tell: (message) => tellRemote(kernel, address, message) };
  }
  const id = askId(parts.path);
  if (id !== undefined) {
    return {
      address,
      tell: (message) => {
        if (!kernel.asks.answer(id, message)) kernel.deadLetter(address, message, 'nobody asked');
      },
    };
  }
  return {
    address,
    tell: (message) => {
      const cell = findCell(kernel, parts);
      if (cell === undefined) kernel.deadLetter(address, message, 'no such actor');
      else offer(cell, message);
    },
  };
}

/** The running actor at an address on this peer. If the address names an incarnation, only that incarnation matches. */
export function findCell(kernel: Kernel, parts: AddressParts): Cell | undefined {
  const cell = kernel.cells.get(parts.path);
  const isMeant = parts.incarnation === undefined || cell?.incarnation === parts.incarnation;
  return isMeant ? cell : undefined;
}

function tellRemote(kernel: Kernel, to: Address, message: unknown): void {
  let isSent = false;
  try {
    isSent = kernel.resolver?.send(to, message) ?? false;
  } catch (thrown) {
    // The message cannot be encoded. `tell` never throws, so the error is logged here.
    kernel.log.error('message not sent', { to, why: asSkeinError(thrown).message });
  }
  if (!isSent) kernel.deadLetter(to, message, 'no route');
}
