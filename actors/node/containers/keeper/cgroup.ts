// Creates, configures, reads and removes Linux cgroups, v1 (a tree per controller) and v2 (unified).

import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import type { ContainerResources } from '../driver/container-config.ts';
import type { LimitCounters } from '../../../objects/containers/limit-counters.ts';

const ROOT = '/sys/fs/cgroup';
const CONTROLLERS = ['memory', 'cpu', 'pids'] as const;

export const isUnified = (): boolean => existsSync(`${ROOT}/cgroup.controllers`);

/** The hierarchies in which a group has a directory. */
const trees = (): readonly string[] =>
  isUnified() ? [ROOT] : CONTROLLERS.map((name) => `${ROOT}/${name}`).filter(existsSync);

const memoryTree = (): string => (isUnified() ? ROOT : `${ROOT}/memory`);

const tryTo = (act: () => void): boolean => {
  try {
    act();
    return true;
  } catch {
    return false;
  }
};

/** Creates a cgroup such as `/skein/podX/main_0`, with its parents. Throws if this user lacks permission. */
export function makeCgroup(path: string, resources: ContainerResources): void {
  for (const tree of trees()) mkdirSync(join(tree, path), { recursive: true });
  if (isUnified()) passControllersDown(dirname(path));
  const { memoryLimitBytes } = resources;
  // In cgroup v1 the memory limit may never exceed the memory+swap limit, so the memory+swap limit is raised first.
  if (memoryLimitBytes !== undefined && !isUnified()) limitSwap(path, memoryLimitBytes);
  for (const [file, value] of isUnified() ? unifiedLimits(resources) : oldLimits(resources)) {
    const [name = ''] = file.split('.');
    writeFileSync(join(isUnified() ? ROOT : `${ROOT}/${name}`, path, file), value);
  }
  if (memoryLimitBytes !== undefined) limitSwap(path, memoryLimitBytes);
}

/** Throws unless this user may create groups below `path`. The group may exist already and belong to another user. */
export function claimCgroup(path: string): void {
  makeCgroup(path, {});
  for (const tree of trees()) accessSync(join(tree, path), constants.W_OK);
}

/** Without this limit, memory beyond the memory limit would be swapped. Not every kernel supports it. */
function limitSwap(path: string, memoryLimitBytes: number): void {
  const [file, swap] = isUnified()
    ? ['memory.swap.max', 0]
    : ['memory.memsw.limit_in_bytes', memoryLimitBytes];
  tryTo(() => writeFileSync(join(memoryTree(), path, file), String(swap)));
}

/**
 * Keeps the processes of a new cgroup and its future children out of swap, where the kernel supports it. With cgroup v1
 * the kernel still swaps as its last resort.
 */
export function forbidSwap(path: string): void {
  const file = isUnified() ? 'memory.swap.max' : 'memory.swappiness';
  tryTo(() => writeFileSync(join(memoryTree(), path, file), '0'));
}

/**
 * Creates a container's cgroup as an engine does: the container can read its limits, from which runtimes size their
 * heaps, and with cgroup v2 an OOM kill ends all of its processes.
 */
export function makeContainerCgroup(path: string, resources: ContainerResources): void {
  makeCgroup(path, resources);
  for (const tree of trees()) {
    for (let group = path; group !== '/'; group = dirname(group)) {
      tryTo(() => chmodSync(join(tree, group), 0o755));
    }
  }
  if (isUnified()) tryTo(() => writeFileSync(join(ROOT, path, 'memory.oom.group'), '1'));
}

/** Sets the limits or the CPU weight of a cgroup, if this user has permission. */
export const limitCgroup = (path: string, limits: ContainerResources): boolean =>
  tryTo(() => makeCgroup(path, limits));

/** In cgroup v2, a group has only the controllers that its parent enables for it. */
function passControllersDown(path: string): void {
  if (path !== '/') passControllersDown(dirname(path));
  for (const name of CONTROLLERS) {
    writeFileSync(join(ROOT, path, 'cgroup.subtree_control'), `+${name}`);
  }
}

type Limits = readonly (readonly [file: string, value: string])[];

/** Converts shares (2 to 262,144) to weights (1 to 10,000). */
export const cpuWeightOf = (shares: number): number =>
  Math.round(1 + ((shares - 2) * 9_999) / 262_142);

function unifiedLimits(resources: ContainerResources): Limits {
  const { cpuShares, cpuQuotaUs, cpuPeriodUs, memoryLimitBytes } = resources;
  return [
    ...(cpuShares === undefined ? [] : [['cpu.weight', String(cpuWeightOf(cpuShares))] as const]),
    ...(cpuQuotaUs === undefined ? [] : [['cpu.max', `${cpuQuotaUs} ${cpuPeriodUs}`] as const]),
    ...(memoryLimitBytes === undefined ? [] : [['memory.max', String(memoryLimitBytes)] as const]),
  ];
}

