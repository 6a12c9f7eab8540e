// The map keys by which nftables picks one of several endpoints: each slot of the map holds an endpoint. Pure.
//
//   numbers   a random number
//   clients   bits of the client's port, for an nft that does not support numbers in keys (before 1.0.3)

import type { EndpointSelectionMode } from '../nftables/ruleset.ts';

/** The first slot for frontends of local pods and host processes. */
const NEAR_FROM = 32_768;
/** The maximum number of endpoints per frontend; further endpoints get no connections from this machine. */
export const ENDPOINTS_LIMIT = NEAR_FROM / 2;
/** Slots per endpoint when the client's port is the source of randomness, so that traffic is spread almost evenly. */
const SLOTS_PER_ENDPOINT = 8;

export interface SlotKeys {
  /** The map that holds the slots. */
  readonly map: string;
  /** What a rule appends to the frontend to form the lookup key. */
  readonly lookup: string;
  readonly keyOf: (slot: number) => string;
}

/** How many slots a frontend needs for random selection among this many endpoints. */
export const slotsFor = (endpoints: number, choosing: EndpointSelectionMode): number =>
  choosing === 'numbers' || endpoints === 1
    ? endpoints
    : Math.min(ENDPOINTS_LIMIT, 2 ** Math.ceil(Math.log2(endpoints * SLOTS_PER_ENDPOINT)));

/** In the mode `clients`, `count` is a power of two. */
export function slotKeys(
  choosing: EndpointSelectionMode,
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
  // Many systems use only even, or only odd, ephemeral ports.
  const lookup = `(${protocol} sport & ${(count - 1) * 2}${isNear ? ` | ${from}` : ''})`;
  return { map, lookup, keyOf: (slot) => String(from + slot * 2) };
}
