// Finds processes that left their pod's process group, by a variable in their environment, and kills them.

import { readFileSync } from 'node:fs';
import { listProcesses } from '../../../../runtime/index.ts';
import { statFields } from './process-identity.ts';

/** An environment variable of every process of an instance: `POD_UID/INSTANCE`. */
export const INSTANCE_VARIABLE = 'SKEIN_INSTANCE';

/**
 * New processes may appear during each scan. If several rounds are not enough, it is a fork bomb that is too fast to
 * stop here.
 */
const ROUNDS = 8;

/**
 * Kills every process whose SKEIN_INSTANCE variable starts with `mark`. Works only on Linux; elsewhere only the process
 * group is killed.
 */
export async function killStrays(mark: string): Promise<void> {
  if (process.platform !== 'linux') return;
  for (let round = 0; round < ROUNDS; round++) {
    const found = await markedProcesses(mark);
    if (found.length === 0) return;
    for (const pid of found) kill(pid, 'SIGKILL');
  }
}

/**
 * The pids of running processes whose SKEIN_INSTANCE variable is `mark` or a path below it: `POD_UID/` finds all
 * processes of a pod.
 */
export function markedProcesses(mark: string): Promise<readonly number[]> {
  const wanted = `${INSTANCE_VARIABLE}=${mark}`;
  const isMark = (variable: string): boolean =>
    mark.endsWith('/') ? variable.startsWith(wanted) : variable === wanted;
  return listProcesses((pid) =>
    pid !== process.pid && environmentOf(pid).some(isMark) ? pid : undefined,
  );
}

/**
 * Sends a signal to a process or, with a negative pid, to a process group. A target that has already exited is not an
 * error.
 */
export function kill(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // macOS returns EPERM for a group that consists only of zombies.
    if (code !== 'ESRCH' && code !== 'EPERM') throw error;
  }
}

/**
 * During exec, a process has no environment for some microseconds, or longer on a busy machine. So the environment is
 * read up to this many times.
 */
const READ_ATTEMPTS = 200;
const READ_RETRY_MS = 1;
const sleeper = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

function environmentOf(pid: number): readonly string[] {
  try {
    for (let attempt = 0; attempt < READ_ATTEMPTS; attempt++) {
      const text = readFileSync(`/proc/${pid}/environ`, 'latin1');
      if (text !== '' || hasNoEnvironment(pid)) return text.split('\0');
      Atomics.wait(sleeper, 0, 0, READ_RETRY_MS);
    }
  } catch {
    // The process has ended, or belongs to another user.
  }
  return [];
}

/** True for kernel threads, ended processes, and those that were started without an environment. */
function hasNoEnvironment(pid: number): boolean {
  // Indexes into proc(5)'s fields, minus 3: size 23, end of the code 27, start and end of the environment 50 and 51.
  const fields = statFields(pid);
  const [size = '0', code, begin, end] = [20, 24, 47, 48].map((at) => fields?.[at]);
  // During exec, the kernel sets the environment's addresses before the end address of the code.
  return size === '0' || (begin === end && end !== '0' && code !== '0');
}
