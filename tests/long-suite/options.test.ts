// The flags of the long suite.

import assert from 'node:assert/strict';
import { parseOptions, UsageError } from './options.ts';

const assertRefused = (flags: readonly string[], named: string): void =>
  assert.throws(
    () => parseOptions(flags),
    (error) => error instanceof UsageError && error.message.includes(named),
  );

describe('the flags of the long suite', () => {
  it('take a budget in seconds, minutes or hours', () => {
    assert.equal(parseOptions(['--budget', '90s']).budgetMs, 90_000);
    assert.equal(parseOptions(['--budget=50m']).budgetMs, 3_000_000);
    assert.deepEqual(parseOptions(['--fresh', '--budget', '1.5h']), {
      budgetMs: 5_400_000,
      isFresh: true,
      mochaFlags: [],
    });
  });

  it('refuse a bad value, and name it', () => {
    for (const value of ['50', '0m', '-5m', '1d', 'soon', '--fresh']) {
      assertRefused(['--budget', value], `"${value}"`);
    }
    assertRefused(['--budget'], '50m');
    assertRefused(['--fresh=no'], '--fresh=no');
  });

  it('leave the others to mocha, but not in a recorded run', () => {
    assert.deepEqual(parseOptions(['--grep', 'a']).mochaFlags, ['--grep', 'a']);
    assertRefused(['--budget', '5m', '--grep', 'a'], '"--grep a"');
    assertRefused(['--fresh', 'faults'], '"faults"');
  });
});
