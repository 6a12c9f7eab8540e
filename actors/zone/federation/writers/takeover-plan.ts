// Decides when a standby zone stops the writers for a move, and when it takes over. Pure.

import type {
  Charter,
  ReplicatedClaim,
  Takeover,
  PrimaryRecord,
} from '../../../objects/federation/charter.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import {
  automaticFailoverOf,
  lacksData,
  NO_SNAPSHOT,
} from '../../../objects/federation/primary-record.ts';
import {
  DETECTION_MS,
  protectionKey,
  UNKNOWN_SINCE_MS,
  type ReplicationReport,
} from '../../../objects/federation/writer-status.ts';
import { takenMsOf, termOf, type VolumeStatus } from '../../../objects/storage/geo-protocol.ts';
import { phaseOf, transition, type MoveEvent } from '../../../objects/federation/move-phases.ts';

/** The writers are stopped once a pull is this quick, or after so many pulls if they write too fast for that. */
const QUICK_PULL_MS = 2_000;
const MOVE_ROUNDS_LIMIT = 5;
/** A primary that has sent nothing for this long has missed a pull. */
const SILENT_MS = 12_000;
/** Without automatic failover, an older snapshot counts as lagging. */
const LAG_LIMIT_MS = 60_000;

/** The status of this zone's volumes, by id. Their ages were measured after the wall-clock time `askedMs`. */
export interface StandbyObservation {
  readonly volumes: ReadonlyMap<string, VolumeStatus>;
  readonly askedMs: number;
  /** The ids of the volumes that are on a ready node here. Without a status, their state is unknown. */
  readonly present: ReadonlySet<string>;
}

type Volumes = Pick<StandbyObservation, 'volumes' | 'present'>;

/** A majority of voting zones had granted no writer lease, at these revisions, by this wall-clock time. */
export interface FenceEvidence {
  readonly freeAt: NonNullable<Takeover['freeAt']>;
  readonly fencedMs: number;
}

/** Whether this zone certainly has no snapshot of the claim. */
export const lacksSnapshot = ({ id }: ReplicatedClaim, { volumes, present }: Volumes): boolean =>
  volumes.has(id) ? volumes.get(id)!.snapshot === undefined : !present.has(id);

/** Only a person decides to go on without a claim that was replicated before. */
const isLeftBehind = (primary: PrimaryRecord, claim: ReplicatedClaim, seen: Volumes): boolean =>
  lacksData(claim) ||
  (lacksSnapshot(claim, seen) && (claim.isNew === true || phaseOf(primary) === 'forced'));

/** The statuses of the volumes that a failover needs. */
const statusesOf = (primary: PrimaryRecord, seen: Volumes): readonly (VolumeStatus | undefined)[] =>
  Object.values(primary.claims).flatMap((claim) =>
    isLeftBehind(primary, claim, seen) ? [] : [seen.volumes.get(claim.id)],
  );

/** The statuses of all volumes that have data, which a planned move needs. */
const allStatusesOf = (
  { claims }: PrimaryRecord,
  { volumes }: Volumes,
): readonly (VolumeStatus | undefined)[] =>
  Object.values(claims).flatMap((claim) => (lacksData(claim) ? [] : [volumes.get(claim.id)]));

/**
 * All writes before this time are in the snapshots. Undefined if a needed volume has none. Only a pull in this run of the
 * peer dates a snapshot: the time in its name is from the primary's clock, and a wall clock may have been set since.
 */
export function replicatedUntilMs(
  primary: PrimaryRecord,
  seen: StandbyObservation,
): number | undefined {
  const statuses = statusesOf(primary, seen);
  if (statuses.some((status) => status?.snapshot === undefined)) return undefined;
  const ages = statuses.flatMap((status) => status?.synced?.ageMs ?? []);
  if (
    ages.length < statuses.length ||
    (ages.length === 0 && allStatusesOf(primary, seen).length > 0)
  )
    return UNKNOWN_SINCE_MS;
  return Math.floor(seen.askedMs - Math.max(0, ...ages));
}

/** Whether the snapshot was taken after the writers had stopped for this very move, and so has all their writes. */
const isFinal = (status: VolumeStatus | undefined, { move }: PrimaryRecord): boolean =>
  move?.stoppedAt !== undefined && status?.synced?.finalAt === move.stoppedAt;

const isSilent = (status: VolumeStatus | undefined): boolean =>
  (status?.silentMs ?? 0) >= SILENT_MS;

function hasCaughtUp(status: VolumeStatus | undefined): boolean {
  const { moveRounds = 0, synced, problem } = status ?? {};
  // A pull from before the move says nothing about how long the writers would be stopped.
  if (moveRounds === 0 || synced === undefined || problem !== undefined) return false;
  return synced.tookMs < QUICK_PULL_MS || moveRounds >= MOVE_ROUNDS_LIMIT;
}

/** Whether this zone would take over if the old writers turned out to be fenced. */
export function needsEvidence(primary: PrimaryRecord, self: string, seen: Volumes): boolean {
  const statuses = statusesOf(primary, seen);
  if (phaseOf(primary) === 'forced') {
    // A primary that still sends is given time for its final snapshot, so that no more is lost than necessary.
    const sending = [
      ...statuses,
      ...allStatusesOf(primary, seen).filter((one) => one !== undefined),
    ];
    return (
      primary.move!.to === self && sending.every((one) => isFinal(one, primary) || isSilent(one))
    );
  }
  const { standby } = primary;
  const automatic = automaticFailoverOf(primary);
  if (standby !== self || automatic === undefined) return false;
  // An expired lease proves only that writers with a deadline have stopped. Each node has confirmed its deadlines with
  // a pull in this run of the peer, which also dates the snapshot.
  const areDeadlinesConfirmed = statuses.every((one) => one?.synced?.fence === automatic.version);
  const isPrimarySuspect = statuses.some(
    (one) => isSilent(one) || one?.synced?.isLeaseHeld === false,
  );
  return areDeadlinesConfirmed && isPrimarySuspect;
}

