// Runs Prometheus' PromQL test cases, if they are on this machine.

import assert from 'node:assert/strict';
import { judged } from './judgement.ts';
import { skipBecause } from '../../skip-because.ts';
import { scriptsOf } from './scripts.ts';

describe("Prometheus' cases", () => {
  it('pass, but for those that are not meant to', async function () {
    const scripts = await scriptsOf({ download: false });
    if (scripts === undefined) {
      return skipBecause(this, 'case', 'npm run judge:promql fetches them');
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
