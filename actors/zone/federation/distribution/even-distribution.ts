// Even distribution: adds replicas to the zones with the fewest or removes them from those with the most, and moves no
// other replica.

/** Replica counts by zone. */
export type ReplicaCounts = Readonly<Record<string, number>>;

const NONE: ReplicaCounts = {};

/** The greatest number in [`low`, `high`) for which the predicate holds. It must hold for `low`. */
function greatest(low: number, high: number, holds: (value: number) => boolean): number {
  let from = low;
  let to = high;
  while (to - from > 1) {
    const middle = Math.floor((from + to) / 2);
    if (holds(middle)) from = middle;
    else to = middle;
  }
  return from;
}

/** What counts towards a zone's total besides its replicas, and how many more replicas a zone can take. */
export interface DistributionConstraints {
  readonly beside?: ReplicaCounts;
  readonly capacityIn?: (zone: string) => number;
}

/**
 * Adds replicas to these zones as evenly as possible. On a tie, the first zone gets more. If no zone has capacity,
 * fewer are added.
 */
export function growEvenly(
  replicas: ReplicaCounts,
  zones: readonly string[],
  added: number,
  { beside = NONE, capacityIn = () => Infinity }: DistributionConstraints = {},
): ReplicaCounts {
  if (zones.length === 0 || added <= 0) return replicas;
  const heightOf = (zone: string): number => (replicas[zone] ?? 0) + (beside[zone] ?? 0);
  const heights = zones.map(heightOf);
  const lowest = Math.min(...heights);
  const highest = Math.max(...heights);
  const addedTo = (zone: string, level: number): number =>
    Math.min(capacityIn(zone), Math.max(0, level - heightOf(zone)));
  const filled = (level: number): number =>
    zones.reduce((sum, zone) => sum + addedTo(zone, level), 0);
  const level = greatest(lowest, highest + added + 1, (height) => filled(height) <= added);
  let left = added - filled(level);
  const next = { ...replicas };
  for (const zone of zones) {
    const more = left > 0 && addedTo(zone, level + 1) > addedTo(zone, level) ? 1 : 0;
    left -= more;
    next[zone] = (replicas[zone] ?? 0) + addedTo(zone, level) + more;
  }
  return next;
}

/** Removes replicas as evenly as possible. On a tie, the last zone loses more. */
export function shrinkEvenly(
  replicas: ReplicaCounts,
  zones: readonly string[],
  taken: number,
  { beside = NONE }: Pick<DistributionConstraints, 'beside'> = {},
): ReplicaCounts {
  const has = (zone: string): number => replicas[zone] ?? 0;
  const takenFrom = (zone: string, level: number): number =>
    Math.max(0, Math.min(has(zone), has(zone) + (beside[zone] ?? 0) - level));
  const highest = Math.max(0, ...zones.map((zone) => has(zone) + (beside[zone] ?? 0)));
  const all = (level: number): number =>
    zones.reduce((sum, zone) => sum + takenFrom(zone, level), 0);
  const cut = greatest(0, highest + 1, (depth) => all(highest - depth) <= taken);
  const level = highest - cut;
  let left = taken - all(level);
  const next = { ...replicas };
  for (const zone of zones.toReversed()) {
    const one = left > 0 && takenFrom(zone, level - 1) > takenFrom(zone, level) ? 1 : 0;
    left -= one;
    next[zone] = has(zone) - takenFrom(zone, level) - one;
  }
  return next;
}
