// Writes the files of all claims beside a scheduled backup, in the layout of `skein backup --volumes`.

import { asSkeinError, type Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { qualifiedName } from '../../kinds/meta/meta.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import { isRestorePending } from '../../objects/storage/pending-restore.ts';
import {
  peekHeader,
  summaryText,
  withSummary,
  type ChangesSummary,
} from '../../objects/storage/change-stream.ts';
import {
  createParentSearch,
  scheduleMarker,
  snapshotName,
  streamIdOf,
  streamMarker,
  writeMarker,
  type FindParent,
} from './backup-chains.ts';
import { saveImages, type ImageBackup } from './image-backups.ts';
import {
  CHANGES_VERSION,
  claimFileName,
  DONE_MARKER,
  markerPrefixOf,
  PARENT_PREFIX,
  inLargeChunks,
  SNAPSHOT_VERSION,
  TORN_PREFIX,
  volumeFile,
  volumeFolder,
  writeBackup,
} from './backup-file.ts';
import type { VolumeManifest } from './backup-file.ts';
import { maxPauseOf, type BackupSchedule } from './backup-schedule.ts';
import type { BackupGap } from './backup-gaps.ts';

type Claim = Stored<'PersistentVolumeClaim'>;

export interface ClaimReading {
  readonly claim: Claim;
  /** Whether the containers that use the claim are frozen while it is read. */
  readonly freeze: boolean;
  readonly maxPauseSeconds: number;
  /** The ids of the change stream. */
  readonly chain: { readonly id: string; readonly parent: string | undefined };
  /** Writes on behalf of the duty, which may create and delete pods. */
  readonly write: (write: ObjectWrite) => Promise<Result<unknown>>;
  readonly signal: AbortSignal;
}

/** A change stream, or a tar archive from a peer outside Linux. Throws if it is incomplete. */
export type ReadClaim = (reading: ClaimReading) => AsyncIterable<Uint8Array>;

/**
 * Takes the snapshot `name`, and calls `save` with its send stream: incremental if the volume still has `parent`. Does
 * nothing for a standby.
 */
type SendSnapshot = (
  request: {
    readonly name: string;
    readonly parent: string | undefined;
    readonly signal: AbortSignal;
  },
  save: (stream: AsyncIterable<Uint8Array>, isIncremental: boolean) => Promise<void>,
) => Promise<void>;

/** Undefined for a claim whose volume cannot send snapshots. */
export type SnapshotReader = (claim: ClaimReading['claim']) => SendSnapshot | undefined;

export interface ZonedClaim {
  readonly claim: ClaimReading['claim'];
  /** Set if another zone has the claim's current data. */
  readonly otherZone?: string | undefined;
}

export interface VolumeBackup extends ImageBackup, Pick<ClaimReading, 'write' | 'signal'> {
  readonly schedule: Pick<
    BackupSchedule,
    'lock' | 'freeze' | 'maxPauseSeconds' | 'everySeconds' | 'zones'
  >;
  readonly newStreamId: () => string;
  readonly claims: readonly ZonedClaim[];
  readonly readClaim: ReadClaim;
  readonly snapshotsOf: SnapshotReader;
}

export interface SavedVolumes {
  /** Those that another attempt would not close. */
  readonly gaps: readonly BackupGap[];
  readonly notes: readonly string[];
}

const NAMED_LIMIT = 3;
const NOTES_LIMIT = 20;

export const fileNameOf = ({ metadata }: ClaimReading['claim']): string =>
  claimFileName(metadata.namespace, metadata.name);

/** Why the claim has no files that this zone could read. */
function obstacleOf({ claim, otherZone }: ZonedClaim): BackupGap['reason'] | undefined {
  if (claim.metadata.deletionTimestamp !== undefined) return 'deleting';
  if (claim.spec?.volumeMode === 'Block') return 'block-device';
  if (claim.status?.phase === 'Bound') return undefined;
  if (otherZone !== undefined) return 'other-zone';
  return claim.status?.phase === 'Lost' ? 'lost' : 'unbound';
}

/** Saves each claim and image that no earlier attempt has saved. After trying all of them, throws if any has failed. */
export async function saveVolumes(backup: VolumeBackup): Promise<SavedVolumes> {
  const { name, schedule, destination, claims, signal } = backup;
  const findParent = createParentSearch(destination, name, schedule.everySeconds);
  const listFiles = async (): Promise<ReadonlySet<string>> =>
    new Set(await destination.list(volumeFolder(name)));
  const savedBefore = await listFiles();
  const failures: string[] = [];
  const summaries = new Map<string, ChangesSummary | undefined>();
  await writeMarker(backup, scheduleMarker(schedule, backup.label));
  for (const zoned of claims) {
    const { claim } = zoned;
    const obstacle = obstacleOf(zoned);
    if (savedBefore.has(fileNameOf(claim)) || obstacle === 'deleting') continue;
    if (isRestorePending(claim)) {
      // Its empty volume must not become the claim's last good copy.
      failures.push(
        `${qualifiedName(claim)}: the claim is waiting for skein restore FILE --volumes`,
      );
    } else if (obstacle === undefined) {
      signal.throwIfAborted();
      await saveClaim(backup, zoned, findParent).then(
        (summary) => summaries.set(qualifiedName(claim), summary),
        (error: unknown) =>
          failures.push(`${qualifiedName(claim)}: ${asSkeinError(error).message}`),
      );
    }
  }
  failures.push(...(await saveImages(backup, savedBefore, findParent)));
  if (failures.length > 0) {
    const more = failures.length > NAMED_LIMIT ? `; and ${failures.length - NAMED_LIMIT} more` : '';
    throw new Error(
      `${name} lacks the data of ${failures.slice(0, NAMED_LIMIT).join('; ')}${more}`,
    );
  }
  await writeMarker(backup, DONE_MARKER);
  const files = await listFiles();
  const gaps = claims
    .flatMap((zoned) => gapOf(zoned, files) ?? [])
    .map((gap): BackupGap => {
      const why = summaries.get(gap.claim)?.why;
      const isCovered =
        gap.reason === 'other-zone' && schedule.zones?.includes(gap.zone ?? '') === true;
      return { ...gap, ...(why !== undefined && { why }), ...(isCovered && { isCovered }) };
    });
  const notes = [...summaries].flatMap(([claim, summary]) =>
    summary !== undefined &&
    (summary.pauseMs ?? summary.hasDump ?? summary.lacksAttributes) !== undefined
      ? `Claim ${claim}: ${summaryText(summary)}.`
      : [],
  );
  return { gaps, notes: notes.slice(0, NOTES_LIMIT) };
}

/** Judges by the files at the destination, which another peer's attempt may have written. */
function gapOf(zoned: ZonedClaim, files: ReadonlySet<string>): BackupGap | undefined {
  const { otherZone } = zoned;
  const claim = qualifiedName(zoned.claim);
  const file = fileNameOf(zoned.claim);
  if (files.has(file)) return files.has(TORN_PREFIX + file) ? { claim, reason: 'torn' } : undefined;
  const reason = obstacleOf(zoned) ?? 'other-zone';
  return { claim, reason, ...(otherZone !== undefined && { zone: otherZone }) };
}

/** Resolves with the summary of a change stream. */
async function saveClaim(
  backup: VolumeBackup,
  { claim, otherZone }: ZonedClaim,
  findParent: FindParent,
): Promise<ChangesSummary | undefined> {
  const send = backup.snapshotsOf(claim);
  if (send !== undefined)
    await saveSnapshot(backup, claim, send, (await findParent(fileNameOf(claim)))?.name);
  // An outdated volume must not become the claim's last good copy.
  else if (otherZone === undefined) return saveFiles(backup, claim, findParent);
  return undefined;
}

/** Every marker comes before the end of the file, so that the file never exists without it. */
async function saveFiles(
  backup: VolumeBackup,
  claim: Claim,
  findParent: FindParent,
): Promise<ChangesSummary | undefined> {
  const { name, label, schedule, destination, readClaim, write, signal } = backup;
  const { lock, freeze = false } = schedule;
  const maxPauseSeconds = maxPauseOf(schedule);
  const file = fileNameOf(claim);
  const manifest: VolumeManifest = {
    namespace: claim.metadata.namespace,
    claim: claim.metadata.name,
  };
  const store = (
    more: Partial<VolumeManifest>,
    bytes: AsyncIterable<Uint8Array>,
    version?: number,
  ): Promise<void> =>
    destination.write(
      `${volumeFolder(name)}/${file}`,
      writeBackup(label, lock, { ...manifest, ...more }, inLargeChunks(bytes), version),
    );
  const parent = await findParent(file);
  const parentId =
    parent?.files.has(scheduleMarker(schedule, label)) === true
      ? streamIdOf(parent, file)
      : undefined;
  const chain = { id: backup.newStreamId(), parent: parentId };
  const { header, bytes, close } = await peekHeader(
    readClaim({ claim, freeze, maxPauseSeconds, chain, write, signal }),
  );
  let summary: ChangesSummary | undefined;
  try {
    if (header === undefined) {
      await store({}, bytes);
      return undefined;
    }
    const changes = { parent: header.parent && parent!.name, usedBytes: header.usedBytes };
    await writeMarker(backup, streamMarker(file, chain.id));
    if (changes.parent !== undefined) await writeMarker(backup, PARENT_PREFIX + changes.parent);
    const checked = withSummary(bytes, async (last) => {
      summary = last;
      const prefix = markerPrefixOf(last);
      if (prefix !== undefined) await writeMarker(backup, prefix + file);
    });
    await store({ changes }, checked, CHANGES_VERSION);
    return summary;
  } finally {
    await close();
  }
}

async function saveSnapshot(
  backup: VolumeBackup,
  claim: Claim,
  send: SendSnapshot,
  parent: string | undefined,
): Promise<void> {
  const { name, label, schedule, destination, signal } = backup;
  const { namespace, name: claimName } = claim.metadata;
  const names = {
    name: snapshotName(schedule, name),
    parent: parent && snapshotName(schedule, parent),
  };
  await send({ ...names, signal }, async (stream, isIncremental) => {
    const manifest: VolumeManifest = {
      namespace,
      claim: claimName,
      snapshot: isIncremental ? { parent: parent! } : {},
    };
    // The marker comes first, so that the file never exists without it.
    if (isIncremental) await writeMarker(backup, PARENT_PREFIX + parent!);
    await destination.write(
      volumeFile(name, namespace, claimName),
      writeBackup(label, schedule.lock, manifest, inLargeChunks(stream), SNAPSHOT_VERSION),
    );
  });
}
