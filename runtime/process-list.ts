// Adapter: goes through the processes of this machine in /proc, without blocking the event loop.

import { readdir } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';

/** Reading one file of each takes about 3 ms. */
const PROCESSES_PER_TURN = 64;

/** What `read` returns for each process id, except undefined. `read` must allow for a process that has just ended. */
export async function listProcesses<T>(read: (pid: number) => T | undefined): Promise<T[]> {
  const pids = (await readdir('/proc')).map(Number).filter(Number.isInteger);
  const found: T[] = [];
  for (const [index, pid] of pids.entries()) {
    if (index % PROCESSES_PER_TURN === 0) await setImmediate();
    const one = read(pid);
    if (one !== undefined) found.push(one);
  }
  return found;
}
