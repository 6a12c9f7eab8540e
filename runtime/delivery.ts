// Checks messages from other peers before an actor gets them: the sender must be genuine and the schema must allow it.
//
// A ref inside a message is only an address, and an address gives no rights: a message sent to it is checked by the peer
// that it leads to, as a message of whoever sends it. So refs to third peers are allowed. Two kinds of refs would give the
// sender more than it has:
// - A ref to an actor here. Messages sent through it are checked as if they came from the sender. Otherwise the sender
//   could have another actor deliver a message that the schema refuses.
// - The reply address of a third peer's question. It is refused, since only the peer that was asked may answer. A liar
//   could otherwise put that address into a question of its own, and the answer would reach the third peer as if it
//   were meant for it.

import type { ActorRef } from './actor.ts';
import { parseAddress, type Address } from './address.ts';
import { askId } from './ask.ts';
import { offer } from './cell.ts';
import type { Cell, Kernel } from './kernel.ts';
import { asSkeinError, SkeinError } from './errors.ts';
import { createRef, findCell } from './refs.ts';

/**
 * Delivers a message from peer `from`, or returns why it was refused. Refusals are counted; if no actor has the
 * address, the message is a dead letter.
 */
export function deliver(
  kernel: Kernel,
  from: string,
  to: Address,
  message: unknown,
): string | undefined {
  const parts = parseAddress(to);
  if (parts?.peer !== kernel.peer)
    return refuse(kernel, `${to} is not an address on ${kernel.peer}`);

  const id = askId(parts.path);
  if (id !== undefined) {
    const asked = kernel.asks.askedPeer(id);
    if (asked !== undefined && asked !== from) {
      return refuse(kernel, `${from} replied to a request that was sent to ${asked}`);
    }
    if (kernel.asks.answer(id, message)) return undefined;
    kernel.deadLetter(to, message, 'nobody asked');
    return `no request is pending at ${to}`;
  }

  const cell = findCell(kernel, parts);
  if (cell === undefined) {
    kernel.deadLetter(to, message, 'no such actor');
    return `there is no actor at ${to}`;
  }
  const fault = faultOf(cell, from, message);
  if (fault !== undefined) return refuse(kernel, `${to} refuses the message: ${fault}`);
  return offer(cell, message) ? undefined : `${to} is stopping or its mailbox is full`;
}

/** A ref that came inside a message of peer `from`. */
export function createRefFrom(kernel: Kernel, from: string, address: Address): ActorRef<unknown> {
  const parts = parseAddress(address);
  if (parts?.peer === kernel.peer) {
    return { address, tell: (message) => void deliver(kernel, from, address, message) };
  }
  if (parts !== undefined && parts.peer !== from && askId(parts.path) !== undefined) {
    throw new SkeinError(
      'forbidden',
      `${from} forwarded the reply address ${address}, which only the recipient of the request may use`,
      { from, address },
    );
  }
  return createRef(kernel, address);
}

function faultOf({ actor }: Cell, from: string, message: unknown): string | undefined {
  if (actor.schema === undefined) return 'it accepts no messages from other peers';
  try {
    const fault = actor.schema(message);
    if (fault !== undefined) return fault;
    const claimed = actor.claimedPeer?.(message);
    return claimed === undefined || claimed === from
      ? undefined
      : `${from} claims to be ${claimed}`;
  } catch (thrown) {
    // A schema that throws on an untrusted value has refused it.
    return asSkeinError(thrown).message;
  }
}

function refuse(kernel: Kernel, reason: string): string {
  kernel.refused++;
  kernel.log.debug('message refused', { why: reason });
  return reason;
}
