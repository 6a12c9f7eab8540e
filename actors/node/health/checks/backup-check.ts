// Finds scheduled backups that fail or are too old.

import type { Check } from '../examination.ts';

export const backupCheck: Check = ({ backup }) => {
  if (backup === undefined) return [];
  const { failure, lateHours } = backup;
  if (failure === undefined && lateHours === undefined) return [];
  const age = lateHours === undefined ? '' : `the last scheduled backup is ${lateHours} h old`;
  const why = failure === undefined ? '' : `the backup failed at ${failure.by}: ${failure.why}`;
  return [
    {
      check: 'backups',
      severity: 'fault',
      peers: failure === undefined ? [] : [failure.by],
      sentence: [age, why].filter((part) => part !== '').join(', and '),
      remedy:
        'fix the cause; the backup is retried within minutes, and skein backup FILE makes one now',
    },
  ];
};
