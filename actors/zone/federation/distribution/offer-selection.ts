// Chooses the zones in which to add or remove a workload's replicas, based on their capacity offers.

import { countOf, type Offer, type Tranche } from '../../../objects/federation/capacity-offers.ts';
import { growEvenly, shrinkEvenly, type ReplicaCounts } from './even-distribution.ts';

/** The fraction of a zone's free capacity that is reserved for replicas of lost zones. */
export const RESERVED_FRACTION = 0.1;

export interface CapacityOffers {
  readonly prefer: 'cheapest' | 'even' | 'order';
  /** The zones that accept replicas, in order of preference. */
  readonly zones: readonly string[];
  /**
   * The offers of the zones that responded. Undefined if no zone was asked: then every zone has capacity, at no cost.
   */
  readonly offers: ReadonlyMap<string, Offer> | undefined;
  /** How many replicas each zone was asked to take. */
  readonly asked: number;
}

/** How many more replicas a zone accepts. A zone that accepts all requested replicas is assumed to fit more. */
export function capacityIn({ offers, asked }: CapacityOffers, zone: string, reserved = 0): number {
  if (offers === undefined) return Infinity;
  const fits = countOf(offers.get(zone)?.fits ?? []);
  return fits >= asked ? Infinity : Math.floor(fits * (1 - reserved));
}

/** The hourly price of the next replica in the zone; undefined if unknown. */
export function priceIn({ offers }: CapacityOffers, zone: string): number | undefined {
  const offer = offers?.get(zone);
  return offer?.fits[0]?.price ?? offer?.grows?.price ?? offer?.runs.at(-1)?.price;
}

/** Whether to distribute evenly. Without any prices, no zone is cheaper than another. */
export const isEven = ({ prefer, offers }: CapacityOffers): boolean =>
  prefer === 'even' ||
  (prefer === 'cheapest' && ![...(offers?.values() ?? [])].some(({ isPriced }) => isPriced));

interface Slot extends Tranche {
  readonly zone: string;
}

/**
 * The slots that remain in a zone's offer after the number of replicas in the last argument has been assigned to the
 * zone.
 */
function slotsIn(
  market: CapacityOffers,
  zone: string,
  capacity: number,
  assigned: number,
): readonly Slot[] {
  const fits = market.offers?.get(zone)?.fits ?? [];
  let skip = assigned;
  let left = Math.max(0, capacity - assigned);
  const slots = fits.map((tranche, at): Slot => {
    const size = capacity === Infinity && at === fits.length - 1 ? Infinity : tranche.count;
    const count = Math.min(left, Math.max(0, size - skip));
    skip = Math.max(0, skip - size);
    left -= count;
    return { zone, price: tranche.price, count };
  });
  return slots.filter(({ count }) => count > 0);
}

/** Adds as many replicas as the zones have capacity for. Their reserves are used only when everything else is full, and new machines after that. */
export function addReplicas(
  replicas: ReplicaCounts,
  count: number,
  market: CapacityOffers,
): ReplicaCounts {
  const { zones, prefer } = market;
  const next: Record<string, number> = { ...replicas };
  let left = count;
  for (const reserved of [RESERVED_FRACTION, 0]) {
    const takenBy = (zone: string): number => (next[zone] ?? 0) - (replicas[zone] ?? 0);
    const capacity = (zone: string): number => capacityIn(market, zone, reserved) - takenBy(zone);
    if (isEven(market)) {
      const level = growEvenly(next, zones, left, {
        capacityIn: (zone) => Math.max(0, capacity(zone)),
      });
      for (const zone of zones) {
        left -= (level[zone] ?? 0) - (next[zone] ?? 0);
        next[zone] = level[zone] ?? 0;
      }
      continue;
    }
    const slots = zones.flatMap((zone) =>
      slotsIn(market, zone, capacityIn(market, zone, reserved), takenBy(zone)),
    );
    // At equal prices, the zone with more capacity comes first.
    if (prefer === 'cheapest') slots.sort((a, b) => a.price - b.price || compare(b.count, a.count));
    for (const { zone, count: size } of slots) {
      const more = Math.min(left, size);
      next[zone] = (next[zone] ?? 0) + more;
      left -= more;
    }
  }
  const growing = zones.flatMap((zone) => {
    const grows = market.offers?.get(zone)?.grows;
    return grows === undefined ? [] : { zone, ...grows };
  });
  if (prefer !== 'order') growing.sort((a, b) => a.price - b.price);
  for (const { zone, count: size } of growing) {
    const more = Math.min(left, size);
    next[zone] = (next[zone] ?? 0) + more;
    left -= more;
  }
  return next;
}

const compare = (one: number, other: number): number => (one === other ? 0 : one - other);

/** Removes replicas on ephemeral machines, and then the most expensive. Keeps replicas in at least `having` zones. */
export function removeReplicas(
  replicas: ReplicaCounts,
  count: number,
  market: CapacityOffers,
  having: number,
): ReplicaCounts {
  const next: Record<string, number> = { ...replicas };
  const priceOf = (zone: string): number => market.offers?.get(zone)?.runs.at(-1)?.price ?? 0;
  let left = count;
  for (const zone of Object.keys(replicas).sort((a, b) => priceOf(b) - priceOf(a))) {
    const others = Object.keys(next).filter((other) => other !== zone && next[other]! > 0).length;
    const spare = next[zone]! - Number(others < having);
    const less = Math.max(0, Math.min(left, spare, market.offers?.get(zone)?.onEphemeral ?? 0));
    next[zone]! -= less;
    left -= less;
  }
  return removeByPrice(next, left, market, having);
}

function removeByPrice(
  replicas: ReplicaCounts,
  count: number,
  market: CapacityOffers,
  having: number,
): ReplicaCounts {
  const { zones, prefer, offers } = market;
  if (isEven(market)) return shrinkEvenly(replicas, Object.keys(replicas), count);
  const dearness = (zone: string): number =>
    prefer === 'order' ? zones.indexOf(zone) : (offers?.get(zone)?.runs.at(-1)?.price ?? 0);
  const next: Record<string, number> = { ...replicas };
  const order = Object.keys(replicas).sort((a, b) => dearness(b) - dearness(a));
  let left = count;
  for (const zone of order) {
    const others = order.filter((other) => other !== zone && next[other]! > 0).length;
    const stays = others < having ? 1 : 0;
    const less = Math.max(0, Math.min(left, next[zone]! - stays));
    next[zone]! -= less;
    left -= less;
  }
  return left === 0 ? next : shrinkEvenly(next, order, left);
}
