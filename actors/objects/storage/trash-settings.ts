// The setting of a zone that says how long its machines keep deleted volumes.

import { z } from 'zod';
import { defineRecord, type StoreView } from '../../../consensus/index.ts';
import type { RecordRule } from '../store/proposed-writes.ts';

export const TRASH_SETTINGS = 'trashsettings';
const DAY_SECONDS = 86_400;
const DEFAULT_KEEP_SECONDS = 7 * DAY_SECONDS;

export const trashSettings = z.object({
  keepSeconds: z
    .int()
    .min(0)
    .max(3_650 * DAY_SECONDS),
});

export const trashSettingsRecord = defineRecord('/skein/trash/settings', trashSettings);

/** 0 if the trash is turned off. */
export const keepSecondsOf = (records: Pick<StoreView, 'get'>): number =>
  trashSettingsRecord.read(records)?.keepSeconds ?? DEFAULT_KEEP_SECONDS;

export const trashSettingsRule: RecordRule = {
  prefix: trashSettingsRecord.key,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'user' &&
    behalf.action.resource === TRASH_SETTINGS &&
    behalf.action.verb === 'create'
      ? undefined
      : 'the settings of the trash can be changed only through their resource',
};
