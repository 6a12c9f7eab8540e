// How long a workload's replicas have waited for new machines in each zone, and when they give up. Pure.
//
//   replicas lack capacity in a zone that grows --no more of them run for its waiting time--> skipped for an hour

import { countOf, type Offer } from '../../../objects/federation/capacity-offers.ts';
import type { ReplicaDistribution } from '../../../objects/federation/zone-records.ts';
import type { ReplicaCounts } from './even-distribution.ts';
import type { Offers } from './offer-cache.ts';

const SKIPPED_MS = 3_600_000;

type Waits = NonNullable<ReplicaDistribution['waits']>;

function hasGivenUp(
  wait: Waits[string] | undefined,
  { grows, runs }: Offer,
  nowMs: number,
): boolean {
  if (wait === undefined || countOf(runs) > wait.running) return false;
  const overMs = nowMs - wait.sinceMs - (grows?.waitMs ?? Infinity);
  return overMs >= 0 && overMs < SKIPPED_MS;
}

/** Leaves out the growth of zones in which no machine has arrived in time. */
export const withoutFailedGrowth = (
  offers: Offers,
  waits: Waits | undefined,
  nowMs: number,
): Offers =>
  new Map(
    [...offers].map(([zone, offer]) => [
      zone,
      hasGivenUp(waits?.[zone], offer, nowMs) ? { ...offer, grows: undefined } : offer,
    ]),
  );

/** The waits once the zones have these replicas; undefined if there are none. Each replica that starts renews a wait. */
export function waitsAfter(
  before: Waits | undefined,
  replicas: ReplicaCounts,
  offers: Offers,
  nowMs: number,
): Waits | undefined {
  const next: Record<string, Waits[string]> = {};
  for (const zone of Object.keys(replicas)) {
    const offer = offers.get(zone);
    const wait = before?.[zone];
    if (wait !== undefined && (offer === undefined || hasGivenUp(wait, offer, nowMs)))
      next[zone] = wait;
    else if (
      offer?.grows !== undefined &&
      replicas[zone]! > countOf(offer.runs) + countOf(offer.fits)
    ) {
      const running = countOf(offer.runs);
      const continues =
        wait !== undefined && running <= wait.running && nowMs - wait.sinceMs < offer.grows.waitMs;
      next[zone] = continues ? wait : { sinceMs: nowMs, running };
    }
  }
  return Object.keys(next).length === 0 ? undefined : next;
}
