// Removes each guard of an irreversible step in a child process, and expects its test to fail.

import { doesNotMatch, notEqual, ok } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { withSourceEdit } from '../simulation/source-edit.ts';
import { PLANTED_BUGS, type PlantedBug } from './planted-bugs.ts';

const MOCHA = ['node_modules/mocha/bin/mocha.js', '--bail', '--exit', '--reporter=json'];

interface Report {
  readonly failures: readonly { readonly err: { readonly code?: string } }[];
}

/** Rejects if mocha gives no report, as when the edited module does not load. */
async function runWith([module, from, to, test]: PlantedBug): Promise<Report> {
  const env = withSourceEdit([`${module}.js`, from, to], pathToFileURL(`dist/${module}.js`));
  const args = [...MOCHA, `dist/tests/${test}.test.js`];
  const [stdout, stderr] = await new Promise<readonly [string, string]>((resolve) => {
    execFile(process.execPath, args, { env, maxBuffer: Infinity }, (_error, ...output) =>
      resolve(output),
    );
  });
  notEqual(stdout, '', stderr);
  return JSON.parse(stdout) as Report;
}

for (const [action, bugs] of Object.entries(PLANTED_BUGS)) {
  describe(`the evidence on which ${action}`, () => {
    for (const bug of bugs) {
      const [module, from, , test] = bug;
      it(`is tested: ${test} fails without \`${from}\` in ${module}`, async () => {
        const [failure] = (await runWith(bug)).failures;
        ok(failure !== undefined, 'the planted bug has survived');
        doesNotMatch(failure.err.code ?? '', /TIMEOUT/);
      });
    }
  });
}
