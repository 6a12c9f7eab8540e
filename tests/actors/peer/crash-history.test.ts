// Which exits of earlier runs put a peer into safe mode.

import assert from 'node:assert/strict';
import { nextRun, safeModeOf } from '../../../actors/peer/crash-history.ts';
import type { CrashEvidence, RunRecord } from '../../../actors/peer/crash-history.ts';

type End = readonly [RunRecord['phase'], Partial<CrashEvidence>?];

/** The record of the run that follows these ends. */
const after = (...ends: readonly End[]): RunRecord =>
  ends.reduce<RunRecord>(
    (run, [phase, evidence]) =>
      nextRun({ ...run, phase }, { processing: '', error: undefined, ...evidence }),
    { phase: 'starting', crashes: 0 },
  );

const thrice = (end: End): readonly End[] => [end, end, end];
const inTurn: End = ['ready', { processing: 'policies: networkpolicy a/b' }];

describe('the history of crashes', () => {
  it('leads to safe mode after three deaths in the same work, and names it', () => {
    assert.equal(safeModeOf(after(inTurn, inTurn)), undefined);
    assert.deepEqual(safeModeOf(after(...thrice(inTurn))), {
      cause: 'while processing policies: networkpolicy a/b',
      crashes: 3,
      retryAfterMs: 60_000,
    });
  });

  it('counts recorded errors, and starts that never became ready', () => {
    const run = after(
      ['starting'],
      ['ready', { error: 'a bug' }],
      ['ready', { error: 'out of memory' }],
    );
    assert.equal(safeModeOf(run)?.cause, 'with: out of memory');
  });

  it('does not count kills from outside, wherever they hit', () => {
    const hit = (processing: string): End => ['ready', { processing }];
    for (const ends of [
      thrice(hit('')),
      thrice(hit('zone-log')),
      ['dns', 'load', 'dns'].map(hit),
    ]) {
      assert.equal(after(...ends, ...ends).phase, 'starting');
    }
  });

  it('is forgotten by a run that was stable', () => {
    assert.equal(after(inTurn, inTurn, ['stable', inTurn[1]!], inTurn).crashes, 1);
  });

  it('tries a normal start after safe mode, and returns to it for twice as long after one more crash', () => {
    const safe = thrice(inTurn);
    assert.equal(after(...safe, ['safe']).phase, 'safe');
    assert.equal(after(...safe, ['retry']).phase, 'starting');
    assert.equal(safeModeOf(after(...safe, ['retry'], inTurn))?.retryAfterMs, 120_000);
    assert.equal(safeModeOf({ phase: 'safe', crashes: 99 })?.retryAfterMs, 900_000);
  });
});
