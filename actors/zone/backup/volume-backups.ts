// Writes the files of all claims beside a scheduled backup, in the layout of `skein backup --volumes`.

import { asSkeinError } from '../../../runtime/index.ts';
import type { Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { qualifiedName } from '../../kinds/meta/meta.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import { isRestorePending } from '../../objects/storage/pending-restore.ts';
import { inLargeChunks, volumeFile, volumeFolder, writeBackup } from './backup-file.ts';
import type { BackupLabel } from './backup-file.ts';
import type { BackupDestination } from './backup-destination.ts';
import type { BackupSchedule } from './backup-schedule.ts';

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

export interface VolumeBackup extends Pick<ClaimReading, 'write' | 'signal'> {
  /** The name of the backup, which is already at the destination. */
  readonly name: string;
  readonly label: BackupLabel;
  readonly schedule: Pick<BackupSchedule, 'lock' | 'freeze'>;
  readonly destination: BackupDestination;
  readonly view: Pick<ObjectView, 'list'>;
  readonly readClaim: ReadClaim;
}

const NAMED_LIMIT = 3;

/** Saves each claim that no earlier attempt has saved. After trying all of them, throws if any claim failed. */
export async function saveVolumes(backup: VolumeBackup): Promise<void> {
  const { name, label, schedule, destination, view, readClaim, write, signal } = backup;
  const { lock, freeze = false } = schedule;
  const folder = volumeFolder(name);
  const saved = new Set((await destination.list(folder)).map((file) => `${folder}/${file}`));
  const failures: string[] = [];
  for (const claim of view.list('PersistentVolumeClaim')) {
    const { namespace = '', name: claimName = '', deletionTimestamp } = claim.metadata ?? {};
    const file = volumeFile(name, namespace, claimName);
    const hasFiles = claim.status?.phase === 'Bound' && claim.spec?.volumeMode !== 'Block';
    if (saved.has(file) || deletionTimestamp !== undefined) continue;
    if (isRestorePending(claim)) {
      // Report a failure. Otherwise this backup would count as complete, and retention would remove older backups that
      // have the claim's data.
      failures.push(
        `${qualifiedName(claim)}: the claim is waiting for skein restore FILE --volumes`,
      );
    } else if (hasFiles) {
      signal.throwIfAborted();
      const files = inLargeChunks(readClaim({ claim, freeze, write, signal }));
      await destination
        .write(file, writeBackup(label, lock, { namespace, claim: claimName }, files))
        .catch((error: unknown) => {
          failures.push(`${qualifiedName(claim)}: ${asSkeinError(error).message}`);
        });
    }
  }
  if (failures.length === 0) return;
  const more = failures.length > NAMED_LIMIT ? `; and ${failures.length - NAMED_LIMIT} more` : '';
  throw new Error(`${name} lacks the data of ${failures.slice(0, NAMED_LIMIT).join('; ')}${more}`);
}
