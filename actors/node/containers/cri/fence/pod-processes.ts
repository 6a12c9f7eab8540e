// Finds and kills the processes of containers by their cgroups, without the engine.

import { readdirSync, readFileSync } from 'node:fs';

/** Each round finds processes that survived the last one or were started since. */
const KILL_ROUNDS = 50;

/** Kills all processes in the cgroups of these containers. Returns whether any process was found. */
export function killContained(ids: readonly string[]): boolean {
  for (let round = 0; round < KILL_ROUNDS; round++) {
    const left = containedProcesses(ids);
    if (left.length === 0) return round > 0;
    for (const pid of left) kill(pid, 'SIGKILL');
  }
  return true;
}

/** Sends SIGTERM to the container's init process, that is, the process whose parent is outside the container. */
export function terminateContained(id: string): void {
  const pids = containedProcesses([id]);
  for (const pid of pids)
    if (!pids.includes(Number(statusOf(String(pid))?.[1]))) kill(pid, 'SIGTERM');
}

export function containedProcesses(ids: readonly string[]): readonly number[] {
  return readdirSync('/proc').flatMap((name) => {
    if (!/^\d+$/.test(name)) return [];
    const groups = cgroupsOf(name);
    // CRI-O's container monitor (conmon) is in a cgroup with a similar name. It must survive to report how the
    // container ended.
    const isIn = (id: string): boolean => groups.includes(id) && !groups.includes(`conmon-${id}`);
    return ids.some(isIn) && !isDead(name) ? [Number(name)] : [];
  });
}

/**
 * Whether this process can see the processes of all containers. That is the case in the root pid namespace, where
 * kernel threads are visible.
 */
export function seesAllProcesses(): boolean {
  try {
    return readFileSync('/proc/2/comm', 'latin1').trim() === 'kthreadd';
  } catch {
    return false;
  }
}

function cgroupsOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cgroup`, 'latin1');
  } catch {
    // The process has ended meanwhile.
    return '';
  }
}

/** The fields of /proc/PID/stat from the state on; undefined when the process has ended. */
function statusOf(pid: string): readonly string[] | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  } catch {
    return undefined;
  }
}

/** A zombie only waits for its parent. */
const isDead = (pid: string): boolean => /^[ZX]/.test(statusOf(pid)?.[0] ?? 'X');

function kill(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has ended meanwhile.
  }
}
