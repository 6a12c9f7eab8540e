// Chains of incremental backups: which earlier backup a volume's next one builds on, and which backups others need.
//
//   A.backup.volumes/shop.db                           a whole snapshot
//   B.backup.volumes/shop.db, after+A.backup           the difference from A; the second file marks the dependency
//
// The files are encrypted and no peer can read them, so the names alone say how backups depend on each other.

import { hash32 } from '../../kinds/values/stable-hash.ts';
import type { BackupDestination } from './backup-destination.ts';
import { volumeFolder } from './backup-file.ts';
import { backupsOf, clusterOf, outdated, type BackupSchedule } from './backup-schedule.ts';

const MARKER_PREFIX = 'after+';
const WEEK_MS = 7 * 86_400_000;
/** The first Monday after the epoch. */
const MONDAY_MS = 4 * 86_400_000;
/** A week of hourly backups. A restore reads the whole chain, so more frequent backups have shorter chains. */
const CHAIN_LIMIT = 168;

/** Such as `20261220T031500Z`. */
const stampOf = (backup: string): string => backup.slice(clusterOf(backup).length + 1, -7);

/** Chains begin at the same time for all claims, so that the backups of one chain can be removed together. */
function chainOf(backup: string, everySeconds: number): number {
  const time = stampOf(backup).replace(/(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:');
  const periodMs = Math.min(WEEK_MS, CHAIN_LIMIT * everySeconds * 1_000);
  return Math.floor((Date.parse(time) - MONDAY_MS) / periodMs);
}

/** Each schedule has a salt of its own, so a chain never mixes passphrases or destinations. */
export const snapshotPrefix = ({ lock }: Pick<BackupSchedule, 'lock'>): string =>
  `b-at-${hash32(lock.salt).toString(16)}-`;

/** The name of the snapshot that a scheduled backup saves. */
export const snapshotName = (schedule: Pick<BackupSchedule, 'lock'>, backup: string): string =>
  snapshotPrefix(schedule) + stampOf(backup).toLowerCase();

export const markerFile = (backup: string, parent: string): string =>
  `${volumeFolder(backup)}/${MARKER_PREFIX}${parent}`;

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

/**
 * Removes the backups beyond the newest `keep`, except those that a retained backup builds on. The newest goes first,
 * so that every backup that is left after a failure can be restored.
 */
export async function removeOutdated(
  destination: Pick<BackupDestination, 'list' | 'remove'>,
  cluster: string,
  keep: number,
): Promise<void> {
  const names = await destination.list();
  const removable = new Set(outdated(names, cluster, keep));
  if (removable.size === 0) return;
  for (const name of backupsOf(names, cluster).toReversed()) {
    if (removable.has(name)) {
      await destination.remove(name);
      continue;
    }
    for (const file of await destination.list(volumeFolder(name))) {
      if (file.startsWith(MARKER_PREFIX)) removable.delete(file.slice(MARKER_PREFIX.length));
    }
  }
}
