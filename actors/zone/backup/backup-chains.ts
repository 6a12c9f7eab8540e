// Chains of incremental backups: which earlier backup a volume's next one builds on, and which backups others need.
//
//   A.backup.volumes/shop.db                           the whole volume
//   B.backup.volumes/shop.db, after+A.backup           the difference from A; the second file marks the dependency
//
// The files are encrypted and no peer can read them, so the names alone say how backups depend on each other.

import { hash32 } from '../../kinds/values/stable-hash.ts';
import type { BackupDestination } from './backup-destination.ts';
import { SCHEDULE_PREFIX, volumeFolder, type BackupLabel } from './backup-file.ts';
import {
  parentsIn,
  removableBackups,
  type Retention,
  type StoredBackup,
} from './backup-retention.ts';
import { backupsOf, seriesOf, stampOf, timeOf, type BackupSchedule } from './backup-schedule.ts';
import { clusterOfSeries } from './backup-series.ts';

const STREAM_PREFIX = 'stream+';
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

const emptyFile = async function* (): AsyncGenerator<Uint8Array> {};

export const writeMarker = (
  { destination, name }: { readonly destination: BackupDestination; readonly name: string },
  marker: string,
): Promise<void> => destination.write(`${volumeFolder(name)}/${marker}`, emptyFile());

/**
 * The name of the marker that every backup of a schedule has, in all of its zones. A possible rehearsal has its own, so
 * that nobody takes it for one of those zones.
 */
export function scheduleMarker(
  { lock }: Pick<BackupSchedule, 'lock'>,
  { series }: BackupLabel,
): string {
  const own = series === undefined || series.replacesOriginal ? '' : series.name;
  return SCHEDULE_PREFIX + hash32(lock.salt + own).toString(16);
}

/** Each attempt to save a claim writes such a marker, with the id of its change stream. */
export const streamMarker = (file: string, id: string): string => `${STREAM_PREFIX}${file}+${id}`;

/** The id of the stream in a claim's file. Undefined if it has none, or if the markers leave it open. */
export function streamIdOf({ files }: StoredBackup, file: string): string | undefined {
  const prefix = streamMarker(file, '');
  const [marker, another] = [...files].filter((name) => name.startsWith(prefix));
  return another === undefined ? marker?.slice(prefix.length) : undefined;
}

export type FindParent = (file: string) => Promise<StoredBackup | undefined>;

/** Returns a search for the newest backup before `backup`, in the same chain, that has a file and all that it needs. */
export function createParentSearch(
  destination: Pick<BackupDestination, 'list'>,
  backup: string,
  everySeconds: number,
): FindParent {
  const { list } = destination;
  const isBefore = (other: string): boolean =>
    other < backup && chainOf(other, everySeconds) === chainOf(backup, everySeconds);
  const readIntact = async (): Promise<readonly StoredBackup[]> => {
    const intact: StoredBackup[] = [];
    for (const name of backupsOf(await list(), seriesOf(backup)).filter(isBefore)) {
      const files = await list(volumeFolder(name));
      // Somebody may have deleted a link. The chain then goes on from before it.
      if (parentsIn(files).every((parent) => intact.some((one) => one.name === parent)))
        intact.push({ name, files: new Set(files) });
    }
    return intact;
  };
  let earlier: Promise<readonly StoredBackup[]> | undefined;
  return async (file) =>
    (await (earlier ??= readIntact())).findLast(({ files }) => files.has(file));
}

/** The newest backups that the schedule's other zones have written to this destination, the oldest first. */
export async function siblingBackups(
  destination: Pick<BackupDestination, 'list'>,
  backup: string,
  marker: string,
): Promise<readonly StoredBackup[]> {
  const names = await destination.list();
  const cluster = clusterOfSeries(seriesOf(backup));
  const others = [...new Set(names.map(seriesOf))].filter(
    (one) => clusterOfSeries(one) !== cluster,
  );
  const siblings: StoredBackup[] = [];
  // The newest may be incomplete still.
  for (const name of others.flatMap((series) => backupsOf(names, series).slice(-2))) {
    const files = new Set(await destination.list(volumeFolder(name)));
    if (files.has(marker)) siblings.push({ name, files });
  }
  return siblings.sort((a, b) => timeOf(a.name) - timeOf(b.name));
}

/** Removes the backups that retention does not need. Resolves with those that are left, the oldest first. */
export async function removeOutdated(
  destination: Pick<BackupDestination, 'list' | 'remove'>,
  retention: Retention,
): Promise<readonly StoredBackup[]> {
  const stored: StoredBackup[] = [];
  for (const name of backupsOf(await destination.list(), seriesOf(retention.latest)))
    stored.push({ name, files: new Set(await destination.list(volumeFolder(name))) });
  const removable = removableBackups(stored, retention);
  for (const name of removable) await destination.remove(name);
  return stored.filter(({ name }) => !removable.includes(name));
}
