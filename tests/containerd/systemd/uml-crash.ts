// Detects processors on which Debian 12's user-mode-linux cannot start a process: Intel's with AMX, whose XSAVE area is
// larger than that kernel expects.

import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HANG_MS } from '../../timeouts.ts';

const CRASH = 'ptrace set fp regs failed';

/** Boots a kernel whose first process exits at once. Undefined unless it shows that crash: any other failure is the test's to report. */
export async function umlCrash(): Promise<string | undefined> {
  const directory = mkdtempSync(join(tmpdir(), 'skein-kernel-'));
  const root = ['rootfstype=hostfs', 'rootflags=/', 'ro', 'init=/bin/true'];
  const machine = ['mem=64M', `uml_dir=${directory}`, 'con=null', 'con0=null,fd:1'];
  // The kernel ends with a panic, which signals its process group and would dump core.
  const isolated = ['--wait', 'prlimit', '--core=0', 'linux.uml', ...root, ...machine];
  const output = await new Promise<string>((done) => {
    execFile('setsid', isolated, { timeout: HANG_MS }, (_, out, err) => done(out + err));
  });
  rmSync(directory, { recursive: true });
  return output.includes(CRASH) ? `user-mode-linux crashes on this processor: ${CRASH}` : undefined;
}
