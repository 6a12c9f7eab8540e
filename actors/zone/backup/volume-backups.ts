// Writes the files of all claims beside a scheduled backup, in the layout of `skein backup --volumes`.

import { asSkeinError, type Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { qualifiedName } from '../../kinds/meta/meta.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import { isRestorePending } from '../../objects/storage/pending-restore.ts';
import { withTornCheck } from '../../objects/storage/torn-copy.ts';
import { createParentSearch, markerFile, snapshotName } from './backup-chains.ts';
import {
  claimFileName,
  inLargeChunks,
  SNAPSHOT_VERSION,
  TORN_PREFIX,
  volumeFile,
  volumeFolder,
  writeBackup,
} from './backup-file.ts';
import type { BackupLabel, VolumeManifest } from './backup-file.ts';
import type { BackupDestination } from './backup-destination.ts';
import type { BackupSchedule } from './backup-schedule.ts';
import type { BackupGap } from './backup-gaps.ts';

export interface ClaimReading {
  readonly claim: Stored<'PersistentVolumeClaim'>;
  /** Whether the containers that use the claim are frozen while it is read. */
  readonly freeze: boolean;
  /** Writes on behalf of the duty, which may create and delete pods. */
  readonly write: (write: ObjectWrite) => Promise<Result<unknown>>;
  readonly signal: AbortSignal;
}

/** A tar stream, which throws if it is incomplete. */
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

export interface VolumeBackup extends Pick<ClaimReading, 'write' | 'signal'> {
  /** The name of the backup, which is already at the destination. */
  readonly name: string;
  readonly label: BackupLabel;
  readonly schedule: Pick<BackupSchedule, 'lock' | 'freeze' | 'everySeconds'>;
  readonly destination: BackupDestination;
  readonly claims: readonly ZonedClaim[];
  readonly readClaim: ReadClaim;
  readonly snapshotsOf: SnapshotReader;
}

const NAMED_LIMIT = 3;

export const fileNameOf = ({ metadata }: ClaimReading['claim']): string =>
  claimFileName(metadata.namespace, metadata.name);

const emptyFile = async function* (): AsyncGenerator<Uint8Array> {};

/** Why the claim has no files that this zone could read. */
function obstacleOf({ claim, otherZone }: ZonedClaim): BackupGap['reason'] | undefined {
  if (claim.metadata.deletionTimestamp !== undefined) return 'deleting';
  if (claim.spec?.volumeMode === 'Block') return 'block-device';
  if (claim.status?.phase === 'Bound') return undefined;
  if (otherZone !== undefined) return 'other-zone';
  return claim.status?.phase === 'Lost' ? 'lost' : 'unbound';
}

/**
 * Saves each claim that no earlier attempt has saved, and resolves with the gaps that another attempt would not close.
 * After trying all claims, throws if any of them failed.
 */
export async function saveVolumes(backup: VolumeBackup): Promise<readonly BackupGap[]> {
  const { name, schedule, destination, claims, signal } = backup;
  const findParent = createParentSearch(destination, name, schedule.everySeconds);
  const listFiles = async (): Promise<ReadonlySet<string>> =>
    new Set(await destination.list(volumeFolder(name)));
  const savedBefore = await listFiles();
  const failures: string[] = [];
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
      await saveClaim(backup, zoned, findParent).catch((error: unknown) => {
        failures.push(`${qualifiedName(claim)}: ${asSkeinError(error).message}`);
      });
    }
  }
  if (failures.length > 0) {
    const more = failures.length > NAMED_LIMIT ? `; and ${failures.length - NAMED_LIMIT} more` : '';
    throw new Error(
      `${name} lacks the data of ${failures.slice(0, NAMED_LIMIT).join('; ')}${more}`,
    );
  }
  const files = await listFiles();
  return claims.flatMap((zoned) => gapOf(zoned, files) ?? []);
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

async function saveClaim(
  { name, label, schedule, destination, readClaim, snapshotsOf, write, signal }: VolumeBackup,
  { claim, otherZone }: ZonedClaim,
  findParent: (file: string) => Promise<string | undefined>,
): Promise<void> {
  const { lock, freeze = false } = schedule;
  const { namespace, name: claimName } = claim.metadata;
  const file = volumeFile(name, namespace, claimName);
  const manifest: VolumeManifest = { namespace, claim: claimName };
  const send = snapshotsOf(claim);
  if (send === undefined) {
    // An outdated volume must not become the claim's last good copy.
    if (otherZone !== undefined) return;
    // The marker comes before the end of the file, so that the file never exists without it.
    const markTorn = (): Promise<void> =>
      destination.write(`${volumeFolder(name)}/${TORN_PREFIX}${fileNameOf(claim)}`, emptyFile());
    const files = inLargeChunks(
      withTornCheck(readClaim({ claim, freeze, write, signal }), markTorn),
    );
    return destination.write(file, writeBackup(label, lock, manifest, files));
  }
  const parent = await findParent(fileNameOf(claim));
  const names = {
    name: snapshotName(schedule, name),
    parent: parent && snapshotName(schedule, parent),
  };
  await send({ ...names, signal }, async (stream, isIncremental) => {
    const snapshot = isIncremental ? { parent: parent! } : {};
    // The marker comes first, so that the file never exists without it.
    if (isIncremental) await destination.write(markerFile(name, parent!), emptyFile());
    const chunks = inLargeChunks(stream);
    await destination.write(
      file,
      writeBackup(label, lock, { ...manifest, snapshot }, chunks, SNAPSHOT_VERSION),
    );
  });
}
