// Tears down a test machine using only kernel state and its directory, so that it works even if its engine or its test
// is dead.

import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { MachineNetwork } from './machine-network.ts';
import { controlGroupsOf, mountsBelow, processesOf } from './machine-traces.ts';

const run = promisify(execFile);
const LOOK_AGAIN_MS = 10;
/** In the machine's directory. */
export const NETWORK_FILE = 'network.json';

export async function endMachine(directory: string): Promise<void> {
  await endProcesses(directory);
  const network = networkOf(directory);
  await unmountBelow(directory);
  await unmount(directory);
  rmSync(directory, { recursive: true, force: true });
  for (const words of network?.toDelete ?? []) await run('ip', words).catch(() => undefined);
}

/** Of the engine and its pods. */
export async function endProcesses(directory: string): Promise<void> {
  const groups = new Set<string>();
  for (let left = processesOf(directory); left.length > 0; left = processesOf(directory)) {
    for (const { pid, isContained } of left) {
      if (isContained) controlGroupsOf(pid).forEach((group) => groups.add(group));
      kill(pid);
    }
    await delay(LOOK_AGAIN_MS);
  }
  for (const group of groups) removeGroup(group);
}

export function killContainers(directory: string): void {
  for (const { pid, isContained } of processesOf(directory)) if (isContained) kill(pid);
}

export async function unmountBelow(directory: string): Promise<void> {
  for (const point of mountsBelow(directory).toReversed()) await unmount(point);
}

/** Machines whose test was killed before it could end them. */
export async function endOrphans(): Promise<void> {
  for (const name of readdirSync(tmpdir())) {
    const pid = /^skein-machine-(\d+)-/.exec(name)?.[1];
    if (pid !== undefined && !existsSync(`/proc/${pid}`)) await endMachine(join(tmpdir(), name));
  }
}

function networkOf(directory: string): MachineNetwork | undefined {
  const file = join(directory, NETWORK_FILE);
  if (!existsSync(file)) return undefined;
  return JSON.parse(readFileSync(file, 'utf8')) as MachineNetwork;
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It ended by itself.
  }
}

/** Removes a pod's cgroup, and its parent if that held only this pod. */
function removeGroup(group: string): void {
  for (const path of [group, dirname(group)]) {
    try {
      rmdirSync(path);
    } catch {
      // The cgroup is still in use.
      return;
    }
  }
}

const unmount = (point: string): Promise<unknown> =>
  run('umount', ['--lazy', point]).catch(() => undefined);