function oldLimits(resources: ContainerResources): Limits {
  const { cpuShares, cpuQuotaUs, cpuPeriodUs, memoryLimitBytes } = resources;
  const given = [
    ['cpu.shares', cpuShares],
    ['cpu.cfs_period_us', cpuPeriodUs],
    ['cpu.cfs_quota_us', cpuQuotaUs],
    ['memory.limit_in_bytes', memoryLimitBytes],
  ] as const;
  return given.flatMap(([file, value]) =>
    value === undefined ? [] : [[file, String(value)] as const],
  );
}

/** Moves a running process into a group. Throws if the process or the group does not exist. */
export function enterCgroup(path: string, pid: number): void {
  for (const tree of trees()) writeFileSync(join(tree, path, 'cgroup.procs'), String(pid));
}

/** Kills all processes in a group, if it exists. */
export function killCgroup(path: string): void {
  tryTo(() => {
    const pids = readFileSync(join(memoryTree(), path, 'cgroup.procs'), 'latin1').split('\n');
    // A process of another pid namespace is listed as 0.
    for (const pid of pids.map(Number))
      if (pid > 0 && pid !== process.pid) tryTo(() => process.kill(pid, 'SIGKILL'));
  });
}

/**
 * The directory of this process's own cgroup in a hierarchy. In a container that sees only its own subtree, this is the
 * root.
 */
function ownGroupIn(tree: string): string {
  const controller = tree === ROOT ? '' : tree.slice(ROOT.length + 1);
  const line = readFileSync('/proc/self/cgroup', 'latin1')
    .split('\n')
    .map((text) => /^\d+:([^:]*):(.*)$/.exec(text))
    .find((match) => match?.[1]?.split(',').includes(controller));
  const path = join(tree, line?.[2] ?? '');
  return existsSync(path) ? path : tree;
}

/** The directory of a cgroup in one hierarchy; undefined if the cgroup does not exist. */
export const findCgroup = (path: string): string | undefined =>
  [join(memoryTree(), path)].find(existsSync);

/** How many processes of the cgroup the kernel has OOM-killed. */
export function memoryKills(path: string): number {
  const file = isUnified() ? 'memory.events' : 'memory.oom_control';
  return numberIn(join(memoryTree(), path, file), /^oom_kill (\d+)$/m);
}

const EXAMINED_PROCESSES_LIMIT = 4;

/** `directory` is the group's directory as `findCgroup` returns it. */
export function readLimitCounters(directory: string): LimitCounters {
  const tree = memoryTree();
  const fileOf = (name: string): string =>
    join(
      tree === ROOT ? ROOT : `${ROOT}/${name.split('.')[0]}`,
      directory.slice(tree.length),
      name,
    );
  const cpu = textIn(fileOf('cpu.stat'));
  const pids = textIn(join(directory, 'cgroup.procs')).match(/\d+/g) ?? [];
  return {
    cpuPeriods: Number(/^nr_periods (\d+)$/m.exec(cpu)?.[1] ?? 0),
    throttledPeriods: Number(/^nr_throttled (\d+)$/m.exec(cpu)?.[1] ?? 0),
    oomKills: memoryKills(directory.slice(tree.length)),
    processes: pids.length,
    stoppedProcesses: pids
      .slice(0, EXAMINED_PROCESSES_LIMIT)
      .filter((pid) => /\) T [^)]*$/.test(textIn(`/proc/${pid}/stat`))).length,
    refusedForks: numberIn(fileOf('pids.events'), /^max (\d+)$/m),
  };
}

/** The memory in use by this process's own group, without page cache that can be freed, in bytes. */
export function ownMemoryInUse(): number {
  const home = ownGroupIn(memoryTree());
  const [usage, idle] = isUnified()
    ? ['memory.current', /^inactive_file (\d+)$/m]
    : ['memory.usage_in_bytes', /^total_inactive_file (\d+)$/m];
  return numberIn(join(home, usage), /^(\d+)$/m) - numberIn(join(home, 'memory.stat'), idle);
}

/** 0 when the file or the line does not exist. */
const numberIn = (file: string, pattern: RegExp): number =>
  Number(pattern.exec(textIn(file))?.[1] ?? 0);

function textIn(file: string): string {
  let text = '';
  tryTo(() => (text = readFileSync(file, 'latin1')));
  return text;
}

/**
 * Removes a cgroup and its children from all hierarchies, since engines use more hierarchies than Skein does. A cgroup
 * with processes stays.
 */
export function deleteCgroup(path: string): void {
  const all =
    isUnified() || !existsSync(ROOT) ? [ROOT] : readdirSync(ROOT).map((name) => `${ROOT}/${name}`);
  for (const tree of all) {
    const directory = join(tree, path);
    tryTo(() => {
      for (const entry of readdirSync(directory, { withFileTypes: true })) {
        if (entry.isDirectory()) tryTo(() => rmdirSync(join(directory, entry.name)));
      }
      rmdirSync(directory);
    });
  }
}
