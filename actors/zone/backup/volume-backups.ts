// Writes the files of all claims beside a scheduled backup, in the layout of `skein backup --volumes`.

import { asSkeinError, type Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { qualifiedName } from '../../kinds/meta/meta.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import { isRestorePending } from '../../objects/storage/pending-restore.ts';
import { createParentSearch, markerFile, snapshotName } from './backup-chains.ts';
import {
  inLargeChunks,
  SNAPSHOT_VERSION,
  volumeFile,
  volumeFolder,
  writeBackup,
} from './backup-file.ts';
import type { BackupLabel, VolumeManifest } from './backup-file.ts';
import type { BackupDestination } from './backup-destination.ts';
import type { BackupSchedule } from './backup-schedule.ts';
import { isAuxiliaryClaim } from '../../objects/storage/volume-moves.ts';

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

export interface VolumeBackup extends Pick<ClaimReading, 'write' | 'signal'> {
  /** The name of the backup, which is already at the destination. */
  readonly name: string;
  readonly label: BackupLabel;
  readonly schedule: Pick<BackupSchedule, 'lock' | 'freeze' | 'everySeconds'>;
  readonly destination: BackupDestination;
  readonly view: Pick<ObjectView, 'list'>;
  readonly readClaim: ReadClaim;
  readonly snapshotsOf: SnapshotReader;
}

const NAMED_LIMIT = 3;

/** Saves each claim that no earlier attempt has saved. After trying all of them, throws if any claim failed. */
export async function saveVolumes(backup: VolumeBackup): Promise<void> {
  const { name, schedule, destination, view, signal } = backup;
  const findParent = createParentSearch(destination, name, schedule.everySeconds);
  const folder = volumeFolder(name);
  const saved = new Set((await destination.list(folder)).map((file) => `${folder}/${file}`));
  const failures: string[] = [];
  for (const claim of view.list('PersistentVolumeClaim')) {
    const { namespace, name: claimName, deletionTimestamp } = claim.metadata;
    const file = volumeFile(name, namespace, claimName);
    const hasFiles = claim.status?.phase === 'Bound' && claim.spec?.volumeMode !== 'Block';
    if (saved.has(file) || deletionTimestamp !== undefined || isAuxiliaryClaim(claim)) continue;
    if (isRestorePending(claim)) {
      // Report a failure. Otherwise this backup would count as complete, and retention would remove older backups that
      // have the claim's data.
      failures.push(
        `${qualifiedName(claim)}: the claim is waiting for skein restore FILE --volumes`,
      );
    } else if (hasFiles) {
      signal.throwIfAborted();
      await saveClaim(backup, claim, findParent).catch((error: unknown) => {
        failures.push(`${qualifiedName(claim)}: ${asSkeinError(error).message}`);
      });
    }
  }
  if (failures.length === 0) return;
  const more = failures.length > NAMED_LIMIT ? `; and ${failures.length - NAMED_LIMIT} more` : '';
  throw new Error(`${name} lacks the data of ${failures.slice(0, NAMED_LIMIT).join('; ')}${more}`);
}

async function saveClaim(
  { name, label, schedule, destination, readClaim, snapshotsOf, write, signal }: VolumeBackup,
  claim: ClaimReading['claim'],
  findParent: (file: string) => Promise<string | undefined>,
): Promise<void> {
  const { lock, freeze = false } = schedule;
  const { namespace, name: claimName } = claim.metadata;
  const file = volumeFile(name, namespace, claimName);
  const manifest: VolumeManifest = { namespace, claim: claimName };
  const send = snapshotsOf(claim);
  if (send === undefined) {
    const files = inLargeChunks(readClaim({ claim, freeze, write, signal }));
    return destination.write(file, writeBackup(label, lock, manifest, files));
  }
  const parent = await findParent(file.slice(file.indexOf('/') + 1));
  const names = {
    name: snapshotName(schedule, name),
    parent: parent && snapshotName(schedule, parent),
  };
  await send({ ...names, signal }, async (stream, isIncremental) => {
    const snapshot = isIncremental ? { parent: parent! } : {};
    // The marker comes first, so that the file never exists without it.
    if (isIncremental)
      await destination.write(markerFile(name, parent!), (async function* () {})());
    const chunks = inLargeChunks(stream);
    await destination.write(
      file,
      writeBackup(label, lock, { ...manifest, snapshot }, chunks, SNAPSHOT_VERSION),
    );
  });
}
