// Pod starts as on an installed machine, where systemd manages cgroup v2, with runc and with crun. Needs root on Debian.
//
//   node dist/tests/bench/runtimes.bench.js

import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { otherKernelTrouble, runUnderSystemd } from '../containerd/systemd/other-kernel.ts';

const LIMIT_MS = 30 * 60_000;
/** Unpacked in the other kernel. If crun were installed here, Buildah would prefer it, and it refuses hybrid cgroups. */
const PACKAGES = 'node_modules/.cache/crun';

const trouble = await otherKernelTrouble();
if (trouble !== undefined) throw new Error(trouble);
rmSync(PACKAGES, { recursive: true, force: true });
mkdirSync(PACKAGES, { recursive: true });
execFileSync('apt-get', ['download', 'crun', 'libyajl2'], { cwd: PACKAGES });
const { isPassed } = await runUnderSystemd(
  ['dist/tests/bench/pods/under-systemd.js'],
  LIMIT_MS,
  (text) => void process.stdout.write(text),
);
process.exitCode = isPassed ? 0 : 1;
