// Names the safety rules that are off in an upgraded zone, because they begin with a migration that has not run.

import type { Check } from '../examination.ts';

export const migrationCheck: Check = ({ migrations = [] }) =>
  migrations.flatMap(({ name, offUntilThen }) =>
    offUntilThen === undefined
      ? []
      : {
          check: 'versions',
          severity: 'note',
          peers: [],
          about: name,
          sentence: offUntilThen,
          remedy:
            'when all peers run this release and you will not roll back: skein upgrade finish',
        },
  );
