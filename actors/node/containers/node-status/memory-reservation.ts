// Reserves memory for the peer by the size of the zone's state, and decides the memory limit of all pods together. Pure.

import { quantityUnits } from '../../../values/quantity.ts';
import { keptFree } from '../pressure/thresholds.ts';
import type { Machine } from './node-object.ts';

const MIB = 1024 ** 2;

/** The reservation for a small state, which `Machine.allocatable` already leaves out. */
export const BASE_RESERVATION_BYTES = 256 * MIB;
/** What the peer and the machine's daemons need without any state. */
const IDLE_BYTES = 128 * MIB;
/** A peer holds each stored byte as text, in indexes, parsed, and as garbage that is not collected yet. */
const MEMORY_PER_STATE_BYTE = 8;
/** Hysteresis: the reservation shrinks only if the required memory times this factor still fits in the smaller step. */
const SHRINK_MARGIN = 1.25;

/** The steps from the base (256, 384, 512, 768 MiB and so on) to the first one that covers `needBytes`. */
function stepsUpTo(needBytes: number): readonly number[] {
  const steps = [BASE_RESERVATION_BYTES];
  while (steps.at(-1)! < needBytes) {
    steps.push(steps.length === 1 ? BASE_RESERVATION_BYTES * 1.5 : steps.at(-2)! * 2);
  }
  return steps;
}

/**
 * The Node's allocatable memory. `current` is its present value, which is kept while it suits the size of the zone's
 * state. So a size that hovers around a step causes no writes, and a restart changes nothing.
 */
export function allocatableMemory(
  { allocatable }: Pick<Machine, 'allocatable'>,
  stateBytes: number,
  current: string | undefined,
): string {
  const fullBytes = quantityUnits(allocatable.memory);
  const allocatableAt = (step: number): string => {
    // Pods keep at least half of the allocatable memory.
    const extraBytes = Math.min(step - BASE_RESERVATION_BYTES, fullBytes / 2);
    return extraBytes === 0
      ? allocatable.memory
      : `${Math.floor((fullBytes - extraBytes) / 1_024)}Ki`;
  };
  const needBytes = IDLE_BYTES + stateBytes * MEMORY_PER_STATE_BYTE;
  const suitable = stepsUpTo(needBytes * SHRINK_MARGIN)
    .filter((step) => step >= needBytes)
    .map(allocatableAt);
  const isKept = suitable.some((one) => quantityUnits(one) === quantityUnits(current));
  return current !== undefined && isKept ? current : suitable[0]!;
}

/** What the kernel is asked to enforce. */
export interface MemoryBudget {
  /** The part of the machine's memory that pods must leave to the peer and the machine's daemons. */
  readonly reservedBytes: number;
  /**
   * The memory requests of the node's pods, plus the eviction threshold. The limit of the pods' cgroup is never lower
   * than this.
   */
  readonly promisedBytes: number;
}

/** Pods may use their allocatable memory plus the threshold for evictions, as with a kubelet. */
export function memoryBudget(
  capacityBytes: number,
  allocatableBytes: number,
  requestedBytes: number,
): MemoryBudget {
  const thresholdBytes = keptFree('memory.available', capacityBytes);
  return {
    reservedBytes: Math.max(0, capacityBytes - allocatableBytes - thresholdBytes),
    promisedBytes: requestedBytes + thresholdBytes,
  };
}

/** The memory of the pods' cgroup. */
export interface PodsMemory {
  /** Infinity without a limit. */
  readonly limitBytes: number;
  /** The memory in use, without inactive page cache. */
  readonly usedBytes: number;
}

/**
 * A lowered limit must stay this far above the usage, or a tenth of the usage: well more than the eviction threshold.
 */
const HEADROOM_BYTES = 256 * MIB;

/** The next limit of the pods' cgroup. It rises at once, but falls only when the running pods fit below it easily. */
export function podsMemoryLimit(
  machineBytes: number,
  { reservedBytes, promisedBytes }: MemoryBudget,
  { limitBytes, usedBytes }: PodsMemory,
): number {
  // The kernel rounds to pages, so another value would be written again and again.
  const wantedBytes = Math.ceil(Math.max(machineBytes - reservedBytes, promisedBytes) / MIB) * MIB;
  const fits = usedBytes + Math.max(HEADROOM_BYTES, usedBytes / 10) <= wantedBytes;
  return fits ? wantedBytes : Math.max(wantedBytes, limitBytes);
}
