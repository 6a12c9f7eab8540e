// Every irreversible step in docs/concepts/safety.md has a planted bug, and a test in `npm test` that must find it.

import { deepEqual } from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { plantedBugs as GEO_BUGS } from '../simulation/geo/planted-bugs.ts';
import { SAFETY_RULES } from '../simulation/jobs/safety-rules.ts';
import { PLANTED_BUGS as OWNER_BUGS } from '../simulation/owner/planted-bugs.ts';
import type { SourceEdit } from '../simulation/source-edit.ts';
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

  it('are where the planted bugs of the long simulations expect them', () => {
    const modules = ['actors', 'cli', 'consensus', 'mesh'].flatMap((folder) =>
      readdirSync(`dist/${folder}`, { recursive: true }).map(
        (name) => `dist/${folder}/${String(name)}`,
      ),
    );
    const applies = ([file, from]: SourceEdit): boolean => {
      const edited = modules.filter((path) => path.endsWith(`/${file}`));
      return edited.some((path) => readFileSync(path, 'utf8').includes(from));
    };
    const edits: readonly SourceEdit[] = [
      ...OWNER_BUGS.flatMap((bug) => bug.edits),
      ...GEO_BUGS.map((bug) => bug.edit),
      ...Object.values(SAFETY_RULES).map(({ file, edit }): SourceEdit => [file, ...edit]),
    ];
    deepEqual(
      edits.filter((edit) => !applies(edit)),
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
