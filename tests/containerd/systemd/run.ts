// `npm run test:systemd [-- FILES]`: runs test files where systemd manages the cgroups. By default, all tests of the
// cri driver.

import { otherKernelTrouble, runUnderSystemd } from './other-kernel.ts';

const CRI_SUITES = ['limits', 'container-driver', 'pods', 'volumes', 'faults'].map(
  (name) => `dist/tests/actors/node/containers/cri-${name}.test.js`,
);

const LIMIT_MS = 45 * 60_000;

const files = process.argv.slice(2);
const trouble = await otherKernelTrouble();
if (trouble === undefined) {
  const say = (text: string): void => void process.stdout.write(text);
  const asked = files.length > 0 ? files : CRI_SUITES;
  const { isPassed } = await runUnderSystemd(asked, LIMIT_MS, say);
  process.exitCode = isPassed ? 0 : 1;
} else {
  process.stderr.write(`no other kernel here: ${trouble}\n`);
  process.exitCode = 1;
}
