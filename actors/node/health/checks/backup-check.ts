// Finds scheduled backups that fail or are too old.

import type { Check } from '../finding.ts';

export const backupCheck: Check = ({ backup }) => {
  if (backup === undefined) return [];
  const { failure, lateHours } = backup;
  if (failure === undefined && lateHours === undefined) return [];
  const age =
    lateHours === undefined ? '' : `the last backup that the schedule made is ${lateHours} h old`;
  const why = failure === undefined ? '' : `the backup failed at ${failure.by}: ${failure.why}`;
  return [
    {
      check: 'backups',
      severity: 'fault',
      peers: failure === undefined ? [] : [failure.by],
      sentence: [age, why].filter((part) => part !== '').join(', and '),
      remedy: 'mend that, and it is tried again within minutes; skein backup FILE makes one now',
    },
  ];
};
