// Decides when a standby zone stops the writers for a move, and when it takes over. Pure.

import type {
  Charter,
  ReplicatedClaim,
  Takeover,
  Writers,
} from '../../../objects/federation/charter.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import {
  DETECTION_MS,
  protectionKey,
  UNKNOWN_SINCE_MS,
  type WritersReport,
} from '../../../objects/federation/writer-status.ts';
import { takenMsOf, termOf, type VolumeStatus } from '../../../objects/storage/geo-protocol.ts';

/** The writers are stopped once a pull is this quick, or after so many pulls if they write too fast for that. */
const QUICK_PULL_MS = 2_000;
const MOVE_ROUNDS_LIMIT = 5;
/** A primary that has sent nothing for this long has missed a pull. */
const SILENT_MS = 12_000;
/** Without automatic failover, an older snapshot counts as lagging. */
const LAG_LIMIT_MS = 60_000;

/** The status of this zone's volumes, by id. Their ages were measured after `askedMs`. */
export interface StandbyObservation {
  readonly volumes: ReadonlyMap<string, VolumeStatus>;
  readonly askedMs: number;
}

/** A majority of voting zones had granted no writer lease, at these revisions, by this wall-clock time. */
export interface FenceEvidence {
  readonly freeAt: NonNullable<Takeover['freeAt']>;
  readonly fencedMs: number;
}

const statusesOf = ({ claims }: Writers, { volumes }: StandbyObservation) =>
  Object.values(claims).map(({ id }) => volumes.get(id));

/**
 * All writes before this time are in the snapshots. Undefined if a volume has no snapshot. Only a pull in this run of the
 * peer dates a snapshot: the time in its name is from the primary's clock, and a wall clock may have been set since.
 */
export function replicatedUntilMs(writers: Writers, seen: StandbyObservation): number | undefined {
  const statuses = statusesOf(writers, seen);
  if (statuses.some((status) => status?.snapshot === undefined)) return undefined;
  const ages = statuses.flatMap((status) => status?.synced?.ageMs ?? []);
  if (ages.length < statuses.length) return UNKNOWN_SINCE_MS;
  return Math.floor(seen.askedMs - Math.max(0, ...ages));
}

const isFinal = (status: VolumeStatus | undefined, { move }: Writers): boolean =>
  move?.stoppedAt !== undefined && status?.synced?.finalAt === move.stoppedAt;

const isSilent = (status: VolumeStatus | undefined): boolean =>
  (status?.silentMs ?? 0) >= SILENT_MS;

/** Whether this zone would take over if the old writers turned out to be fenced. */
export function needsEvidence(writers: Writers, self: string, seen: StandbyObservation): boolean {
  const statuses = statusesOf(writers, seen);
  if (writers.move?.isForced === true)
    return (
      writers.move.to === self && statuses.every((one) => isFinal(one, writers) || isSilent(one))
    );
  const { fence, standby } = writers;
  return (
    standby === self &&
    fence !== undefined &&
    // The writers have confirmed their deadlines, and the age of each snapshot is known.
    statuses.every((one) => one?.synced?.fence === fence.version) &&
    statuses.some((one) => isSilent(one) || one?.synced?.isLeaseHeld === false)
  );
}

function takenOver(
  charter: Charter,
  writers: Writers,
  self: string,
  seen: StandbyObservation,
  takeover: Omit<Takeover, 'version' | 'from'>,
): Writers {
  const claims = Object.entries(writers.claims).map(([name, claim]): [string, ReplicatedClaim] => {
    const status = seen.volumes.get(claim.id)!;
    const snapshot = status.synced?.snapshot ?? status.snapshot!;
    const term = Math.max(claim.promoted?.term ?? 0, termOf(snapshot)) + 1;
    return [name, { ...claim, promoted: { term, snapshot, isLossless: isFinal(status, writers) } }];
  });
  return {
    ...writers,
    zone: self,
    standby: writers.zone,
    claims: Object.fromEntries(claims),
    move: undefined,
    takeover: { ...takeover, version: charter.version + 1, from: writers.zone },
  };
}

/** The record that this standby zone proposes next; `writers` itself if there is nothing to do. */
export function nextWriters(
  charter: Charter,
  writers: Writers,
  self: string,
  seen: StandbyObservation,
  evidence: FenceEvidence | undefined,
): Writers {
  const { move, fence } = writers;
  const statuses = statusesOf(writers, seen);
  if (
    move?.to === self &&
    move.stoppedAt !== undefined &&
    statuses.every((one) => isFinal(one, writers))
  )
    return takenOver(charter, writers, self, seen, {
      type: 'move',
      fencedMs: Math.floor(seen.askedMs),
    });
  const lostSinceMs = replicatedUntilMs(writers, seen);
  if (evidence !== undefined && lostSinceMs !== undefined && needsEvidence(writers, self, seen)) {
    const loss = { ...evidence, lostSinceMs: Math.min(lostSinceMs, evidence.fencedMs) };
    if (move?.isForced === true)
      return takenOver(charter, writers, self, seen, { ...loss, type: 'forced' });
    if (loss.fencedMs - loss.lostSinceMs <= fence!.maxDataLossMs)
      return takenOver(charter, writers, self, seen, { ...loss, type: 'automatic' });
  }
  const hasCaughtUp = (status: VolumeStatus | undefined): boolean => {
    const { moveRounds = 0, synced, problem } = status ?? {};
    if (moveRounds === 0 || synced === undefined || problem !== undefined) return false;
    return synced.tookMs < QUICK_PULL_MS || moveRounds >= MOVE_ROUNDS_LIMIT;
  };
  return move?.to === self && move.stoppedAt === undefined && statuses.every(hasCaughtUp)
    ? { ...writers, move: { ...move, stoppedAt: charter.version + 1 } }
    : writers;
}

/** What a standby reports. The text has no changing numbers, so that the record is written only on a change. */
export function standbyReport(
  writers: Writers,
  { volumes }: StandbyObservation,
): Pick<WritersReport, 'protects' | 'problem'> {
  const { fence } = writers;
  const limitMs = fence
    ? Math.max(2 * SILENT_MS, fence.maxDataLossMs - DETECTION_MS)
    : LAG_LIMIT_MS;
  for (const [name, { id }] of Object.entries(writers.claims)) {
    const status = volumes.get(id);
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
    if (fence !== undefined && synced.fence !== fence.version)
      return { problem: `the writers of ${name} have not confirmed that they can be fenced` };
  }
  return { protects: protectionKey(writers) };
}
