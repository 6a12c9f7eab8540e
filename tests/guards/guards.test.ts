// Every irreversible step in docs/concepts/safety.md has a planted bug, and a test in `npm test` that must find it.

import { deepEqual } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { batchesOf, PARTS } from '../suites.ts';
import { PLANTED_BUGS } from './planted-bugs.ts';

const bugs = Object.values(PLANTED_BUGS).flat();

describe('the guards of irreversible steps', () => {
  it('have a planted bug for each row of the table, and for no other', () => {
    const [, table = ''] = readFileSync('docs/concepts/safety.md', 'utf8').split(
      '| action | evidence |',
    );
    const actions = [...table.matchAll(/^\| ([^*|][^|]*) \|/gm)].map(([, action]) => action);
    const planted = Object.entries(PLANTED_BUGS).flatMap(([action, own]) =>
      own.length > 0 ? action : [],
    );
    deepEqual(planted, actions);
  });

  it('are where the planted bugs expect them', () => {
    deepEqual(
      bugs.filter(([module, from]) => !readFileSync(`dist/${module}.js`, 'utf8').includes(from)),
      [],
    );
  });

  it('are tested by `npm test`', () => {
    const parts = PARTS.filter(({ suite }) => suite === 'default');
    const files = new Set(parts.flatMap(batchesOf).flatMap((batch) => batch.files));
    deepEqual(
      bugs.filter(([, , , test]) => !files.has(`tests/${test}.test.ts`)),
      [],
    );
  });
});
