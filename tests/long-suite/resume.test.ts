// The runner of the long suite, end to end, in a project of tiny test files.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { HANG_MS } from '../timeouts.ts';
import { RESULTS_FILE } from './results-file.ts';

const RUNNER = resolve('scripts/test.mjs');
const PASSES = "it('passes', () => {});";

describe('the runner of the long suite', () => {
  let project: string;
  beforeEach(() => {
    project = mkdtempSync(join(tmpdir(), 'skein-long-'));
  });
  afterEach(() => rmSync(project, { recursive: true }));

  function write(path: string, text: string): void {
    mkdirSync(dirname(join(project, path)), { recursive: true });
    writeFileSync(join(project, path), text);
  }

  function writeTest(name: string, code = PASSES): void {
    write(`tests/${name}.long.test.ts`, '');
    write(`dist/tests/${name}.long.test.js`, code);
  }

  /** Checks the exit code and the files that ran, and returns the output. */
  function assertRun(
    args: readonly string[],
    expected: { readonly code: number | null; readonly ran: readonly string[] },
    variables: Readonly<Record<string, string>> = {},
  ): string {
    const env = { ...process.env, ...variables };
    const options = { cwd: project, env, encoding: 'utf8', timeout: HANG_MS } as const;
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [RUNNER, 'long', ...args],
      options,
    );
    // The heading of a failure is repeated at the end.
    const ran = [...new Set(stdout.match(/(?<=^=== tests\/)\w+/gm))];
    assert.deepEqual({ code: status, ran }, expected, `${stdout}${stderr}`);
    return `${stdout}${stderr}`;
  }

  it('stops when its budget is spent, and continues with files that never ran', () => {
    writeTest('a', "it('fails', () => { throw new Error('no'); });");
    writeTest('b');
    assertRun(['--budget', '0.001s'], { code: 1, ran: ['a'] });
    assertRun(['--budget', '0.001s'], { code: 1, ran: ['b'] });
    writeTest('a');
    writeTest('c');
    const output = assertRun(['--budget', '0.001s'], { code: 2, ran: ['c'] });
    assert.match(output, /: 2 passed, 0 failed, 0 with skipped tests, 1 remaining\n$/);
    assertRun([], { code: 0, ran: ['a'] });
  });

  it('runs a file again after a change of its helper, page, variable or program', () => {
    const helper = "exports.page = 'docs/page.md'; exports.rounds = process.env.SKEIN_ROUNDS;";
    writeTest('a', `require('./helper.js'); ${PASSES}`);
    writeTest('b');
    write('dist/tests/helper.js', '');
    assertRun([], { code: 0, ran: ['a', 'b'] });
    write('dist/tests/helper.js', helper);
    assertRun([], { code: 0, ran: ['a'] });
    write('docs/page.md', 'new');
    assertRun([], { code: 0, ran: ['a'] });
    assertRun([], { code: 0, ran: ['a'] }, { SKEIN_ROUNDS: 'other' });
    write('dist/program/skein.script', 'new');
    assertRun([], { code: 0, ran: ['b', 'a'] });
  });

  it('takes no filtered run, skipped test or changing build for a pass', () => {
    writeTest('a', `${PASSES} it('is skipped');`);
    assertRun(['--grep', 'passes'], { code: 3, ran: ['a'] });
    assertRun([], { code: 3, ran: ['a'] }, { MOCHA_OPTIONS: '--grep passes' });
    assert.match(assertRun([], { code: 3, ran: ['a'] }), /^skipped tests: tests\/a\./m);
    writeTest('a', "it('builds', () => require('fs').writeFileSync('package-lock.json', '{}'));");
    assertRun([], { code: 2, ran: ['a'] });
  });

  it('keeps its results when it is killed', () => {
    writeTest('a');
    // A shell stands between mocha and the runner, so the runner writes its own process id.
    write('pid.cjs', "require('fs').appendFileSync('pids', `${process.pid}\\n`);");
    const kill = "process.kill(parseInt(require('fs').readFileSync('pids', 'utf8')), 'SIGKILL')";
    writeTest('b', `it('kills', () => { if (process.env.KILLS) ${kill}; });`);
    const variables = { KILLS: '1', NODE_OPTIONS: '--require ./pid.cjs', TMPDIR: project };
    assertRun([], { code: null, ran: ['a'] }, variables);
    assertRun([], { code: 0, ran: ['b'] });
  });

  it('discards results, even damaged ones, only with --fresh and only for the parts that it runs', () => {
    writeTest('a');
    write(RESULTS_FILE, '{"tests/a');
    assert.match(assertRun([], { code: 1, ran: [] }), /is damaged: .*--fresh/);
    assert.equal(readFileSync(join(project, RESULTS_FILE), 'utf8'), '{"tests/a');
    assertRun(['--fresh'], { code: 0, ran: ['a'] });
    assertRun(['faults', '--fresh'], { code: 0, ran: [] });
    assertRun([], { code: 0, ran: [] });
    assertRun(['--fresh'], { code: 0, ran: ['a'] });
  });
});
