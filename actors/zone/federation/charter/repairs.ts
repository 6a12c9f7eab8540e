// Charter repairs: computes the next change that the charter needs, from this zone's observations. Pure.
//
//   voters   restore the right number of voters, without lost zones
//   homes    move those of unreachable zones, and of this zone while it drains, to the zone that mirrored furthest
//   vote     give up a vote that this zone may have lost
//   given    name this zone as the home zone again after a handover that did not happen

import type { StoreView } from '../../../../consensus/index.ts';
import { ownZone, type Charter } from '../../../objects/federation/charter.ts';
import {
  handoverRecord,
  reachableRecords,
  unreachableRecords,
  type Handover,
} from '../../../objects/federation/home-zone.ts';
import {
  isLeaving,
  moveHomesFrom,
  type LeavingHomes,
  type MirroringZones,
} from './home-failover.ts';
import { mayHaveLostVotes, newestCharters } from './vote.ts';
import { votingZones } from './voting-zones.ts';

/** After a zone has been unreachable for this long, another zone takes over its vote. */
const LOST_MS = 3_600_000;

export interface ZoneObservations {
  readonly reachable: ReadonlySet<string>;
  /** The zones whose lease in this zone has expired. */
  readonly unreachable: ReadonlySet<string>;
  /** The zones whose lease expired at least an hour ago. */
  readonly lost: ReadonlySet<string>;
  readonly given: Handover | undefined;
  /** The name of this zone. */
  readonly self: string;
  /**
   * Whether this zone may have lost its stored CASPaxos promises. If so, it leaves the voters and is then added again.
   */
  readonly isForgetful: boolean;
}

type Records = Pick<StoreView, 'get' | 'range'>;

export function observationsIn(view: Records, nowMs: number): ZoneObservations {
  const unreachable = unreachableRecords.list(view);
  const lost = [...unreachable].filter(([, { sinceMs }]) => nowMs - sinceMs > LOST_MS);
  return {
    reachable: new Set(reachableRecords.list(view).keys()),
    unreachable: new Set(unreachable.keys()),
    lost: new Set(lost.map(([zone]) => zone)),
    given: handoverRecord.read(view),
    self: ownZone(view) ?? '',
    isForgetful: mayHaveLostVotes(view),
  };
}

/** The repaired charter. Undefined if nothing needs repair, given the known mirroring progress. */
export function nextRepair(
  charter: Charter,
  observations: ZoneObservations,
  followers: MirroringZones,
): Charter | undefined {
  const isAble = (zone: string): boolean => !observations.isForgetful || zone !== observations.self;
  const reachable = new Set([...observations.reachable].filter(isAble));
  const voters = votingZones(
    { ...charter, voters: charter.voters.filter(isAble) },
    { ...observations, reachable },
  );
  const namespaces = moveHomesFrom(leavingHomes(charter, observations), charter, followers);
  const isRevoted = String(voters) !== String(charter.voters);
  const isGiven = (observations.given?.version ?? 0) >= charter.version;
  if (!isRevoted && namespaces === charter.namespaces && !isGiven) return undefined;
  return { ...charter, voters, namespaces };
}

/** Whether a change is incomplete: its proposer became unreachable, or a change of voters is between its two steps. */
export function isUnfinished(view: Records): boolean {
  const [known, open] = newestCharters(view);
  return open !== undefined || known?.votersBefore !== undefined;
}

/** The zones that must stop being home zones: unreachable zones, and this zone while it is being drained. */
const leavingHomes = (
  { zones }: Charter,
  { unreachable, self }: ZoneObservations,
): LeavingHomes => ({
  lost: unreachable,
  drained: zones[self]?.isDrained === true ? self : undefined,
});

/** Whether any namespace needs a new home zone, provided that some zone has mirrored it. */
export function hasLeavingHome(charter: Charter, observations: ZoneObservations): boolean {
  const leaving = leavingHomes(charter, observations);
  return Object.values(charter.namespaces).some(({ home }) => isLeaving(leaving, home));
}
