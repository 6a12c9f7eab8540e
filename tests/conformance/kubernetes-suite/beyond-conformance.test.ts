// Kubernetes' end-to-end cases of five groups that are not part of conformance, apart from remaining-cases.ts.

import assert from 'node:assert/strict';
import { machineTrouble } from '../../containerd/machine.ts';
import { skipBecause } from '../../skip-because.ts';
import { REMAINING_CASES } from './remaining-cases.ts';
import { runSuite } from './suite-run.ts';

const LABELS =
  '(sig-apps || sig-api-machinery || sig-cli || sig-auth || sig-node) && ' +
  '!Conformance && !Disruptive && !Serial && !Slow && !Flaky && Feature: isEmpty && !Alpha';
const NEEDS_A_CLOUD = 'SSH|Provider:|Internet';
/** The first run also builds the suite. */
const TIMEOUT_MS = 2 * 3_600_000;

const literal = (text: string): string => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');

describe("Kubernetes' end-to-end cases beyond conformance", () => {
  it('pass, apart from the listed ones', async function () {
    this.timeout(TIMEOUT_MS);
    skipBecause(this, 'containerd', await machineTrouble());
    const skipped = [NEEDS_A_CLOUD, ...REMAINING_CASES.flatMap(({ names }) => names.map(literal))];
    const flags = [`--label-filter=${LABELS}`, `--skip=${skipped.join('|')}`, '--no-color'];
    assert.equal(await runSuite(flags), 0, "ginkgo's output above names the failed cases");
  });
});
