// Chooses one line of backups for each cluster of a folder, in which restored clusters have written series of their own.
// Pure.

import { seriesNameOf, type RestoredSeries, type SeriesOwner } from '../../actors/index.ts';
import type { ListedBackup } from './backup-folder.ts';

/** What the labels say about the series of restored clusters, by name. */
export type KnownSeries = ReadonlyMap<string, RestoredSeries>;

/** The last backup of each series, the oldest first. `backups` begin with the oldest. */
export const lastOfEachSeries = (backups: readonly ListedBackup[]): readonly ListedBackup[] =>
  backups.filter((one) => one === backups.findLast(({ series }) => series === one.series));

/**
 * A series, and those from which it descends up to the restore. What the original has written since is another
 * cluster's data, unless the restored cluster has written nothing, and so has only that to go by.
 */
export function lineOf(
  backups: readonly ListedBackup[],
  owner: SeriesOwner,
): readonly ListedBackup[] {
  const own = seriesNameOf(owner);
  const earlier = owner.series?.earlier ?? [];
  const limits = new Map(earlier.map(({ name, untilMs }) => [name, untilMs]));
  limits.set(own, Infinity);
  if (earlier[0] !== undefined && !backups.some(({ series }) => series === own))
    limits.set(earlier[0].name, Infinity);
  return backups.filter(({ series, timeMs }) => timeMs <= (limits.get(series) ?? -Infinity));
}

/** The last backups of the cluster's series, except those that ended before another one was said to replace them. */
function liveSeries(
  backups: readonly ListedBackup[],
  known: KnownSeries,
  cluster: string,
): readonly ListedBackup[] {
  const replaced = [...known.values()].flatMap((one) => (one.replacesOriginal ? one.earlier : []));
  return lastOfEachSeries(backups.filter((one) => one.cluster === cluster)).filter(
    (last) => !replaced.some(({ name, untilMs }) => name === last.series && last.timeMs <= untilMs),
  );
}

export interface ChosenLines {
  /** One line for each cluster, the oldest first. */
  readonly backups: readonly ListedBackup[];
  /** By cluster, the last backups of its series if any of them could be the one that is meant. */
  readonly rivals: ReadonlyMap<string, readonly ListedBackup[]>;
}

/** `own` is the running cluster, or that of a backup that the user has named. */
export function chooseLines(
  backups: readonly ListedBackup[],
  known: KnownSeries,
  own: SeriesOwner | undefined,
): ChosenLines {
  const chosen = new Set<ListedBackup>();
  const rivals = new Map<string, readonly ListedBackup[]>();
  const isDeclared = ({ cluster, series }: ListedBackup): boolean =>
    series === cluster || known.get(series)?.replacesOriginal === true;
  for (const cluster of new Set(backups.map((one) => one.cluster))) {
    if (cluster === own?.cluster) {
      for (const backup of lineOf(backups, own)) chosen.add(backup);
      continue;
    }
    const live = liveSeries(backups, known, cluster);
    if (live.length > 1) rivals.set(cluster, live);
    const last = live.length === 1 ? live[0] : live.findLast(isDeclared);
    if (last === undefined) continue;
    const unlabelled = { name: last.series, replacesOriginal: false, earlier: [] };
    const series = known.get(last.series) ?? unlabelled;
    for (const backup of lineOf(backups, { cluster, series })) chosen.add(backup);
  }
  return { backups: backups.filter((one) => chosen.has(one)), rivals };
}
