// Starts the copies of a lost zone in waves, the most important first, so that they do not all pull their images and
// start at the same moment. Pure.

import type { Wave } from '../../../objects/federation/zone-records.ts';

/** A wave has at least so many pods, however little room there is. */
const WAVE_PODS = 20;
/** The next one starts when this part is ready, or after this time. */
const READY_PART = 0.8;
const WAVE_MS = 60_000;
/** How often a wave is looked at. */
const LOOK_MS = 2_000;

/** A workload that runs copies here for a silent zone. */
export interface CoveredWorkload {
  /** Its place in the covering order. */
  readonly order: string;
  readonly copies: number;
  readonly ready: number;
}

export interface NextWave {
  /** Undefined when all may run. */
  readonly wave: Wave | undefined;
  readonly lookInMs: number | undefined;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** `tenth` is how many pods have room in a tenth of what is free. */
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
