// Staged failover: starts a lost zone's replicas in stages, highest priority first, so that they do not all pull their
// images and start at the same moment. Pure.

import type { Wave } from '../../../objects/federation/zone-records.ts';

/** The minimum number of pods in a stage, however little capacity is free. */
const WAVE_PODS = 20;
/** The next stage starts when this fraction of pods is ready, or after `WAVE_MS`. */
const READY_PART = 0.8;
const WAVE_MS = 60_000;
/** How often a stage's progress is checked. */
const LOOK_MS = 2_000;

/** A workload with replicas that have failed over to this zone. */
export interface CoveredWorkload {
  /** The workload's position in the failover order. */
  readonly order: string;
  readonly copies: number;
  readonly ready: number;
}

export interface NextWave {
  /** Undefined when all workloads may run. */
  readonly wave: Wave | undefined;
  readonly lookInMs: number | undefined;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** `tenth` is the number of pods that fit in a tenth of the free capacity. */
export function nextWave(
  workloads: readonly CoveredWorkload[],
  wave: Wave | undefined,
  tenth: number,
  nowMs: number,
): NextWave {
  const ordered = workloads.toSorted((a, b) => (a.order < b.order ? -1 : 1));
  const begun = ordered.filter(({ order }) => wave !== undefined && order <= wave.upTo);
  const copies = sum(begun.map((one) => one.copies));
  const isReady = sum(begun.map(({ ready }) => ready)) >= copies * READY_PART;
  if (wave !== undefined && !isReady && nowMs - wave.sinceMs < WAVE_MS) {
    return { wave, lookInMs: LOOK_MS };
  }
  const size = Math.max(WAVE_PODS, tenth);
  let started = 0;
  let upTo: string | undefined;
  for (const { order, copies: more } of ordered.slice(begun.length)) {
    if (upTo !== undefined && started + more > size) {
      return { wave: { upTo, sinceMs: nowMs }, lookInMs: LOOK_MS };
    }
    started += more;
    upTo = order;
  }
  return { wave: undefined, lookInMs: undefined };
}
