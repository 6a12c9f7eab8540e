// Runs Prometheus' PromQL test cases, which Go fetches.

import assert from 'node:assert/strict';
import { judged } from './judgement.ts';
import { skipBecause } from '../../skip-because.ts';
import { scriptsOf } from './scripts.ts';

describe("Prometheus' cases", () => {
  it('pass, but for those that are not meant to', async function () {
    const scripts = await scriptsOf();
    if (scripts === undefined) {
      return skipBecause(this, 'Go', 'it is not installed');
    }
    const results = [];
    for (const { name, text } of scripts) results.push(...(await judged(name, text)));
    const wrong = results.filter(
      ({ problem, reason }) => problem !== undefined && reason === undefined,
    );
    assert.deepEqual(wrong, []);
    const passed = results.filter(({ problem }) => problem === undefined);
    assert.ok(passed.length > 1350, `only ${passed.length} pass`);
  });
});
