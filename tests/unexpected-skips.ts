// A root hook for mocha: in CI, a skipped test fails the run unless allowed-skips.ts lists its reason.

import assert from 'node:assert/strict';
import type { Context, RootHookObject } from 'mocha';
import { ALLOWED_SKIPS } from './allowed-skips.ts';
import { skipMessageOf } from './skip-because.ts';

function failOnUnexpectedSkips(this: Context): void {
  const unexpected: string[] = [];
  this.test?.parent?.eachTest((test) => {
    if (test.state !== 'pending') return;
    const said = skipMessageOf(test) ?? 'skipped without `skipBecause`';
    if (ALLOWED_SKIPS.some(({ message }) => message.test(said))) return;
    unexpected.push(`${test.fullTitle()}: ${said}`);
  });
  if (unexpected.length === 0) return;
  assert.fail(`CI allows only the skips in tests/allowed-skips.ts:\n${unexpected.join('\n')}`);
}

const isCi = !['', '0', 'false'].includes(process.env['CI'] ?? '');

export const mochaHooks: RootHookObject = { afterAll: isCi ? [failOnUnexpectedSkips] : [] };
