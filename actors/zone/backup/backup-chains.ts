// Chains of incremental backups: which earlier backup a volume's next one builds on, and which backups others need.
//
//   A.backup.volumes/shop.db                           a whole snapshot
//   B.backup.volumes/shop.db, after+A.backup           the difference from A; the second file marks the dependency
//
// The files are encrypted and no peer can read them, so the names alone say how backups depend on each other.

import { hash32 } from '../../kinds/values/stable-hash.ts';
import type { BackupDestination } from './backup-destination.ts';
import { PARENT_PREFIX, volumeFolder } from './backup-file.ts';
import { removableBackups, type Retention, type StoredBackup } from './backup-retention.ts';
import { backupsOf, clusterOf, stampOf, timeOf, type BackupSchedule } from './backup-schedule.ts';

const WEEK_MS = 7 * 86_400_000;
/** The first Monday after the epoch. */
const MONDAY_MS = 4 * 86_400_000;
/** A week of hourly backups. A restore reads the whole chain, so more frequent backups have shorter chains. */
const CHAIN_LIMIT = 168;

/** Chains begin at the same time for all claims, so that the backups of one chain can be removed together. */
function chainOf(backup: string, everySeconds: number): number {
  const periodMs = Math.min(WEEK_MS, CHAIN_LIMIT * everySeconds * 1_000);
  return Math.floor((timeOf(backup) - MONDAY_MS) / periodMs);
}

/** Each schedule has a salt of its own, so a chain never mixes passphrases or destinations. */
export const snapshotPrefix = ({ lock }: Pick<BackupSchedule, 'lock'>): string =>
  `b-at-${hash32(lock.salt).toString(16)}-`;

/** The name of the snapshot that a scheduled backup saves. */
export const snapshotName = (schedule: Pick<BackupSchedule, 'lock'>, backup: string): string =>
  snapshotPrefix(schedule) + stampOf(backup).toLowerCase();

export const markerFile = (backup: string, parent: string): string =>
  `${volumeFolder(backup)}/${PARENT_PREFIX}${parent}`;

/** Returns a search for the newest backup before `backup`, in the same chain, that has a claim's file. */
export function createParentSearch(
  destination: Pick<BackupDestination, 'list'>,
  backup: string,
  everySeconds: number,
): (file: string) => Promise<string | undefined> {
  const listed = new Map<string | undefined, readonly string[]>();
  const list = async (folder?: string): Promise<readonly string[]> => {
    if (!listed.has(folder)) listed.set(folder, await destination.list(folder));
    return listed.get(folder)!;
  };
  const isBefore = (other: string): boolean =>
    other < backup && chainOf(other, everySeconds) === chainOf(backup, everySeconds);
  return async (file) => {
    for (const other of backupsOf(await list(), clusterOf(backup))
      .filter(isBefore)
      .toReversed()) {
      if ((await list(volumeFolder(other))).includes(file)) return other;
    }
    return undefined;
  };
}

/** Removes the backups that retention does not need. Resolves with those that are left, the oldest first. */
export async function removeOutdated(
  destination: Pick<BackupDestination, 'list' | 'remove'>,
  retention: Retention,
): Promise<readonly StoredBackup[]> {
  const stored: StoredBackup[] = [];
  for (const name of backupsOf(await destination.list(), clusterOf(retention.latest)))
    stored.push({ name, files: new Set(await destination.list(volumeFolder(name))) });
  const removable = removableBackups(stored, retention);
  for (const name of removable) await destination.remove(name);
  return stored.filter(({ name }) => !removable.includes(name));
}
