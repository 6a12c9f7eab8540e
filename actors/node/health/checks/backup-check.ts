// Finds scheduled backups that fail, are too old, lack a consistent copy of a claim, or have not passed their verification.

import type { Check } from '../examination.ts';

/** More claims are only counted. */
const NAMED_LIMIT = 3;

const gapCheck: Check = ({ backup }) =>
  (['fault', 'note'] as const).flatMap((severity) => {
    const gaps = (backup?.gaps ?? []).filter(({ isFault }) => isFault === (severity === 'fault'));
    if (gaps.length === 0) return [];
    const named = gaps.slice(0, NAMED_LIMIT);
    const more = gaps.length - named.length;
    const sentences = named.map(({ sentence }) => sentence);
    if (more > 0) sentences.push(`skein backup schedule lists ${more} more`);
    const remedy = [...new Set(named.map((gap) => gap.remedy))].join('; ');
    return [{ check: 'backups', severity, peers: [], sentence: sentences.join('; '), remedy }];
  });

const failureCheck: Check = ({ backup }) => {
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

const otherCheck: Check = ({ backup }) =>
  (backup?.others ?? []).map(({ isFault, sentence, remedy }) => ({
    check: 'backups',
    severity: isFault ? 'fault' : 'note',
    peers: [],
    sentence,
    remedy,
  }));

export const backupCheck: Check = (...facts) =>
  [failureCheck, gapCheck, otherCheck].flatMap((check) => check(...facts));
