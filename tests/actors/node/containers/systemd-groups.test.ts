// The cri driver's handling of cgroups when systemd manages them.

import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { otherKernelTrouble, runUnderSystemd } from '../../../containerd/systemd/other-kernel.ts';
import { skipBecause } from '../../../skip-because.ts';

/** Only ends a hang: the other kernel has one processor, and other tests run beside it. */
const LIMIT_MS = 10 * 60_000;

describe('containers with the systemd cgroup driver', function () {
  this.timeout(LIMIT_MS + 60_000);
  before(async function () {
    skipBecause(this, 'systemd', await otherKernelTrouble());
  });

  it('are limited, and report when they exceed the limit', async () => {
    const files = ['dist/tests/actors/node/containers/cri-limits.test.js'];
    const { isPassed, output } = await runUnderSystemd(files, LIMIT_MS);
    assert.ok(isPassed, output);
  });
});
