// Opens the backup whose objects a restore uses. One that was cut short may lack the images that they need.

import { SkeinError } from '../../runtime/index.ts';
import { isFinished } from './backup-choice.ts';
import { hasImage, imagesIn } from './backup-images.ts';
import { unlockBackup, type Backup, type FoundBackup } from './opened-backup.ts';

export interface UsableBackup extends Backup {
  /** The name of a later backup that was not used. Claims get their newest copies in any case. */
  readonly passedOver?: string;
}

const hasAllImages = (backup: Backup): boolean =>
  imagesIn(backup).every((image) => hasImage(backup, image));

export async function unlockUsable(found: FoundBackup, passphrase: string): Promise<UsableBackup> {
  const { folder, chosen, backups } = found;
  const latest = await unlockBackup(found, passphrase);
  if (folder.named !== undefined || isFinished(chosen) || hasAllImages(latest)) return latest;
  const before = backups.findLast(
    ({ cluster, timeMs }) => cluster === chosen.cluster && timeMs < chosen.timeMs,
  );
  if (before === undefined) return latest;
  try {
    const earlier = await unlockBackup(
      { ...found, chosen: before, file: folder.file(before.name) },
      passphrase,
    );
    return hasAllImages(earlier) ? { ...earlier, passedOver: chosen.name } : latest;
  } catch (error) {
    // The schedule has got another passphrase since.
    if (error instanceof SkeinError && error.code === 'unauthorized') return latest;
    throw error;
  }
}

export function passedOverText({ passedOver, unused = [] }: UsableBackup): string {
  const lines = unused.map(
    ({ name }) =>
      `${name} is not used: another series of its zone counts as the original. To restore from it, name it.\n`,
  );
  if (passedOver !== undefined)
    lines.push(
      `${passedOver} is later, but it is unfinished and lacks an image. To restore its objects, name it.\n`,
    );
  return lines.join('');
}
