// Eviction thresholds: decides when a node is under pressure, and when pods are evicted for it. Pure; the rules are the
// kubelet's.
//
//   enough ---- below the threshold ----> pressure: no new pods ---- grace over ----> reclaim
//      ^                                                                                 |
//      +--- threshold and minimum to reclaim are free, five minutes without shortage ----+

import { pressureOf, type Pressure, type Reading, type Readings, type Signal } from './signals.ts';

export interface Threshold {
  readonly signal: Signal;
  /** A fraction of the capacity, from 0 to 1. If `amount` is also set, the smaller of the two applies. */
  readonly share?: number;
  /** A number of bytes, inodes or processes. */
  readonly amount?: number;
  /** How long the shortage may last before pods are evicted; with 0 they are evicted at once. */
  readonly graceMs: number;
  /** After a shortage, this much more than the minimum must be freed; at most the minimum again, on a small disk. */
  readonly reclaim?: number;
}

const MIB = 1024 ** 2;
const GIB = 1024 ** 3;

/**
 * The kubelet's default thresholds, with each percentage capped at an absolute amount: a tenth of a large disk is still
 * much space, and a workstation's disk is often that full.
 */
export const DEFAULT_THRESHOLDS: readonly Threshold[] = [
  { signal: 'memory.available', amount: 100 * MIB, graceMs: 0 },
  { signal: 'nodefs.available', share: 0.1, amount: 2 * GIB, graceMs: 0, reclaim: GIB / 2 },
  { signal: 'nodefs.inodesFree', share: 0.05, amount: 100_000, graceMs: 0 },
  { signal: 'imagefs.available', share: 0.15, amount: 3 * GIB, graceMs: 0, reclaim: GIB / 2 },
  { signal: 'imagefs.inodesFree', share: 0.05, amount: 100_000, graceMs: 0 },
  { signal: 'pid.available', share: 0.05, amount: 1_000, graceMs: 0 },
];

/** The pressure transition period: a condition stays for this long after the shortage, so that it does not flap. */
const TRANSITION_PERIOD_MS = 5 * 60_000;

export interface PressureMemory {
  /** The exceeded thresholds, and since when. */
  readonly passed: ReadonlyMap<Threshold, number>;
  /** When each pressure was last seen. */
  readonly seenMs: ReadonlyMap<Pressure, number>;
}

export const NO_PRESSURE: PressureMemory = { passed: new Map(), seenMs: new Map() };

/** A threshold that was exceeded for longer than its grace period. */
export interface Shortage {
  readonly threshold: Threshold;
  readonly least: number;
  readonly reading: Reading;
}

export interface Assessment {
  readonly memory: PressureMemory;
  /** The pressure conditions of the Node. */
  readonly pressures: ReadonlySet<Pressure>;
  /** Shortages that need action, memory first, since it runs out fastest. */
  readonly shortages: readonly Shortage[];
}

function leastOf({ share, amount }: Threshold, { capacity }: Reading): number {
  return Math.min(share === undefined ? Infinity : share * capacity, amount ?? Infinity);
}

/** The amount that must stay free to avoid evictions. */
export const keptFree = (signal: Signal, capacity: number): number =>
  Math.max(
    0,
    ...DEFAULT_THRESHOLDS.filter((one) => one.signal === signal).map((one) =>
      leastOf(one, { available: 0, capacity }),
    ),
  );

/** `nowMs` must come from a monotonic clock. */
export function assess(
  thresholds: readonly Threshold[],
  before: PressureMemory,
  readings: Readings,
  nowMs: number,
): Assessment {
  const passed = new Map<Threshold, number>();
  const shortages: Shortage[] = [];
  for (const threshold of thresholds) {
    const reading = readings.get(threshold.signal);
    if (reading === undefined) continue;
    const least = leastOf(threshold, reading);
    const sinceMs = before.passed.get(threshold);
    const wanted = sinceMs === undefined ? least : least + Math.min(threshold.reclaim ?? 0, least);
    if (reading.available >= wanted) continue;
    passed.set(threshold, sinceMs ?? nowMs);
    if (nowMs - (sinceMs ?? nowMs) < threshold.graceMs) continue;
    shortages.push({ threshold, least, reading });
  }
  const seenMs = new Map(before.seenMs);
  for (const { signal } of passed.keys()) seenMs.set(pressureOf(signal), nowMs);
  for (const [pressure, atMs] of seenMs)
    if (nowMs - atMs >= TRANSITION_PERIOD_MS) seenMs.delete(pressure);
  return {
    memory: { passed, seenMs },
    pressures: new Set(seenMs.keys()),
    shortages: shortages.sort((a, b) => urgency(a) - urgency(b)),
  };
}

const urgency = ({ threshold }: Shortage): number =>
  threshold.signal === 'memory.available' ? 0 : 1;

/** Whether so little memory is left that it may run out before the next check. */
export function isMemoryLow(thresholds: readonly Threshold[], readings: Readings): boolean {
  const reading = readings.get('memory.available')!;
  return thresholds
    .filter(({ signal }) => signal === 'memory.available')
    .some((threshold) => reading.available < 2 * leastOf(threshold, reading));
}
