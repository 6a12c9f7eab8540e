// Each operation is killed after each of its writes in turn, or interrupted there, and then repeated.

import assert from 'node:assert/strict';
import { runSequence } from '../run-sequence.ts';
import { parseSequence } from '../sequence.ts';

const ZONES = 'add office 1; add paris 1; wait 45';

/** `CUT` marks the command that is cut short. */
const SEQUENCES = [
  'add aws 2 CUT; wait 20; remove first',
  'add office 1 CUT; add paris 1; wait 45; protect zone; wait 20; off aws 100; wait 70; look',
  'deploy CUT',
  'deploy db CUT',
  'deploy; rollback CUT',
  'restart db CUT',
  'down CUT',
  'erase CUT',
  'backup CUT; restore',
  'backup; restore CUT',
  'backup; replace CUT',
  'upgrade CUT',
  'add aws 1; wait 20; remove db CUT',
  'add aws 1; wait 20; drain web CUT',
  'add aws 1; wait 20; move-volume last CUT',
  'add aws 2; wait 20; reboot db CUT',
  'add aws 2; wait 20; protect machine CUT',
  `${ZONES}; protect zone CUT; wait 20; off aws 60; wait 90`,
  `${ZONES}; protect zone; wait 20; move paris CUT`,
  `${ZONES}; protect zone; wait 20; erase CUT`,
];

/** Resolves with the checks that failed, and with whether the command was cut short. */
async function cutShort(
  steps: string,
  disturbance: string,
): Promise<{ readonly failures: readonly string[]; readonly wasKilled: boolean }> {
  const sequence = `1 project: ${steps.replace('CUT', `${disturbance}; again`)}`;
  let wasKilled = false;
  const print = (line: string): void => void (wasKilled ||= line.includes(' => 137'));
  const { violation } = await runSequence(parseSequence(sequence), { print });
  const failures = violation === undefined ? [] : [`'${sequence}': ${violation.message}`];
  return { failures, wasKilled };
}

describe('an operation that is cut short after any write, and repeated', function () {
  this.timeout(3_600_000);
  for (const steps of SEQUENCES)
    it(`ends well in: ${steps}`, async () => {
      const failures: string[] = [];
      let writeCount = 0;
      for (;;) {
        const killed = await cutShort(steps, `kill=${writeCount + 1}`);
        if (!killed.wasKilled) break;
        const interrupted = await cutShort(steps, `interrupt=${++writeCount}`);
        failures.push(...killed.failures, ...interrupted.failures);
      }
      assert.ok(writeCount > 0);
      assert.deepEqual(failures, []);
      console.log(`      ${writeCount} writes`);
    });
});
