// The migration that gives a schedule of volumes its limit on the pause, which 0.4.0 and earlier did not store. Pure.

import type { Migration } from '../../objects/upgrade/migration.ts';
import { maxPauseOf, scheduleRecord } from './backup-schedule.ts';

export const backupPauseMigration: Migration = {
  name: 'backup-pause',
  description: 'A backup schedule with volumes gets the default limit on the pause of pods.',
  plan: (view) => {
    const schedule = scheduleRecord.read(view);
    if (schedule?.volumes !== true || schedule.maxPauseSeconds !== undefined) return [];
    return scheduleRecord.update(view, { ...schedule, maxPauseSeconds: maxPauseOf(schedule) });
  },
};
