// Replica distribution: decides how many replicas of a workload each zone runs, and where they fail over to.
//
// Running replicas stay where they are, unless their zone is no longer allowed or lacks capacity, or too few zones have
// a replica.

import type { ReplicaDistribution } from '../../../objects/federation/zone-records.ts';
import { countOf } from '../../../objects/federation/capacity-offers.ts';
import { growEvenly, shrinkEvenly, type ReplicaCounts } from './even-distribution.ts';
import { addReplicas, isEven, priceIn, capacityIn, removeReplicas } from './offer-selection.ts';
import type { CapacityOffers } from './offer-selection.ts';

export interface DistributionRequest {
  readonly replicas: number;
  /** The minimum number of zones with a replica, for workloads with two or more replicas. */
  readonly atLeast: number;
  /** The zones that may run the workload, in order of preference. */
  readonly zones: readonly string[];
  /** The allowed zones that accept replicas now: those that are neither unreachable nor being drained. */
  readonly market: CapacityOffers;
  /** The remaining hourly budget, after earlier decisions. */
  readonly money: number;
}

export interface DistributionDecision extends Pick<
  ReplicaDistribution,
  'copies' | 'standIns' | 'prices'
> {
  /** The number of replicas that run nowhere because they would exceed the budget. */
  readonly unpaid: number;
}

type Before = Partial<Pick<ReplicaDistribution, 'copies' | 'standIns' | 'prices'>>;

const sum = (replicas: ReplicaCounts): number => Object.values(replicas).reduce((a, b) => a + b, 0);

/** Lists all zones sorted by name, so that equal distributions serialise identically. */
const inOrder = (zones: readonly string[], replicas: ReplicaCounts): ReplicaCounts =>
  Object.fromEntries([...zones].sort().map((zone) => [zone, replicas[zone] ?? 0]));

/** Whether the replicas must be redistributed. If not, no offers are needed. */
export function isUnsettled(
  { copies, standIns = {} }: Before,
  request: DistributionRequest,
): boolean {
  const { zones, replicas, market, atLeast } = request;
  if (copies === undefined || zones.length !== Object.keys(copies).length) return true;
  if (zones.some((zone) => copies[zone] === undefined) || sum(copies) !== replicas) return true;
  const having = zones.filter((zone) => copies[zone]! > 0).length;
  const canHave = market.zones.some((zone) => copies[zone] === 0);
  if (canHave && having < Math.min(atLeast, replicas)) return true;
  return JSON.stringify(spreadTargets(copies, standIns, request)) !== JSON.stringify(standIns);
}

/** The zones that can take a replica, the preferred one first. */
function withCapacity(market: CapacityOffers): readonly string[] {
  const priceOf = (zone: string): number =>
    market.prefer === 'cheapest' ? (priceIn(market, zone) ?? 0) : 0;
  return market.zones
    .filter((zone) => capacityIn(market, zone) > 0)
    .sort((a, b) => priceOf(a) - priceOf(b));
}

/** Changes failover targets so that `atLeast` also holds without any one zone, and without the zones that are absent. */
function spreadTargets(
  copies: ReplicaCounts,
  before: ReplicaDistribution['standIns'],
  { atLeast, market }: DistributionRequest,
): ReplicaDistribution['standIns'] {
  const standIns = { ...before };
  for (const zone of Object.keys(standIns)) {
    const targets: Record<string, number> = { ...standIns[zone] };
    const absent = Object.keys(standIns).filter(
      (one) => one !== zone && !market.zones.includes(one),
    );
    const open = market.zones.filter((one) => one !== zone);
    const runIn = (one: string): number =>
      absent.reduce((n, other) => n + (standIns[other]![one] ?? 0), copies[one] ?? 0) +
      (targets[one] ?? 0);
    for (const empty of withCapacity(market).filter((one) => one !== zone && runIn(one) === 0)) {
      const donor = Object.keys(targets).find((one) => !open.includes(one) || runIn(one) > 1);
      if (donor === undefined || open.filter((one) => runIn(one) > 0).length >= atLeast) break;
      targets[donor]! -= 1;
      if (targets[donor] === 0) delete targets[donor];
      targets[empty] = 1;
      standIns[zone] = inOrder(Object.keys(targets), targets);
    }
  }
  return standIns;
}

/** Replicas for which their zone turned out to have no capacity. */
const replicasWithoutCapacity = (
  { offers, asked }: CapacityOffers,
  replicas: ReplicaCounts,
): ReplicaCounts =>
  Object.fromEntries(
    [...(offers ?? [])].flatMap(([zone, { fits, runs }]) => {
      const missing = (replicas[zone] ?? 0) - countOf(runs) - countOf(fits);
      return missing > 0 && countOf(fits) < asked ? [[zone, missing]] : [];
    }),
  );

