// Adapter: reads this machine's capacity for pods and its current load.

import { spawnSync } from 'node:child_process';
import { availableParallelism, cpus, freemem, totalmem } from 'node:os';
import { existsSync, readdirSync, readFileSync, statfsSync } from 'node:fs';
import { bytesQuantity } from '../../../values/quantity.ts';
import { BASE_RESERVATION_BYTES } from './memory-reservation.ts';
import type { Amounts } from './node-object.ts';
import type { Signal } from '../pressure/signals.ts';
import { keptFree } from '../pressure/thresholds.ts';

/** Quantities in the same form as in a Node's status. */
export interface NodeCapacity {
  readonly capacity: Amounts;
  /**
   * The capacity minus the reservation for the machine and this peer, and minus the eviction thresholds. Applies while
   * the zone's state is small.
   */
  readonly allocatable: Amounts;
}

/** The used part of the capacity, from 0 to 1. */
export interface MachineLoad {
  readonly cpu: number;
  readonly memory: number;
}

/** The same limit as in Kubernetes. */
export const PODS_LIMIT = 110;

/**
 * CPU reserved for the peer and the machine's own daemons, like the base memory reservation; at most a tenth of a small
 * machine.
 */
const RESERVED_CPU_MILLIS = 100;

/** `directory` is on the disk that pods write to. */
export function readNodeCapacity(directory: string): NodeCapacity {
  const cpuCount = availableParallelism();
  const memoryBytes = memoryLimit();
  const { blocks, bsize } = statfsSync(directory);
  const diskBytes = blocks * bsize;
  const cpuMillis = cpuCount * 1_000 - Math.min(RESERVED_CPU_MILLIS, cpuCount * 100);
  const ownBytes = Math.min(BASE_RESERVATION_BYTES, memoryBytes / 10);
  const pages = hugePages();
  const pageBytes = Object.values(pages).reduce((sum, bytes) => sum + bytes, 0);
  const hugepages = Object.fromEntries(
    Object.entries(pages).map(([name, bytes]) => [name, kibibytes(bytes)]),
  );
  const pods = String(PODS_LIMIT);
  const free = (signal: Signal, capacity: number): number => capacity - keptFree(signal, capacity);
  return {
    capacity: {
      cpu: String(cpuCount),
      memory: kibibytes(memoryBytes),
      pods,
      'ephemeral-storage': kibibytes(diskBytes),
      ...hugepages,
    },
    allocatable: {
      cpu: `${cpuMillis}m`,
      memory: kibibytes(free('memory.available', memoryBytes) - ownBytes - pageBytes),
      pods,
      'ephemeral-storage': kibibytes(free('nodefs.available', diskBytes)),
      ...hugepages,
    },
  };
}

const kibibytes = (bytes: number): string =>
  bytes === 0 ? '0' : `${Math.floor(Math.max(0, bytes) / 1_024)}Ki`;

/** The reserved bytes for each page size, by resource name: `hugepages-2Mi`. */
function hugePages(): Readonly<Record<string, number>> {
  const directory = '/sys/kernel/mm/hugepages';
  const sizes = existsSync(directory) ? readdirSync(directory) : [];
  return Object.fromEntries(
    sizes.map((name) => {
      const bytes = Number(/\d+/.exec(name)?.[0] ?? 0) * 1_024;
      const count = Number(readFileSync(`${directory}/${name}/nr_hugepages`, 'latin1'));
      return [`hugepages-${bytesQuantity(bytes)}`, count * bytes];
    }),
  );
}

/** The load since the last call; the first call measures since boot. */
export function createLoadMeter(): () => MachineLoad {
  let before = { busy: 0, total: 0 };
  return () => {
    const now = cpuTimes();
    const total = now.total - before.total;
    const cpu = total <= 0 ? 0 : (now.busy - before.busy) / total;
    before = now;
    return { cpu: clamp(cpu), memory: clamp(1 - availableMemory() / totalmem()) };
  };
}

const clamp = (fraction: number): number => Math.min(1, Math.max(0, fraction));

/** In bytes. A limit of the peer's own cgroup also applies to its pods. */
export function memoryLimit(): number {
  const limit = process.constrainedMemory();
  return limit > 0 && limit < totalmem() ? limit : totalmem();
}

/** The CPU time of all cores since boot, in milliseconds. */
export function cpuTimes(): { readonly busy: number; readonly total: number } {
  let busy = 0;
  let total = 0;
  for (const { times } of cpus()) {
    const all = times.user + times.nice + times.sys + times.irq + times.idle;
    total += all;
    busy += all - times.idle;
  }
  return { busy, total };
}

const MAC_MEMORY_INTERVAL_MS = 10_000;
let macMemory: { readonly percent: number; readonly readAtMs: number } | undefined;

/**
 * The figure that `memory_pressure` prints. `freemem()` counts only unused pages on macOS, often less than 100 MiB on a
 * healthy machine. If the figure cannot be read, all memory counts as available, so that no pod is evicted on a guess.
 */
function availablePercentOnMac(): number {
  const nowMs = performance.now();
  if (macMemory === undefined || nowMs - macMemory.readAtMs > MAC_MEMORY_INTERVAL_MS) {
    const { stdout } = spawnSync('sysctl', ['-n', 'kern.memorystatus_level'], {
      encoding: 'utf8',
      timeout: 1_000,
    });
    const percent = Number(stdout);
    macMemory = { percent: percent > 0 && percent <= 100 ? percent : 100, readAtMs: nowMs };
  }
  return macMemory.percent;
}

/** The memory that is available without swapping. The free memory alone would count page cache as used. */
export function availableMemory(): number {
  if (process.platform === 'darwin') return (totalmem() * availablePercentOnMac()) / 100;
  if (process.platform !== 'linux') return freemem();
  const match = /^MemAvailable:\s+(\d+) kB$/m.exec(readFileSync('/proc/meminfo', 'latin1'));
  return match === null ? freemem() : Number(match[1]) * 1_024;
}
