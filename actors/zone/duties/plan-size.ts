// The limits on how much one plan of a controller may write: a transaction is limited in operations and in bytes.

import { OPERATIONS_LIMIT } from '../../../consensus/index.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import type { Moment, Plan } from './controller.ts';

/**
 * The most objects, notes and comparisons in one plan. The rest of the transaction is reserved for the lock and for
 * allocation records.
 */
export const PLAN_LIMIT = OPERATIONS_LIMIT - 8;
/** The maximum number of independent writes in one plan, so that a failing write delays only a few others. */
export const BURST_LIMIT = 50;
/**
 * The byte limit for the objects of one plan: a third of a transaction. The rest is for the owner's status, Events, and
 * additions by admission.
 */
export const BURST_BYTES = 512 * 1024;
/** After this many plans that were too large for a transaction, each plan writes only one object. */
export const HALVINGS_LIMIT = Math.ceil(Math.log2(PLAN_LIMIT));

type Refusals = Pick<Moment, 'tooLarge'>;

const frozenSizes = new WeakMap<object, number>();

/** The approximate size of an object in a transaction, in bytes. */
export function sizeOf(object: object): number {
  const size = frozenSizes.get(object) ?? Buffer.byteLength(JSON.stringify(object));
  if (Object.isFrozen(object)) frozenSizes.set(object, size);
  return size;
}

const halved = (limit: number, { tooLarge = 0 }: Refusals): number =>
  limit >> Math.min(tooLarge, HALVINGS_LIMIT);

/** How many objects one plan may create from the template of this owner: at least one. */
export const burstSize = (owner: object, limit: number, refusals: Refusals): number =>
  Math.max(1, Math.min(halved(limit, refusals), Math.floor(BURST_BYTES / sizeOf(owner))));

/**
 * The first objects that one plan may write: at least one. If even single objects were too large, it starts further
 * down the list, so that an object that fits in no transaction does not hold up the others.
 */
export function takeBurst<T extends object>(
  objects: readonly T[],
  limit: number,
  refusals: Refusals = {},
): readonly T[] {
  const from = Math.max(0, (refusals.tooLarge ?? 0) - HALVINGS_LIMIT) % Math.max(1, objects.length);
  const first = objects.slice(from, from + Math.max(1, halved(limit, refusals)));
  if (first.length <= 1) return first;
  let bytes = 0;
  const over = first.findIndex((object) => (bytes += sizeOf(object)) > BURST_BYTES);
  return over === -1 ? first : first.slice(0, Math.max(1, over));
}

/** A plan with the first batch of these writes. The key is requeued at once for the remaining writes. */
export function burstOf(all: readonly ObjectWrite[]): Plan {
  const writes = takeBurst(all, BURST_LIMIT);
  return { writes, ...(writes.length < all.length && { requeueAfterMs: 0 }) };
}
