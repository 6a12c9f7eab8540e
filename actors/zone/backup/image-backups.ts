// Writes the blobs of loaded images beside a scheduled backup. A blob is stored once in each chain.

import { asSkeinError } from '../../../runtime/index.ts';
import type { LoadedImage } from '../../objects/images/loaded-images.ts';
import { scheduleMarker, writeMarker, type FindParent } from './backup-chains.ts';
import type { BackupDestination } from './backup-destination.ts';
import {
  blobFileName,
  inLargeChunks,
  PARENT_PREFIX,
  volumeFolder,
  writeBackup,
  type BackupLabel,
} from './backup-file.ts';
import type { BackupSchedule } from './backup-schedule.ts';

/** The stream throws unless the blob is complete. */
export type ReadBlob = (blob: LoadedImage['blobs'][number]) => AsyncIterable<Uint8Array>;

export interface ImageBackup {
  /** The name of the backup, which is already at the destination. */
  readonly name: string;
  readonly label: BackupLabel;
  readonly schedule: Pick<BackupSchedule, 'lock'>;
  readonly destination: BackupDestination;
  readonly images: readonly LoadedImage[];
  readonly readBlob: ReadBlob;
}

/** Resolves with a sentence for each image that has failed. `present` are the files of an earlier attempt. */
export async function saveImages(
  backup: ImageBackup,
  present: ReadonlySet<string>,
  findParent: FindParent,
): Promise<readonly string[]> {
  const { name, label, schedule, destination, images, readBlob } = backup;
  const written = new Set(present);
  const saveBlob = async (blob: LoadedImage['blobs'][number]): Promise<void> => {
    const own = blobFileName(blob.digest);
    const parent = await findParent(own);
    const file =
      parent?.files.has(scheduleMarker(schedule, label)) === true
        ? PARENT_PREFIX + parent.name
        : own;
    if (written.has(file)) return;
    if (file === own)
      await destination.write(
        `${volumeFolder(name)}/${file}`,
        writeBackup(label, schedule.lock, { digest: blob.digest }, inLargeChunks(readBlob(blob))),
      );
    else await writeMarker(backup, file);
    written.add(file);
  };
  const failures = new Set<string>();
  for (const image of images) {
    try {
      for (const blob of image.blobs) await saveBlob(blob);
    } catch (error) {
      failures.add(`image ${image.name}: ${asSkeinError(error).message}`);
    }
  }
  return [...failures];
}
