// Where the next copy of a workload goes, and which one goes first, by what zones have offered.

import { countOf } from '../../../objects/federation/capacity-offers.ts';
import type { Offer, Tranche } from '../../../objects/federation/capacity-offers.ts';
import { grown, shrunk } from './even-distribution.ts';
import type { Copies } from './even-distribution.ts';

/** This part of a zone's room stays free for copies of zones that are lost. */
const KEPT_PART = 0.1;

export interface Market {
  readonly prefer: 'cheapest' | 'even' | 'order';
  /** The zones that take copies, the most wanted first. */
  readonly zones: readonly string[];
  /** Of the zones that answered. Undefined when nobody was asked: then all have room, and nothing costs. */
  readonly offers: ReadonlyMap<string, Offer> | undefined;
  /** So many copies each zone was asked to take. */
  readonly asked: number;
}

/** How many more a zone takes. One that would take all has room for more. */
export function roomIn({ offers, asked }: Market, zone: string, kept = 0): number {
  if (offers === undefined) return Infinity;
  const fits = countOf(offers.get(zone)?.fits ?? []);
  return fits >= asked ? Infinity : Math.floor(fits * (1 - kept));
}

/** What the next copy costs there for an hour; undefined when nobody knows. */
export function priceIn({ offers }: Market, zone: string): number | undefined {
  const offer = offers?.get(zone);
  return offer?.fits[0]?.price ?? offer?.runs.at(-1)?.price;
}

/** Where nobody has set a price, the cheapest is the same as any other. */
export const isLevel = ({ prefer, offers }: Market): boolean =>
  prefer === 'even' ||
  (prefer === 'cheapest' && ![...(offers?.values() ?? [])].some(({ isPriced }) => isPriced));

interface Slot extends Tranche {
  readonly zone: string;
}

/** What a zone still has to offer after it took `taken`. */
function slotsIn(market: Market, zone: string, room: number, taken: number): readonly Slot[] {
  const fits = market.offers?.get(zone)?.fits ?? [];
  let [skip, left] = [taken, Math.max(0, room - taken)];
  const slots = fits.map((tranche, at): Slot => {
    const size = room === Infinity && at === fits.length - 1 ? Infinity : tranche.count;
    const count = Math.min(left, Math.max(0, size - skip));
    skip = Math.max(0, skip - size);
    left -= count;
    return { zone, price: tranche.price, count };
  });
  return slots.filter(({ count }) => count > 0);
}

/** Adds as many copies as the zones have room for. What they keep free is used when all else is full. */
export function added(copies: Copies, count: number, market: Market): Copies {
  const { zones, prefer } = market;
  const next: Record<string, number> = { ...copies };
  let left = count;
  for (const kept of [KEPT_PART, 0]) {
    const takenBy = (zone: string): number => (next[zone] ?? 0) - (copies[zone] ?? 0);
    const room = (zone: string): number => roomIn(market, zone, kept) - takenBy(zone);
    if (isLevel(market)) {
      const level = grown(next, zones, left, { roomIn: (zone) => Math.max(0, room(zone)) });
      for (const zone of zones) {
        left -= (level[zone] ?? 0) - (next[zone] ?? 0);
        next[zone] = level[zone] ?? 0;
      }
      continue;
    }
    const slots = zones.flatMap((zone) =>
      slotsIn(market, zone, roomIn(market, zone, kept), takenBy(zone)),
    );
    // Of equal prices, the zone with more room comes first.
    if (prefer === 'cheapest') slots.sort((a, b) => a.price - b.price || compare(b.count, a.count));
    for (const { zone, count: size } of slots) {
      const more = Math.min(left, size);
      next[zone] = (next[zone] ?? 0) + more;
      left -= more;
    }
  }
  return next;
}

const compare = (one: number, other: number): number => (one === other ? 0 : one - other);

/** Takes copies away where they cost most, but leaves so many zones at least one. */
export function taken(copies: Copies, count: number, market: Market, having: number): Copies {
  const { zones, prefer, offers } = market;
  if (isLevel(market)) return shrunk(copies, Object.keys(copies), count);
  const dearness = (zone: string): number =>
    prefer === 'order' ? zones.indexOf(zone) : (offers?.get(zone)?.runs.at(-1)?.price ?? 0);
  const next: Record<string, number> = { ...copies };
  const order = Object.keys(copies).sort((a, b) => dearness(b) - dearness(a));
  let left = count;
  for (const zone of order) {
    const others = order.filter((other) => other !== zone && next[other]! > 0).length;
    const stays = others < having ? 1 : 0;
    const less = Math.max(0, Math.min(left, next[zone]! - stays));
    next[zone]! -= less;
    left -= less;
  }
  return left === 0 ? next : shrunk(next, order, left);
}
