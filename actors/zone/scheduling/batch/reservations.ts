// Reserves capacity for a Job that smaller Jobs would otherwise starve. After it has waited a minute, no queued Job may
// take the capacity that it needs, on nodes where only Jobs block it. At each priority, one Job at a time has a
// reservation. A Job that could not start even with a reservation gets none, so that it blocks no other Job.

import { isInGang, jobOf } from '../../../kinds/batch/batch-options.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { rankOf } from '../priority.ts';
import { hasBegun, type JobView } from './gangs.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** How long other Jobs may overtake a waiting Job. */
export const PASSING_LIMIT_MS = 60_000;

export const hasWaitedLong = (pod: Stored<'Pod'>, nowMs: number): boolean =>
  (parseTimestamp(pod.metadata.creationTimestamp) ?? nowMs) + PASSING_LIMIT_MS <= nowMs;

export interface JobReservations {
  readonly mayKeep: (pod: Stored<'Pod'>) => boolean;
  readonly keep: (pod: Stored<'Pod'>) => void;
}

/** All pods of a gang need capacity at the same time. Any other Job makes progress with a single pod. */
const reservationHolderOf = (pod: Stored<'Pod'>): string =>
  (isInGang(pod) ? jobOf(pod)?.uid : pod.metadata.uid) ?? '';

/** `nominated` lists the waiting pods that already have a reservation. */
export function createJobReservations(
  view: JobView & { readonly nowMs: number },
  nominated: readonly Stored<'Pod'>[],
): JobReservations {
  /** The holder of the reservation at each priority rank. */
  const keepers = new Map<number, string>();
  const keep = (pod: Stored<'Pod'>): void => {
    if (jobOf(pod) !== undefined) keepers.set(rankOf(pod), reservationHolderOf(pod));
  };
  nominated.forEach(keep);
  return {
    mayKeep: (pod) => {
      const job = jobOf(pod);
      if (job === undefined || !hasWaitedLong(pod, view.nowMs)) return false;
      const isFirst = [...keepers].every(
        ([rank, keeper]) => rank < rankOf(pod) || keeper === reservationHolderOf(pod),
      );
      return isFirst && (isInGang(pod) || !hasBegun(view, job.uid));
    },
    keep,
  };
}
