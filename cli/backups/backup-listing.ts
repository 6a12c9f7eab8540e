// The table of `skein restore --list`. Pure.

import { DUMP_PREFIX, isCopy, TORN_PREFIX } from '../../actors/index.ts';
import { isFinished } from './backup-choice.ts';
import type { ListedBackup } from './backup-folder.ts';
import { timeText } from './opened-backup.ts';

function claimsText({ files }: ListedBackup): string {
  const claims = [...files]
    .filter(isCopy)
    .sort()
    .map((file) => {
      const mark =
        (files.has(TORN_PREFIX + file) && ' (torn)') ||
        (files.has(DUMP_PREFIX + file) && ' (dump)') ||
        '';
      return file.replace('.', '/') + mark;
    });
  return claims.join(', ') || '<none>';
}

export const backupRows = (backups: readonly ListedBackup[]): readonly (readonly string[])[] => [
  ['TIME', 'NAME', 'CLAIMS WITH DATA'],
  ...backups.map((backup) => [
    timeText(backup.timeMs),
    backup.name,
    claimsText(backup) + (isFinished(backup) ? '' : '; unfinished'),
  ]),
];