const minus = (replicas: ReplicaCounts, less: ReplicaCounts): ReplicaCounts =>
  Object.fromEntries(Object.entries(replicas).map(([zone, n]) => [zone, n - (less[zone] ?? 0)]));

function resized(
  before: ReplicaCounts,
  { replicas, atLeast, market, zones }: DistributionRequest,
): ReplicaCounts {
  const waiting = replicasWithoutCapacity(market, before);
  const housed = minus(before, waiting);
  const change = replicas - sum(housed);
  if (change <= 0) return removeReplicas(housed, -change, market, Math.min(atLeast, replicas));
  let next = addReplicas(housed, change, market);
  // Replicas that fit nowhere wait in their current zone, and new ones wait in the best zone.
  for (const [zone, count] of Object.entries(waiting)) {
    const back = Math.min(count, replicas - sum(next));
    next = { ...next, [zone]: next[zone]! + back };
  }
  const open = market.zones.length > 0 ? market.zones : zones;
  return growEvenly(next, open, replicas - sum(next));
}

/** Moves replicas from the zones that have the most to zones that have none. */
function spread(
  counts: ReplicaCounts,
  { replicas, atLeast, zones, market }: DistributionRequest,
): ReplicaCounts {
  const next: Record<string, number> = { ...counts };
  const having = (): number => zones.filter((zone) => next[zone]! > 0).length;
  const empty = withCapacity(market).filter((zone) => next[zone] === 0);
  while (having() < Math.min(atLeast, replicas) && empty.length > 0) {
    const most = zones.reduce((one, other) => (next[other]! > next[one]! ? other : one));
    next[most]! -= 1;
    next[empty.shift()!] = 1;
  }
  return next;
}

/** Drops new replicas that exceed the budget, the most expensive first. */
function affordable(
  before: ReplicaCounts,
  next: ReplicaCounts,
  prices: ReplicaCounts,
  money: number,
): ReplicaCounts {
  const result: Record<string, number> = { ...next };
  const grewBy = (zone: string): number => result[zone]! - (before[zone] ?? 0);
  const costly = Object.keys(next)
    .filter((zone) => (prices[zone] ?? 0) > 0)
    .sort((a, b) => prices[b]! - prices[a]!);
  let excess = costly.reduce((cost, zone) => cost + grewBy(zone) * prices[zone]!, 0) - money;
  for (const zone of costly) {
    if (excess <= 0) break;
    const less = Math.min(Math.max(0, grewBy(zone)), Math.ceil(excess / prices[zone]!));
    result[zone]! -= less;
    excess -= less * prices[zone]!;
  }
  return result;
}

function failoverTargetsFor(
  zone: string,
  replicas: ReplicaCounts,
  before: ReplicaCounts,
  request: DistributionRequest,
): ReplicaCounts {
  const others = request.zones.filter((other) => other !== zone);
  const known = inOrder(others, before);
  const change = replicas[zone]! - sum(known);
  const market = {
    ...request.market,
    zones: others.filter((one) => request.market.zones.includes(one)),
  };
  const beside = { beside: replicas };
  const capacityOf = (other: string): number => capacityIn(market, other);
  const housed = isEven(market)
    ? growEvenly(known, market.zones, change, { ...beside, capacityIn: capacityOf })
    : addReplicas(known, change, market);
  const next =
    change < 0
      ? shrinkEvenly(known, others, -change, beside)
      : growEvenly(housed, others, replicas[zone]! - sum(housed), beside);
  return Object.fromEntries(Object.entries(next).filter(([, count]) => count > 0));
}

export function decideDistribution(
  before: Before,
  request: DistributionRequest,
): DistributionDecision {
  const { zones, market, replicas, money } = request;
  const known = inOrder(zones, before.copies ?? {});
  const prices = Object.fromEntries(
    [...zones].sort().flatMap((zone) => {
      const price = priceIn(market, zone) ?? before.prices?.[zone];
      return price === undefined ? [] : [[zone, price]];
    }),
  );
  const wanted = inOrder(zones, spread(resized(known, request), request));
  const counts = money === Infinity ? wanted : affordable(known, wanted, prices, money);
  const standIns = Object.fromEntries(
    Object.keys(counts)
      .filter((zone) => counts[zone]! > 0)
      .map((zone) => [
        zone,
        failoverTargetsFor(zone, counts, before.standIns?.[zone] ?? {}, request),
      ]),
  );
  const isPriced = Object.values(prices).some((price) => price > 0);
  return {
    copies: counts,
    standIns: spreadTargets(counts, standIns, request),
    ...(isPriced && { prices }),
    unpaid: replicas - sum(counts),
  };
}
