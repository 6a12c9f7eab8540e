// Adapter: keeps V8's heap in proportion to its live data. By default the old generation grows to four times its live
// size, and a burst of work on a large machine grows the young generation to 50 MB and more.

import { totalmem } from 'node:os';
import { PerformanceObserver } from 'node:perf_hooks';
import { cachedDataVersionTag, getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

const LARGE_HEAP_BYTES = 128 * 1024 * 1024;
const SMALL_MACHINE_BYTES = 1024 * 1024 * 1024;
const ROOMY_MACHINE_BYTES = 4 * SMALL_MACHINE_BYTES;
/**
 * The young generation may double while the heap is this many times as large. V8 has an upper limit of its own, and
 * shrinks it when the load ends. With a large heap and the ratio of 24, writes spend 14 % of their time in collections.
 */
const HEAP_PER_YOUNG_BYTE = { small: 64, large: 24, roomy: 4 } as const;
/** A small buffer that is retained keeps its whole pool in memory. Node has pools of 64 KiB. */
const BUFFER_POOL_BYTES = 8 * 1024;

export interface HeapSizes {
  readonly usedBytes: number;
  /** What the young generation holds between two collections. It takes twice as much memory. */
  readonly youngBytes: number;
  /** The memory of the machine, or the limit of this process's cgroup. */
  readonly machineBytes: number;
}

/** V8 reads both flags at each collection, so they may change while the process runs. Pure. */
export function heapFlagsFor({ usedBytes, youngBytes, machineBytes }: HeapSizes): string {
  const machine = machineBytes <= SMALL_MACHINE_BYTES ? 'small' : 'large';
  const growthPercent = machine === 'small' || usedBytes < LARGE_HEAP_BYTES ? 30 : 50;
  const isRoomy = machineBytes > ROOMY_MACHINE_BYTES && usedBytes >= LARGE_HEAP_BYTES;
  const youngFactor =
    youngBytes * HEAP_PER_YOUNG_BYTE[isRoomy ? 'roomy' : machine] < usedBytes ? 2 : 1;
  return `--heap-growing-percent=${growthPercent} --semi-space-growth-factor=${youngFactor}`;
}

function readHeapSizes(machineBytes: number): HeapSizes {
  const spaces = getHeapSpaceStatistics();
  const young = spaces.find(({ space_name: name }) => name === 'new_space');
  return {
    usedBytes: spaces.reduce((sum, space) => sum + space.space_used_size, 0),
    youngBytes: (young?.space_used_size ?? 0) + (young?.space_available_size ?? 0),
    machineBytes,
  };
}

let isLimited = false;

export function limitHeapGrowth(): void {
  if (isLimited) return;
  isLimited = true;
  Buffer.poolSize = BUFFER_POOL_BYTES;
  const machineBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  let applied = { flags: '', tag: 0 };
  const adjust = (): void => {
    const flags = heapFlagsFor(readHeapSizes(machineBytes));
    // The tag is a hash of all flags. Loading a library changes them too (cli/start/heap-flags.ts).
    if (flags === applied.flags && cachedDataVersionTag() === applied.tag) return;
    setFlagsFromString(flags);
    applied = { flags, tag: cachedDataVersionTag() };
  };
  new PerformanceObserver(adjust).observe({ entryTypes: ['gc'] });
  adjust();
}
