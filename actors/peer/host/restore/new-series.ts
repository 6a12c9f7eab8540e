// Gives a restored cluster its own series of backups, and pauses its schedule unless it replaces the original. Pure.

import type { Operation, StoreView } from '../../../../consensus/index.ts';
import type { BackupLabel } from '../../../zone/backup/backup-file.ts';
import { reportKey, scheduleRecord } from '../../../zone/backup/backup-schedule.ts';
import { nextSeries, seriesRecord } from '../../../zone/backup/backup-series.ts';
import type { Moment } from '../../../zone/duties/controller.ts';

export function beginSeries(
  view: Pick<StoreView, 'get'>,
  label: BackupLabel,
  replacesOriginal: boolean,
  { nowMs, random }: Moment,
): readonly Operation[] {
  // The clock of a new machine may be behind.
  const atMs = Math.max(nowMs, Date.parse(label.createdAt));
  const operations: Operation[] = [
    seriesRecord.put(nextSeries(label, replacesOriginal, atMs, random)),
    // The report may name an unfinished backup of the original, which the duty would complete.
    { type: 'delete', key: reportKey },
  ];
  const schedule = scheduleRecord.read(view);
  if (schedule !== undefined)
    operations.push(
      scheduleRecord.put({ ...schedule, setAtMs: nowMs, isPaused: !replacesOriginal }),
    );
  return operations;
}
