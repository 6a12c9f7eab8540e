// Home zone failover: a namespace whose home zone is lost moves to the allowed zone that has mirrored it furthest.
// Pure.

import type { Charter, SpreadNamespace } from '../../../objects/federation/charter.ts';
import { votingZones } from './voting-zones.ts';

/** How far a zone has mirrored another zone. */
export interface MirrorProgress {
  /** The epoch of the home zone's Raft log. Revisions from before and after a recovery are not comparable. */
  readonly epoch: number;
  readonly revision: number;
  /** The namespaces that the zone has once mirrored completely. */
  readonly namespaces: readonly string[];
  /** The term of each of these mirrors, or 0 if it has missed a change since. */
  readonly terms?: Readonly<Record<string, number>> | undefined;
}

/** A zone's mirroring progress, keyed by home zone. */
export type MirrorProgressByHome = Readonly<Record<string, MirrorProgress>>;

const isFurther = (one: MirrorProgress, other: MirrorProgress): boolean =>
  one.epoch === other.epoch ? one.revision > other.revision : one.epoch > other.epoch;

export interface MirroringZones {
  /** How far each responding zone has mirrored each home zone. */
  readonly followed: ReadonlyMap<string, MirrorProgressByHome>;
}

/** Whether a mirror of this term qualifies its zone as the next home zone. */
type MirrorRule = (term: number, shared: SpreadNamespace) => boolean;

/** A home zone that still works can wait until its successor has everything. */
const isInSync: MirrorRule = (term, shared) => term === shared.term;
/** A mirror from an earlier spread may be of a deleted namespace with the same name. */
const isOfThisSpread: MirrorRule = (term, { since = 0 }) => term === 0 || term >= since;

/** The namespace's next home zone. Undefined if no zone's mirror qualifies: such a namespace does not fail over. */
function successorOf(
  { zones }: Charter,
  namespace: string,
  shared: SpreadNamespace,
  { followed }: MirroringZones,
  qualifies: MirrorRule,
): string | undefined {
  const { home, zones: allowed } = shared;
  let furthest: { readonly zone: string; readonly at: MirrorProgress } | undefined;
  for (const zone of allowed ?? Object.keys(zones)) {
    const { isWitness, isDrained } = zones[zone] ?? { isWitness: true };
    const at = new Map(Object.entries(followed.get(zone) ?? {})).get(home);
    if (zone === home || isWitness || isDrained || shared.refusedBy?.includes(zone)) continue;
    if (at?.namespaces.includes(namespace) !== true) continue;
    if (!qualifies(at.terms?.[namespace] ?? shared.term, shared)) continue;
    if (furthest === undefined || isFurther(at, furthest.at)) furthest = { zone, at };
  }
  return furthest?.zone;
}

export interface LeavingHomes {
  readonly lost: ReadonlySet<string>;
  /** A zone that works, and hands its namespaces over. */
  readonly drained?: string | undefined;
}

export const isLeaving = ({ lost, drained }: LeavingHomes, home: string): boolean =>
  home === drained || lost.has(home);

/** The spread namespaces after moving their home zone away from these zones; the same object if nothing moves. */
export function moveHomesFrom(
  leaving: LeavingHomes,
  charter: Charter,
  followers: MirroringZones,
): Charter['namespaces'] {
  const moves = Object.entries(charter.namespaces).flatMap(([namespace, shared]) => {
    if (!isLeaving(leaving, shared.home)) return [];
    const rule = shared.home === leaving.drained ? isInSync : isOfThisSpread;
    const home = successorOf(charter, namespace, shared, followers, rule);
    return home === undefined ? [] : [[namespace, { ...shared, home }] as const];
  });
  return moves.length === 0
    ? charter.namespaces
    : { ...charter.namespaces, ...Object.fromEntries(moves) };
}

/**
 * The home zone of last resort: a zone with any mirror, even if drained, or else any zone with replicated data.
 * If the namespace left the charter, these zones would take their mirrors and standbys for obsolete.
 */
function lastResort(
  remaining: Charter,
  namespace: string,
  shared: SpreadNamespace,
  followers: MirroringZones,
): string | undefined {
  const opened = Object.entries(remaining.zones).map(
    ([zone, { isDrained: _isDrained, ...entry }]) => [zone, entry] as const,
  );
  const { writers } = shared;
  return [
    successorOf(
      { ...remaining, zones: Object.fromEntries(opened) },
      namespace,
      shared,
      followers,
      () => true,
    ),
    writers?.zone,
    writers?.move?.to,
    writers?.standby,
  ]
    .filter((zone) => zone !== undefined)
    .find((zone) => Object.hasOwn(remaining.zones, zone) && !shared.refusedBy?.includes(zone));
}

/**
 * The charter without a zone. Its namespaces that no other zone has are no longer shared. Zones that responded may
 * become voters.
 */
export function withoutZone(charter: Charter, zone: string, followers: MirroringZones): Charter {
  const { [zone]: _gone, ...zones } = charter.zones;
  const moved = Object.entries(moveHomesFrom({ lost: new Set([zone]) }, charter, followers));
  const namespaces = moved
    .map(([namespace, shared]): [string, SpreadNamespace] => [
      namespace,
      shared.home === zone
        ? {
            ...shared,
            home: lastResort({ ...charter, zones }, namespace, shared, followers) ?? zone,
          }
        : shared,
    ])
    .filter(([, { home }]) => home !== zone)
    .map(([namespace, { zones: allowed, ...shared }]): [string, SpreadNamespace] => [
      namespace,
      {
        ...shared,
        ...(allowed !== undefined && { zones: allowed.filter((one) => one !== zone) }),
      },
    ]);
  const reachable = new Set(followers.followed.keys());
  const voters = votingZones({ voters: charter.voters, zones }, { reachable, lost: new Set() });
  return { ...charter, voters, zones, namespaces: Object.fromEntries(namespaces) };
}
