// Pod starts as on an installed machine, where systemd manages cgroup v2, with runc and with crun. Needs root on Debian.
//
//   node dist/tests/bench/runtimes.bench.js

import { otherKernelTrouble, runUnderSystemd } from '../containerd/systemd/other-kernel.ts';
import { missingPackages } from '../debian-packages.ts';

const LIMIT_MS = 30 * 60_000;

const trouble =
  (await otherKernelTrouble()) ?? missingPackages([{ name: 'crun', holds: '/usr/bin/crun' }]);
if (trouble !== undefined) throw new Error(trouble);
const { isPassed } = await runUnderSystemd(
  ['dist/tests/bench/pods/under-systemd.js'],
  LIMIT_MS,
  (text) => void process.stdout.write(text),
);
process.exitCode = isPassed ? 0 : 1;
