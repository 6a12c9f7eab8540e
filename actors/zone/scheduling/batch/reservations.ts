// Keeps room for a Job that small ones would slip past for ever. After a minute, nothing of the queue takes the room any
// more that the Job needs, on nodes where Jobs are all that is in its way. At each priority, one Job at a time has such
// room, and a Job that could not start there either has none, so nobody waits for it.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isInGang, jobOf } from '../../../kinds/batch/batch-options.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { rankOf } from '../priority.ts';
import { hasBegun } from './gangs.ts';
import type { JobView } from './gangs.ts';

/** How long others may pass a waiting Job. */
export const PASSING_LIMIT_MS = 60_000;

export const hasWaitedLong = (pod: Pod, nowMs: number): boolean =>
  (parseTimestamp(pod.metadata?.creationTimestamp) ?? nowMs) + PASSING_LIMIT_MS <= nowMs;

export interface KeptRoom {
  readonly mayKeep: (pod: Pod) => boolean;
  readonly keep: (pod: Pod) => void;
}

/** All pods of a gang need room at the same time. Of another Job, one is enough for it to go on. */
const keeperOf = (pod: Pod): string => (isInGang(pod) ? jobOf(pod)?.uid : pod.metadata?.uid) ?? '';

/** `nominated` are the waiting pods that room is kept for already. */
export function createKeptRoom(
  view: JobView & { readonly nowMs: number },
  nominated: readonly Pod[],
): KeptRoom {
  /** Who keeps room, by rank. */
  const keepers = new Map<number, string>();
  const keep = (pod: Pod): void => {
    if (jobOf(pod) !== undefined) keepers.set(rankOf(pod), keeperOf(pod));
  };
  nominated.forEach(keep);
  return {
    mayKeep: (pod) => {
      const job = jobOf(pod);
      if (job === undefined || !hasWaitedLong(pod, view.nowMs)) return false;
      const isFirst = [...keepers].every(
        ([rank, keeper]) => rank < rankOf(pod) || keeper === keeperOf(pod),
      );
      return isFirst && (isInGang(pod) || !hasBegun(view, job.uid));
    },
    keep,
  };
}