/** What a standby zone knows when it decides. */
interface StandbyFacts {
  readonly primary: PrimaryRecord;
  readonly self: string;
  readonly seen: StandbyObservation;
  readonly evidence: FenceEvidence | undefined;
  /** Whether the workloads could start here at once. */
  readonly isReady: boolean;
}

function promote(
  { primary, self, seen }: StandbyFacts,
  takeover: Omit<Takeover, 'version' | 'from'>,
): MoveEvent {
  const claims = Object.entries(primary.claims).map(([name, claim]): [string, ReplicatedClaim] => {
    if (lacksData(claim)) return [name, claim];
    const status = seen.volumes.get(claim.id);
    const snapshot = status?.synced?.snapshot ?? status?.snapshot ?? NO_SNAPSHOT;
    // The term exceeds every earlier one, also that of a promoted tree which never sent a snapshot.
    const term = Math.max(claim.promoted?.term ?? 0, termOf(snapshot)) + 1;
    return [
      name,
      {
        ...claim,
        isNew: undefined,
        promoted: { term, snapshot, isLossless: isFinal(status, primary) },
      },
    ];
  });
  return { type: 'promote', zone: self, claims: Object.fromEntries(claims), takeover };
}

/** A failover needs proof that the old writers have stopped, and a snapshot of every needed volume. */
function failOverIfFenced(facts: StandbyFacts): MoveEvent | undefined {
  const { primary, self, seen, evidence } = facts;
  const lostSinceMs = replicatedUntilMs(primary, seen);
  if (evidence === undefined || lostSinceMs === undefined) return undefined;
  if (!needsEvidence(primary, self, seen)) return undefined;
  // Nothing was written after the writers were fenced, so a later snapshot loses nothing.
  const loss = { ...evidence, lostSinceMs: Math.min(lostSinceMs, evidence.fencedMs) };
  if (phaseOf(primary) === 'forced') return promote(facts, { ...loss, type: 'forced' });
  const automatic = automaticFailoverOf(primary);
  const isWithinLimit = loss.fencedMs - loss.lostSinceMs <= automatic!.maxDataLossMs;
  return isWithinLimit ? promote(facts, { ...loss, type: 'automatic' }) : undefined;
}

/** The primary zone can be lost in every phase, so a failover is possible in each. */
function standbyEventOf(facts: StandbyFacts): MoveEvent | undefined {
  const { primary, self, seen } = facts;
  if (primary.move?.to !== self) return failOverIfFenced(facts);
  const statuses = allStatusesOf(primary, seen);
  if (phaseOf(primary) === 'catching-up') {
    const stop =
      facts.isReady && statuses.every(hasCaughtUp)
        ? ({ type: 'stop-writers' } as const)
        : undefined;
    return failOverIfFenced(facts) ?? stop;
  }
  // The final snapshots prove that the writers have stopped, so this takeover needs no leases and loses nothing.
  return statuses.every((one) => isFinal(one, primary))
    ? promote(facts, { type: 'move', fencedMs: Math.floor(seen.askedMs) })
    : failOverIfFenced(facts);
}

/** The record that this standby zone proposes next; `primary` itself if there is nothing to do. */
export function nextPrimary(
  charter: Charter,
  primary: PrimaryRecord,
  self: string,
  seen: StandbyObservation,
  evidence: FenceEvidence | undefined,
  isReady = true,
): PrimaryRecord {
  const event = standbyEventOf({ primary, self, seen, evidence, isReady });
  return event === undefined ? primary : transition(primary, event, charter.version + 1);
}

/** What a standby reports. The text has no changing numbers, so that the record is written only on a change. */
export function standbyReport(
  primary: PrimaryRecord,
  seen: Volumes,
): Pick<ReplicationReport, 'protects' | 'protectsOlder' | 'problem'> {
  const automatic = automaticFailoverOf(primary);
  const limitMs = automatic
    ? Math.max(2 * SILENT_MS, automatic.maxDataLossMs - DETECTION_MS)
    : LAG_LIMIT_MS;
  const claims = Object.entries(primary.claims).filter(([, claim]) => !lacksData(claim));
  const [first] =
    claims.find(([, claim]) => claim.isNew === true && lacksSnapshot(claim, seen)) ?? [];
  for (const [name, claim] of claims) {
    if (claim.isNew === true && lacksSnapshot(claim, seen)) continue;
    const status = seen.volumes.get(claim.id);
    if (status === undefined) return { problem: `no node has responded for the claim ${name}` };
    const { snapshot, synced, problem } = status;
    const cause = problem === undefined ? '' : ` (${problem})`;
    if (snapshot === undefined)
      return { problem: `the claim ${name} has not been transferred yet${cause}` };
    if (synced === undefined) {
      const dated = `the primary's clock dated it ${timestamp(takenMsOf(snapshot))}`;
      return { problem: `the age of its snapshot of ${name} is unknown: ${dated}${cause}` };
    }
    if (synced.ageMs > limitMs)
      return { problem: `its snapshot of ${name} is more than ${limitMs / 1_000} s old${cause}` };
    if (automatic !== undefined && synced.fence !== automatic.version)
      return { problem: `the writers of ${name} have not confirmed that they can be fenced` };
  }
  const key = protectionKey(primary);
  return first === undefined
    ? { protects: key }
    : { protectsOlder: key, problem: `the claim ${first} has not been transferred yet` };
}
