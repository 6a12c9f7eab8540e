// Chooses the backup to restore among those of a folder, and for each claim the backup that has its data. Pure.

import {
  DONE_MARKER,
  DUMP_PREFIX,
  isCopy,
  SCHEDULE_PREFIX,
  TORN_PREFIX,
} from '../../actors/index.ts';
import type { ListedBackup } from './backup-folder.ts';

/** The zones of a schedule begin their backups at about the same time. */
export const SAME_RUN_MS = 300_000;

export interface ClaimCopy {
  /** The name of the backup that has it. */
  readonly backup: string;
  readonly isTorn: boolean;
  /** Its files changed while they were read, but it has the dump of a hook. */
  readonly needsDump: boolean;
  /** A later, finished backup of the same zone that has no good copy. */
  readonly lackedBy: string | undefined;
  readonly timeMs: number;
  /** An earlier backup of the same name has left it. */
  readonly isLeftOver: boolean;
}

const scheduleOf = ({ files }: ListedBackup): string | undefined =>
  [...files].find((file) => file.startsWith(SCHEDULE_PREFIX));

export const isFinished = (backup: ListedBackup): boolean =>
  scheduleOf(backup) === undefined || backup.files.has(DONE_MARKER);

export const hasGoodCopy = ({ files }: ListedBackup, file: string): boolean =>
  files.has(file) && !files.has(TORN_PREFIX + file);

/** The clusters that have shared a schedule with this one, and so are zones of its federation. */
export function relatedClusters(
  backups: readonly ListedBackup[],
  cluster: string,
): ReadonlySet<string> {
  const schedules = new Set(
    backups.filter((one) => one.cluster === cluster).flatMap((one) => scheduleOf(one) ?? []),
  );
  return new Set([
    cluster,
    ...backups.filter((one) => schedules.has(scheduleOf(one) ?? '')).map((one) => one.cluster),
  ]);
}

export interface CopySearch {
  /** The oldest first. */
  readonly backups: readonly ListedBackup[];
  readonly chosen: ListedBackup;
  /** The user has named the backup, so no earlier one of its zone stands in for it. */
  readonly isNamed: boolean;
  readonly untilMs: number | undefined;
  /** Only in these namespaces is another zone's claim the same claim. */
  readonly spread: readonly string[];
}

/** By the name of each claim's file: its newest good copy, or else its newest torn one. */
export function chooseCopies({
  backups,
  chosen,
  isNamed,
  untilMs = Infinity,
  spread,
}: CopySearch): ReadonlyMap<string, ClaimCopy> {
  const related = relatedClusters(backups, chosen.cluster);
  const lastMs = isNamed ? chosen.timeMs + SAME_RUN_MS : untilMs;
  const mayHave = (backup: ListedBackup, file: string): boolean => {
    if (backup.name === chosen.name) return true;
    if (backup.timeMs > lastMs || (isNamed && chosen.files.has(file))) return false;
    if (backup.cluster === chosen.cluster) return !isNamed;
    return related.has(backup.cluster) && spread.includes(file.slice(0, file.indexOf('.')));
  };
  const files = new Set(backups.flatMap((backup) => [...backup.files].filter(isCopy)));
  return new Map(
    [...files].flatMap((file) => {
      const copyTimeOf = (one: ListedBackup): number => one.copyTimesMs?.get(file) ?? one.timeMs;
      const candidates = backups
        .filter((backup) => mayHave(backup, file))
        .toSorted((a, b) => copyTimeOf(a) - copyTimeOf(b));
      const found =
        candidates.findLast((one) => hasGoodCopy(one, file)) ??
        candidates.findLast((one) => one.files.has(file));
      if (found === undefined) return [];
      const later = candidates.findLast(
        (one) => one.cluster === found.cluster && one.timeMs > found.timeMs && isFinished(one),
      );
      const copy = {
        backup: found.name,
        isTorn: !hasGoodCopy(found, file),
        needsDump: found.files.has(DUMP_PREFIX + file),
        lackedBy: later?.name,
        timeMs: copyTimeOf(found),
        isLeftOver: copyTimeOf(found) < found.timeMs,
      };
      return [[file, copy] as const];
    }),
  );
}

/** The latest time of a backup to verify. One that is still being written would fail. */
export const verifiableUntilMs = (
  atMs: number | undefined,
  runningSince: string | undefined,
): number | undefined =>
  runningSince === undefined ? atMs : Math.min(atMs ?? Infinity, Date.parse(runningSince) - 1);
