// The epoch of a zone: it changes only when the zone is founded or recovered.
//
//   epoch = recoveries * 2^32 + random        0: a replica that has no data yet, and adopts the epoch of others
//
// A recovery starts a new epoch, and replicas of older epochs are fenced. The epoch is a key in the replicated state,
// so a replica that gets data of the new epoch knows it from the snapshot and cannot lose it. The random part separates
// two recoveries of the same zone that should not both have happened: the greater epoch continues, and the replicas of
// the other are fenced like old members.

import type { Random } from '../../runtime/index.ts';
import type { StoreView } from '../store/store.ts';

export const epochKey = '/skein/zone/epoch';
/** The epoch of a replica that never received any data. */
export const BLANK_EPOCH = 0;
/** The lower part of an epoch is random and below this. */
const RANDOM_PART_LIMIT = 2 ** 32;
/** The epoch of a zone that was never recovered, which has no such key. */
export const foundingEpoch = RANDOM_PART_LIMIT;

/** The epoch of a state that has received data. */
export function epochOf(view: Pick<StoreView, 'get'>): number {
  const kv = view.get(epochKey);
  return kv === undefined ? foundingEpoch : Number(kv.value);
}

export function nextEpoch(epoch: number, random: Random): number {
  return (
    (Math.floor(epoch / RANDOM_PART_LIMIT) + 1) * RANDOM_PART_LIMIT +
    random.integer(RANDOM_PART_LIMIT)
  );
}

/** The epoch for people: `1` for a new zone, then for example `2-9f3a0c11`. */
export function formatEpoch(epoch: number): string {
  const randomPart = epoch % RANDOM_PART_LIMIT;
  const count = Math.floor(epoch / RANDOM_PART_LIMIT);
  return randomPart === 0 ? String(count) : `${count}-${randomPart.toString(16).padStart(8, '0')}`;
}
