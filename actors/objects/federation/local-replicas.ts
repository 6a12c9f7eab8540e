// How many replicas of a shared workload run in this zone: its own, plus those failed over from other zones.
//
// Every zone computes this independently, from the same replica distribution. Zones that reach each other arrive at
// parts of the same total. A partitioned zone runs too many replicas, never too few. While a zone is returning, the
// replicas that failed over from it keep running, but none is started for it.

import type { ReplicaDistribution, FailoverState } from './zone-records.ts';

/** Why other zones run a zone's replicas. A drained zone is reachable, but its machines should be empty. */
export interface Absence {
  readonly state: FailoverState['state'] | 'drained';
  /** The fraction of the zone's replicas that other zones run. */
  readonly covered: number;
}

/** By zone. Zones that run all their own replicas have no entry. */
export type Absences = ReadonlyMap<string, Absence>;

/** The replicas that run now. */
export interface RunningReplicas {
  /** How many replicas this zone last decided to run. */
  readonly here: number;
  /** Whether this zone keeps the replicas that failed over from zones that are now returning. Default: true. */
  readonly isHolding?: boolean;
  /** How many replicas another zone has reported as available. */
  readonly availableIn: (zone: string) => number;
}

/** The absences for which replicas must be started. */
export const withoutReturning = (absences: Absences): Absences =>
  new Map([...absences].filter(([, { state }]) => state !== 'returning'));

/** How many replicas this zone keeps once the other zones run theirs. */
export function wantedReplicas(
  distribution: ReplicaDistribution,
  self: string,
  absences: Absences,
  { here, isHolding = true }: Omit<RunningReplicas, 'availableIn'>,
): number {
  const replicasWith = (some: Absences): number =>
    divideReplicas(distribution, self, some).get(self) ?? 0;
  const kept = isHolding ? Math.min(here, replicasWith(absences)) : 0;
  return Math.max(replicasWith(withoutReturning(absences)), kept);
}

/** Removes a replica only once its replacement is available. */
export function localReplicas(
  distribution: ReplicaDistribution,
  self: string,
  absences: Absences,
  running: RunningReplicas,
): number {
  const { here, availableIn } = running;
  const wanted = wantedReplicas(distribution, self, absences, running);
  if (here <= wanted) return wanted;
  const division = divideReplicas(distribution, self, withoutReturning(absences));
  let missing = 0;
  for (const [zone, replicas] of division) {
    if (zone !== self) missing += Math.max(0, replicas - availableIn(zone));
  }
  return Math.max(wanted, Math.min(here, (division.get(self) ?? 0) + missing));
}

/** How many replicas each zone should run, from one zone's point of view. Zones without replicas are left out. */
export function divideReplicas(
  { copies, standIns, claims }: ReplicaDistribution,
  self: string,
  absences: Absences,
): ReadonlyMap<string, number> {
  // Replicas with claims stay with their data, whatever happens to their zone.
  if (claims !== undefined) return new Map(Object.entries(copies).filter(([, count]) => count > 0));
  const zones = Object.keys(copies);
  const stateOf = (zone: string) => absences.get(zone)?.state;
  const reachable = zones.filter((zone) => zone === self || stateOf(zone) !== 'silent');
  const open = reachable.filter((zone) => stateOf(zone) !== 'drained');
  // Running on drained machines is better than not running at all.
  const running = new Set(open.length > 0 ? open : reachable);
  const failedOverOf = (zone: string): number => {
    if (!running.has(zone)) return stateOf(zone) === 'silent' ? absences.get(zone)!.covered : 1;
    return zone !== self && stateOf(zone) === 'returning' ? absences.get(zone)!.covered : 0;
  };
  const division = new Map<string, number>();
  /**
   * The first of these zones gets the replicas. The next zone also gets the replicas that the first is not certain to
   * run.
   */
  const give = (count: number, [zone, ...next]: readonly string[]): void => {
    if (count === 0 || zone === undefined) return;
    if (running.has(zone)) division.set(zone, (division.get(zone) ?? 0) + count);
    give(Math.ceil(count * failedOverOf(zone)), next);
  };
  for (const zone of zones) {
    const own = copies[zone]!;
    const listed = Object.entries(standIns[zone] ?? {}).filter(([name]) => zones.includes(name));
    const names = listed.map(([name]) => name);
    const others = zones.filter((name) => name !== zone && !names.includes(name));
    if (running.has(zone)) give(own, [zone]);
    const failedOver = failedOverOf(zone);
    let left = own;
    listed.forEach(([, count], at) => {
      const part = Math.min(left, count);
      left -= part;
      const order = [...names.slice(at), ...names.slice(0, at), ...others];
      give(Math.ceil(part * failedOver), order);
    });
    // These replicas have no failover target.
    give(Math.ceil(left * failedOver), [...names, ...others]);
  }
  return division;
}
