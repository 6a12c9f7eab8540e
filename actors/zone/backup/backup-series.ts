// The series of backups that a cluster writes. A restored cluster has the name and the keys of its original, which may
// still run, so it writes a series of its own. Pure.
//
//   skein-1a2b-20270131T000000Z.backup             the first series has the cluster's name
//   skein-1a2b.r5e6f7a8b-20270201T000000Z.backup   that of a cluster restored from it

import { z } from 'zod';
import { defineRecord, type RecordValue } from '../../../consensus/index.ts';
import { randomHex, type Random } from '../../../runtime/index.ts';

const SUFFIX = /\.r[0-9a-f]{8}$/;

export const restoredSeriesSchema = z.object({
  name: z.string(),
  /** Its owner has said that the original is gone. Otherwise it may be a rehearsal. */
  replacesOriginal: z.boolean(),
  /** The series from which it descends, the nearest first, each with the time at which it was left. */
  earlier: z.array(z.object({ name: z.string(), untilMs: z.number() })).readonly(),
});
export type RestoredSeries = RecordValue<typeof restoredSeriesSchema>;

/** Absent in a cluster that writes the first series. */
export const seriesRecord = defineRecord<RestoredSeries>(
  '/skein/backups/series',
  restoredSeriesSchema,
);

export interface SeriesOwner {
  readonly cluster: string;
  readonly series?: RestoredSeries | undefined;
}

export const seriesNameOf = ({ cluster, series }: SeriesOwner): string => series?.name ?? cluster;

export const clusterOfSeries = (series: string): string => series.replace(SUFFIX, '');

/** The series of a cluster that is restored at `atMs` from a backup of `original`. */
export const nextSeries = (
  original: SeriesOwner,
  replacesOriginal: boolean,
  atMs: number,
  random: Random,
): RestoredSeries => ({
  name: `${original.cluster}.r${randomHex(random, 4)}`,
  replacesOriginal,
  earlier: [{ name: seriesNameOf(original), untilMs: atMs }, ...(original.series?.earlier ?? [])],
});
