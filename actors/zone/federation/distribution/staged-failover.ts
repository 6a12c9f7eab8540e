// Staged failover: starts a lost zone's replicas in stages, highest priority first, so that they do not all pull their
// images and start at the same moment. Pure.

import type { FailoverStage } from '../../../objects/federation/zone-records.ts';

/** The minimum number of pods in a stage, however little capacity is free. */
const STAGE_PODS = 20;
/** The next stage starts when this fraction of pods is ready, or after `STAGE_TIMEOUT_MS`. */
const READY_FRACTION = 0.8;
const STAGE_TIMEOUT_MS = 60_000;
/** How often a stage's progress is checked. */
const CHECK_INTERVAL_MS = 2_000;

/** A workload with replicas that have failed over to this zone. */
export interface FailedOverWorkload {
  /** The workload's position in the failover order. */
  readonly order: string;
  readonly copies: number;
  readonly ready: number;
}

export interface NextStage {
  /** Undefined when all workloads may run. */
  readonly wave: FailoverStage | undefined;
  readonly recheckInMs: number | undefined;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** `tenth` is the number of pods that fit in a tenth of the free capacity. */
export function nextStage(
  workloads: readonly FailedOverWorkload[],
  stage: FailoverStage | undefined,
  tenth: number,
  nowMs: number,
): NextStage {
  const ordered = workloads.toSorted((a, b) => (a.order < b.order ? -1 : 1));
  const begun = ordered.filter(({ order }) => stage !== undefined && order <= stage.upTo);
  const replicas = sum(begun.map((one) => one.copies));
  const isReady = sum(begun.map(({ ready }) => ready)) >= replicas * READY_FRACTION;
  if (stage !== undefined && !isReady && nowMs - stage.sinceMs < STAGE_TIMEOUT_MS) {
    return { wave: stage, recheckInMs: CHECK_INTERVAL_MS };
  }
  const size = Math.max(STAGE_PODS, tenth);
  let started = 0;
  let upTo: string | undefined;
  for (const { order, copies: more } of ordered.slice(begun.length)) {
    if (upTo !== undefined && started + more > size) {
      return { wave: { upTo, sinceMs: nowMs }, recheckInMs: CHECK_INTERVAL_MS };
    }
    started += more;
    upTo = order;
  }
  return { wave: undefined, recheckInMs: undefined };
}
