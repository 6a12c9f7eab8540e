// Where a namespace goes whose home is lost: to the allowed zone that has followed the home furthest. Pure.

import type { Charter, SharedNamespace } from '../../../objects/federation/charter.ts';
import { votingZones } from './voting-zones.ts';

/** How far a zone has followed another. */
export interface Following {
  /** Of the home's log: after a recovery its revisions count anew. */
  readonly epoch: number;
  readonly revision: number;
  /** What it has had whole. */
  readonly namespaces: readonly string[];
}

/** By home. */
export type Followed = Readonly<Record<string, Following>>;

const isFurther = (one: Following, other: Following): boolean =>
  one.epoch === other.epoch ? one.revision > other.revision : one.epoch > other.epoch;

export interface Followers {
  /** How far each zone that answers has followed each home. */
  readonly followed: ReadonlyMap<string, Followed>;
}

/** Undefined where nobody has had it whole: what is nowhere else is taken over by nobody. */
function successorOf(
  { zones }: Charter,
  namespace: string,
  { home, zones: allowed }: SharedNamespace,
  { followed }: Followers,
): string | undefined {
  let furthest: { readonly zone: string; readonly at: Following } | undefined;
  for (const zone of allowed ?? Object.keys(zones)) {
    const { isWitness, isDrained } = zones[zone] ?? { isWitness: true };
    const at = new Map(Object.entries(followed.get(zone) ?? {})).get(home);
    if (zone === home || isWitness || isDrained) continue;
    if (at?.namespaces.includes(namespace) !== true) continue;
    if (furthest === undefined || isFurther(at, furthest.at)) furthest = { zone, at };
  }
  return furthest?.zone;
}

/** The namespaces as they are once these zones are no home any more; the same object if nothing moves. */
export function movedFrom(
  lost: ReadonlySet<string>,
  charter: Charter,
  followers: Followers,
): Charter['namespaces'] {
  const moves = Object.entries(charter.namespaces).flatMap(([namespace, shared]) => {
    const home = lost.has(shared.home)
      ? successorOf(charter, namespace, shared, followers)
      : undefined;
    return home === undefined ? [] : [[namespace, { ...shared, home }] as const];
  });
  return moves.length === 0
    ? charter.namespaces
    : { ...charter.namespaces, ...Object.fromEntries(moves) };
}

/** The charter without a zone. What nobody else has of its namespaces is shared no more. Who answered may vote. */
export function withoutZone(charter: Charter, zone: string, followers: Followers): Charter {
  const { [zone]: _gone, ...zones } = charter.zones;
  const moved = Object.entries(movedFrom(new Set([zone]), charter, followers));
  const namespaces = moved
    .filter(([, { home }]) => home !== zone)
    .map(([namespace, { zones: allowed, ...shared }]): [string, SharedNamespace] => [
      namespace,
      {
        ...shared,
        ...(allowed !== undefined && { zones: allowed.filter((one) => one !== zone) }),
      },
    ]);
  const heard = new Set(followers.followed.keys());
  const voters = votingZones({ voters: charter.voters, zones }, { heard, lost: new Set() });
  return { ...charter, voters, zones, namespaces: Object.fromEntries(namespaces) };
}
