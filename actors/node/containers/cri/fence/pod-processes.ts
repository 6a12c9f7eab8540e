// Finds and kills the processes of containers by their cgroups, without the engine.

import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { listProcesses } from '../../../../../runtime/index.ts';
import { statFields } from '../../keeper/process-identity.ts';

/** Each round finds processes that survived the last one or were started since. */
const KILL_ROUNDS = 50;

/** Kills all processes in the cgroups of these containers. Resolves with whether any process was found. */
export async function killContained(ids: readonly string[], podCgroup?: string): Promise<boolean> {
  for (let round = 0; round < KILL_ROUNDS; round++) {
    const left = await containedProcesses(ids, podCgroup);
    if (left.length === 0) return round > 0;
    for (const pid of left) kill(pid, 'SIGKILL');
  }
  return true;
}

/** Sends SIGTERM to the container's init process, that is, the process whose parent is outside the container. */
export async function terminateContained(id: string, podCgroup?: string): Promise<void> {
  const pids = await containedProcesses([id], podCgroup);
  for (const pid of pids) if (!pids.includes(Number(statFields(pid)?.[1]))) kill(pid, 'SIGTERM');
}

/**
 * With `podCgroup`, the directory of their pod's cgroup, only that is read. Without it, every process of the machine is
 * checked, which takes about 50 ms for each thousand.
 */
export async function containedProcesses(
  ids: readonly string[],
  podCgroup?: string,
): Promise<readonly number[]> {
  const found =
    podCgroup === undefined
      ? await listProcesses((pid) =>
          namesOneOf(textOf(`/proc/${pid}/cgroup`), ids) ? pid : undefined,
        )
      : containerCgroups(ids, podCgroup).flatMap(processesIn);
  return found.filter((pid) => !isDead(pid));
}

/** CRI-O's container monitor (conmon) is in a cgroup with a similar name. It must survive to report how the container ended. */
const namesOneOf = (text: string, ids: readonly string[]): boolean =>
  ids.some((id) => text.includes(id) && !text.includes(`conmon-${id}`));

/** The directories of these containers' cgroups, in that of their pod. */
export const containerCgroups = (ids: readonly string[], podCgroup: string): readonly string[] =>
  childrenOf(podCgroup).filter((child) => namesOneOf(basename(child), ids));

function childrenOf(cgroup: string): readonly string[] {
  try {
    return readdirSync(cgroup, { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => `${cgroup}/${name}`);
  } catch {
    // The cgroup was removed, which is possible only once it is empty.
    return [];
  }
}

/** Includes nested cgroups. A process of another pid namespace is listed as 0, and is left out. */
const processesIn = (cgroup: string): readonly number[] => [
  ...textOf(`${cgroup}/cgroup.procs`)
    .split('\n')
    .map(Number)
    .filter((pid) => pid > 0),
  ...childrenOf(cgroup).flatMap(processesIn),
];

/**
 * Whether this process can see the processes of all containers. That is the case in the root pid namespace, where
 * kernel threads are visible.
 */
export const seesAllProcesses = (): boolean => textOf('/proc/2/comm').trim() === 'kthreadd';

export function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    // The process or the cgroup has ended meanwhile.
    return '';
  }
}

/** A zombie only waits for its parent. */
const isDead = (pid: number): boolean => /^[ZX]/.test(statFields(pid)?.[0] ?? 'X');

export function kill(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has ended meanwhile.
  }
}
