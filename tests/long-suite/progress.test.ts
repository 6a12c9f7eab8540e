// Which results of the long suite count, and which file runs next.

import assert from 'node:assert/strict';
import { exitCodeOf, formatProgress, outcomeOf, planRun, progressOf } from './progress.ts';
import type { FileResult, FileState } from './progress.ts';

const BUILD = { programHash: 'program', testHash: 'test' };
const PASS: FileResult = { ...BUILD, outcome: 'passed', startedAt: '2026-01-02T00:00:00Z' };

const stateOf = (file: string, last?: Partial<FileResult>): FileState => ({
  file,
  ...BUILD,
  last: last && { ...PASS, ...last },
});

const passed = stateOf('passed', {});
const failed = stateOf('failed', { outcome: 'failed' });
const skipped = stateOf('skipped', { outcome: 'skipped' });
const unfinished = stateOf('unfinished', { outcome: 'unfinished' });
const otherProgram = stateOf('other program', { programHash: 'old' });
const otherTest = stateOf('other test', { testHash: 'old', startedAt: '2026-01-01T00:00:00Z' });
const neverRun = stateOf('never run');

describe('the progress of the long suite', () => {
  it('counts a file as passed only if tests ran, and all of them passed', () => {
    assert.equal(outcomeOf({ passing: 2, failing: 0, pending: 0 }), 'passed');
    assert.equal(outcomeOf({ passing: 2, failing: 0, pending: 1 }), 'skipped');
    assert.equal(outcomeOf({ passing: 0, failing: 0, pending: 0 }), 'skipped');
    assert.equal(outcomeOf({ passing: 2, failing: 1, pending: 1 }), 'failed');
  });

  it('continues with files that never ran, then the oldest results of other builds, and failures last', () => {
    assert.deepEqual(
      planRun([passed, failed, skipped, unfinished, otherProgram, otherTest, neverRun]),
      [neverRun, otherTest, otherProgram, unfinished, skipped, failed],
    );
  });

  it('ends with 0 only if every file has passed on this build', () => {
    const codeWith = (...states: FileState[]): number =>
      exitCodeOf(progressOf([passed, ...states]));
    assert.equal(codeWith(), 0);
    assert.equal(codeWith(failed, neverRun, skipped), 1);
    for (const state of [neverRun, otherProgram, otherTest, unfinished]) {
      assert.equal(codeWith(state, skipped), 2, state.file);
    }
    assert.equal(codeWith(skipped), 3);
  });

  it('names the files that need attention, and ends with the counts', () => {
    assert.deepEqual(formatProgress(progressOf([passed, failed]), ['faults']).split('\n'), [
      'failed: failed',
      'Files of faults on this build: 1 passed, 1 failed, 0 with skipped tests, 0 remaining',
    ]);
  });
});
