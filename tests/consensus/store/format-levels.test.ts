// The format level of a zone: what is written before and after it is raised.

import assert from 'node:assert/strict';

import { encodeCommand } from '../../../consensus/store/command.ts';
import {
  FIRST_LEVEL,
  levelOf,
  NEWEST_LEVEL,
  raiseLevel,
  hasLevelFeature,
} from '../../../consensus/store/format-levels.ts';
import { copyOf, createDriver, put } from './commands.ts';

/** The version of commands and of snapshots that the first release reads at most. */
const FIRST_RELEASE = { command: 2, snapshot: 1 };

describe('the format level of a zone', () => {
  it('is 1 until it is raised, which enables new formats', () => {
    const { machine, answer } = createDriver();
    assert.equal(levelOf(machine.view), FIRST_LEVEL);
    assert.equal(hasLevelFeature(machine.view, 'wide-restores'), false);
    answer({ type: 'transaction', transaction: raiseLevel(machine.view, NEWEST_LEVEL) });
    assert.equal(levelOf(machine.view), NEWEST_LEVEL);
    assert.equal(hasLevelFeature(machine.view, 'wide-restores'), true);
    assert.equal(levelOf(copyOf(machine).view), NEWEST_LEVEL);
  });

  it('is raised once by two who do it at the same time', () => {
    const { machine, answer } = createDriver();
    const raise = { type: 'transaction', transaction: raiseLevel(machine.view, 2) } as const;
    answer(raise);
    const second = answer(raise);
    assert.ok(second.type === 'transaction' && !second.result.succeeded);
  });

  it('stands in each command and snapshot from the second level on, so that older programs refuse them', () => {
    const transaction = { compare: [], success: [put('a')] };
    const versionAt = (level: number): number =>
      encodeCommand({ type: 'transaction', transaction }, undefined, level)[1]!;
    assert.ok(versionAt(FIRST_LEVEL) <= FIRST_RELEASE.command);
    assert.ok(versionAt(2) > FIRST_RELEASE.command);

    const { machine, answer } = createDriver();
    // A block's length, then an array of one row: its kind, and the version.
    const versionIn = (): number => [...machine.snapshot()][0]![7]!;
    assert.equal(versionIn(), FIRST_RELEASE.snapshot);
    answer({ type: 'transaction', transaction: raiseLevel(machine.view, 2) });
    assert.ok(versionIn() > FIRST_RELEASE.snapshot);
  });
});
