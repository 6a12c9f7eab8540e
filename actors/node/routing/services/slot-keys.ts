// By what the kernel finds one of several endpoints: slots in a map, each with an endpoint. Pure.
//
//   numbers   a number by chance
//   clients   bits of the client's port, for an nft that knows no numbers in keys (before 1.0.3)

import type { Choosing } from '../nftables/ruleset.ts';

/** Where the slots for pods and programs of this machine begin. */
const NEAR_FROM = 32_768;
/** Of one place; the rest gets no connections here. */
export const ENDPOINTS_LIMIT = NEAR_FROM / 2;
/** Chance has as many slots for each endpoint where it is in the client's port, so that all get nearly the same. */
const SHARES = 8;

export interface SlotKeys {
  /** The map that holds the slots. */
  readonly map: string;
  /** What a rule looks up there, after the place. */
  readonly lookup: string;
  readonly keyOf: (slot: number) => string;
}

/** How many slots a place needs where chance decides: the more endpoints, the more. */
export const slotsFor = (endpoints: number, choosing: Choosing): number =>
  choosing === 'numbers' || endpoints === 1
    ? endpoints
    : Math.min(ENDPOINTS_LIMIT, 2 ** Math.ceil(Math.log2(endpoints * SHARES)));

/** `count` is a power of two where clients decide. */
export function slotKeys(
  choosing: Choosing,
  protocol: string,
  { count, isNear }: { readonly count: number; readonly isNear: boolean },
): SlotKeys {
  const from = isNear ? NEAR_FROM : 0;
  const map = `${protocol}-backends`;
  if (choosing === 'numbers') {
    const how = `numgen random mod ${count}`;
    const lookup = isNear ? `${how} offset ${from}` : how;
    return { map, lookup, keyOf: (slot) => String(from + slot) };
  }
  // Many machines give out only even ports, or only odd ones.
  const lookup = `(${protocol} sport & ${(count - 1) * 2}${isNear ? ` | ${from}` : ''})`;
  return { map, lookup, keyOf: (slot) => String(from + slot * 2) };
}
