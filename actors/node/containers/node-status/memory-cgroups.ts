// Enforces the memory reservation: limits the cgroup of all pods, and protects the peer's service from reclaim.

import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { totalmem } from 'node:os';
import { basename, join } from 'node:path';
import { runProgram, unwrap } from '../../../../runtime/index.ts';
import {
  SERVICE_UNIT,
  serviceGroup,
} from '../../../objects/containers/processes/peer-protection.ts';
import { PODS_CGROUP, systemdPathOf } from '../manifest/pod-cgroup.ts';
import { podsMemoryLimit, type MemoryBudget, type PodsMemory } from './memory-reservation.ts';

const SYSTEMD_TIMEOUT_MS = 10_000;
/**
 * The pods' parent cgroup for engines with the systemd cgroup driver. systemd would undo a direct write to its files.
 */
const PODS_SLICE = systemdPathOf(PODS_CGROUP);

export interface CgroupHost {
  /** Where cgroups are mounted. */
  readonly root: string;
  /** Only root sets limits. */
  readonly isRoot: () => boolean;
  readonly totalBytes: () => number;
  /** The peer's cgroup if it runs as the systemd service. */
  readonly serviceGroup: () => string | undefined;
  /** Sets a property of a systemd unit until the next boot. */
  readonly setProperty: (unit: string, assignment: string) => Promise<unknown>;
}

const thisMachine: CgroupHost = {
  root: '/sys/fs/cgroup',
  isRoot: () => process.getuid?.() === 0,
  totalBytes: totalmem,
  serviceGroup,
  setProperty: (unit, assignment) =>
    runProgram('systemctl', ['set-property', '--runtime', unit, assignment], {
      timeoutMs: SYSTEMD_TIMEOUT_MS,
    }).then(unwrap),
};

const V1 = {
  tree: 'memory',
  limit: 'memory.limit_in_bytes',
  usage: 'memory.usage_in_bytes',
  prefix: 'total_',
};
const V2 = { tree: '', limit: 'memory.max', usage: 'memory.current', prefix: '' };

const layoutOf = ({ root }: CgroupHost): typeof V1 =>
  existsSync(join(root, 'cgroup.controllers')) ? V2 : V1;

const fileOf = (host: CgroupHost, group: string, name: string): string =>
  join(host.root, layoutOf(host).tree, group, name);

/** Undefined when the file or the number does not exist. */
function numberIn(file: string, pattern: RegExp = /^(\d+)$/m): number | undefined {
  try {
    const digits = pattern.exec(readFileSync(file, 'latin1'))?.[1];
    return digits === undefined ? undefined : Number(digits);
  } catch {
    return undefined;
  }
}

const limitOf = (host: CgroupHost, group: string): number =>
  numberIn(fileOf(host, group, layoutOf(host).limit)) ?? Infinity;

interface PodsGroup extends PodsMemory {
  readonly group: string;
  /** The part of `usedBytes` that is page cache in active use. The kernel frees it before it kills. */
  readonly activeCacheBytes: number;
}

/** The existing parent cgroups of pods. A driver creates its cgroup with the first pod. */
function podGroups(host: CgroupHost): readonly PodsGroup[] {
  const { usage, prefix } = layoutOf(host);
  return [PODS_CGROUP, PODS_SLICE].flatMap((group) => {
    const usageBytes = numberIn(fileOf(host, group, usage));
    if (usageBytes === undefined) return [];
    const stat = (name: string): number =>
      numberIn(fileOf(host, group, 'memory.stat'), new RegExp(`^${prefix}${name} (\\d+)$`, 'm')) ??
      0;
    const usedBytes = usageBytes - stat('inactive_file');
    return [
      { group, limitBytes: limitOf(host, group), usedBytes, activeCacheBytes: stat('active_file') },
    ];
  });
}

/**
 * How much more memory pods may use before they reach their shared limit and the kernel OOM-kills a process. Infinity
 * if they have no cgroup.
 */
export const podsMemoryLeft = (host: CgroupHost = thisMachine): number =>
  Math.min(...podGroups(host).map((one) => one.limitBytes - one.usedBytes + one.activeCacheBytes));

/** Writes only what differs from the kernel's values. Rejects when a write fails. */
export async function enforceMemoryBudget(
  budget: MemoryBudget,
  host: CgroupHost = thisMachine,
): Promise<void> {
  if (!host.isRoot()) return;
  // In a container, the root cgroup has a limit. The limit of the peer's own cgroup is ignored, because other peers may
  // share the pods' cgroup.
  const machineBytes = Math.min(host.totalBytes(), limitOf(host, '/'));
  for (const { group, ...memory } of podGroups(host)) {
    const limitBytes = podsMemoryLimit(machineBytes, budget, memory);
    if (limitBytes === memory.limitBytes) continue;
    if (group === PODS_SLICE) await host.setProperty(basename(group), `MemoryMax=${limitBytes}`);
    else await writeFile(fileOf(host, group, layoutOf(host).limit), String(limitBytes));
  }
  await protectService(budget.reservedBytes, host);
}

/**
 * Only cgroup v2 has memory protection. The kernel protects no more than the peer actually uses, so the value never
 * needs to be lowered.
 */
async function protectService(reservedBytes: number, host: CgroupHost): Promise<void> {
  const group = host.serviceGroup();
  const protectedBytes =
    group === undefined ? undefined : numberIn(fileOf(host, group, 'memory.min'));
  const mebibytes = Math.floor(reservedBytes / 1024 ** 2);
  if (protectedBytes === undefined || protectedBytes >= mebibytes * 1024 ** 2) return;
  await host.setProperty(SERVICE_UNIT, `MemoryMin=${mebibytes}M`);
}
