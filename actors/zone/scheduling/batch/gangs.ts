// Gang scheduling, for Jobs whose pods start together or not at all: a gang's progress, and which gang yields to which.
// Pure.
//
//   pods are created --> gathering --> complete: all are bound or none --> begun: lost pods are replaced one by one
//                                                                            | two gangs that lack pods deadlock
//                        gathering <-- the later gang is ended as a whole ---+

import { isInGang, jobOf, podsAtOnce } from '../../../kinds/batch/batch-options.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { isPodActive, isPodHolding } from '../../../kinds/pod/pod-status.ts';
import { isPending } from '../demand.ts';
import { priorityOf } from '../priority.ts';

/** What the scheduler knows of Jobs. */
export interface JobView {
  readonly job: (uid: string) => Stored<'Job'> | undefined;
  readonly podsOfJob: (uid: string) => readonly Stored<'Pod'>[];
}

const uidOfJob = (pod: Stored<'Pod'>): string => jobOf(pod)?.uid ?? '';

interface GangProgress {
  /** Whether some of the gang's pods are bound to a node. */
  readonly hasBegun: boolean;
  /** How many of the gang's pods wait for a node. Pods with scheduling gates do not count. */
  readonly waiting: number;
}

/** A view is a snapshot, so each Job is evaluated once per view. */
const progressByView = new WeakMap<JobView, Map<string, GangProgress>>();

function gangProgressOf(view: JobView, uid: string): GangProgress {
  const known = progressByView.getOrInsertComputed(view, () => new Map<string, GangProgress>());
  return known.getOrInsertComputed(uid, () => countPods(view.podsOfJob(uid)));
}

const countPods = (pods: readonly Stored<'Pod'>[]): GangProgress => ({
  hasBegun: pods.some((pod) => isPodActive(pod) && isPodHolding(pod)),
  waiting: pods.filter(isPending).length,
});

export const hasBegun = (view: JobView, uid: string): boolean => gangProgressOf(view, uid).hasBegun;

/** How many pods a gang still lacks before it can start; 0 when it is complete or has begun. */
export function missingPods(view: JobView, uid: string): number {
  const { hasBegun, waiting } = gangProgressOf(view, uid);
  const job = view.job(uid);
  return hasBegun || job === undefined ? 0 : Math.max(0, podsAtOnce(job) - waiting);
}

/** When the Job was created. That time keeps its position in the queue even if its pods are recreated. */
export function jobSinceMs(view: Pick<JobView, 'job'>, pod: Stored<'Pod'>): number {
  const { metadata } = view.job(uidOfJob(pod)) ?? pod;
  return parseTimestamp(metadata.creationTimestamp) ?? 0;
}

/**
 * The running pods that yield to a pending pod of a gang that has begun: those of later gangs that also lack pods.
 * Otherwise the gangs could deadlock.
 */
export function rivalsOf(
  view: JobView,
  pending: Stored<'Pod'>,
): ((pod: Stored<'Pod'>) => boolean) | undefined {
  if (!isInGang(pending) || !hasBegun(view, uidOfJob(pending))) return undefined;
  const sinceMs = jobSinceMs(view, pending);
  const uid = uidOfJob(pending);
  return (pod) => {
    if (!isInGang(pod) || uidOfJob(pod) === uid || priorityOf(pod) > priorityOf(pending)) {
      return false;
    }
    const laterMs = jobSinceMs(view, pod) - sinceMs;
    const isLater = laterMs > 0 || (laterMs === 0 && uidOfJob(pod) > uid);
    return isLater && gangProgressOf(view, uidOfJob(pod)).waiting > 0;
  };
}

/** These pods and all running pods of their gangs, since part of a gang is useless. */
export function wholeGangs(view: JobView, pods: readonly Stored<'Pod'>[]): Stored<'Pod'>[] {
  const uids = new Set(pods.filter(isInGang).map(uidOfJob));
  if (uids.size === 0) return [...pods];
  const known = new Set(pods.map(({ metadata }) => metadata.uid));
  const mates = [...uids].flatMap((uid) => view.podsOfJob(uid));
  return [
    ...pods,
    ...mates.filter((pod) => isPodActive(pod) && isPodHolding(pod) && !known.has(pod.metadata.uid)),
  ];
}
