// `jobs: anywhere` at length: 1,000 Jobs under faults, and the proof that the tests notice each missing safety rule.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { withSourceEdit } from '../source-edit.ts';
import { runJobStorm } from './job-storm.ts';
import { SAFETY_RULES } from './safety-rules.ts';

const beside = (path: string): URL => new URL(path, import.meta.url);

describe('1,000 Jobs in storms', () => {
  for (const seed of [2, 3, 5, 7, 9]) {
    it(`start once and in one zone: 200 with the faults of seed ${seed}`, async () => {
      const { violations, ...counts } = await runJobStorm(seed, 200);
      console.log(`      ${JSON.stringify(counts)}`);
      assert.deepEqual(violations, []);
    }).timeout(1_800_000);
  }
});

describe('a kept seed fails without the rule that', () => {
  const mocha = fileURLToPath(import.meta.resolve('mocha/bin/mocha.js'));
  const tests = fileURLToPath(beside('../spread/jobs-anywhere.test.js'));
  for (const [rule, { file, edit, test, finds }] of Object.entries(SAFETY_RULES)) {
    it(rule, () => {
      const { status, stdout, stderr } = spawnSync(
        process.execPath,
        [mocha, '--reporter', 'dot', '--fgrep', test, tests],
        {
          env: withSourceEdit([file, ...edit], beside('job-storm.js')),
          encoding: 'utf8',
        },
      );
      assert.notEqual(status, 0, stdout);
      assert.match(stdout + stderr, finds);
    });
  }
});
