// Decides which pods a Job deletes, and which it counts. Pure.
//
// A pod's finalizer is removed in the transaction that counts it in the Job's status. So whichever peer does it, and
// wherever that peer dies, each pod is counted once.

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { finalizersOf, isEnding, withoutFinalizer } from '../../../objects/finalizers.ts';
import type { ObjectWrite } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';
import { hasFailed, hasSucceeded, indexOf, isIndexed, isTracked, TRACKING } from './job-pods.ts';
import { notedPods, type Progress } from './job-progress.ts';
import { awaitingSuccessors } from './job-step.ts';
import type { JobVerdict } from './job-outcome.ts';
import { rulingOn } from './pod-failure-policy.ts';

export interface PodChanges {
  readonly writes: readonly ObjectWrite[];
  /** The pods of the Job after these writes. */
  readonly pods: readonly Pod[];
  readonly deleted: readonly Pod[];
  /** The number of succeeded pods in the Job's status after these writes. */
  readonly succeeded: number;
  readonly failed: number;
  /** The pods in `uncountedTerminatedPods`, written by another controller, that still have their finalizer. */
  readonly noted: { readonly succeeded: readonly string[]; readonly failed: readonly string[] };
  /** Whether more pods remain to be changed. Nothing else may be decided until they are. */
  readonly hasMore: boolean;
}

const uidOf = ({ metadata }: Stored<'Pod'>): string => metadata.uid;

function writeOf(
  pod: Stored<'Pod'>,
  isDeleted: boolean,
  isCounted: boolean,
  nowMs: number,
): ObjectWrite {
  if (!isDeleted) return withoutFinalizer('Pod', pod, TRACKING);
  const finalizers = finalizersOf(pod).filter((name) => name !== TRACKING);
  const metadata = { ...pod.metadata, finalizers };
  return podDeletion(isCounted ? { ...pod, metadata } : pod, nowMs);
}

/** How the pod counts once its finalizer is removed. Pods that are deleted because the Job has failed count as failed. */
function accountOf(
  job: Job,
  pod: Pod,
  verdict: JobVerdict | undefined,
): 'succeeded' | 'failed' | '' {
  if (isIndexed(job) && indexOf(job, pod) === undefined) return '';
  if (hasSucceeded(pod)) return 'succeeded';
  const isFailure = hasFailed(job, pod) || verdict?.type === 'FailureTarget';
  return isFailure && rulingOn(job, pod).action !== 'Ignore' ? 'failed' : '';
}

/** Deletes the pods in `end` and counts those that have ended, at most `limit` together. */
export function changePods(
  job: Job,
  pods: readonly Stored<'Pod'>[],
  end: readonly Pod[],
  progress: Progress,
  verdict: JobVerdict | undefined,
  limit: number,
  nowMs: number,
): PodChanges {
  const isOver = verdict !== undefined || isEnding(job);
  const awaiting = new Set(isOver ? [] : awaitingSuccessors(job, pods, progress).values());
  const deleted = new Set(end);
  const isSettled = (pod: Pod): boolean =>
    isOver || deleted.has(pod) || hasSucceeded(pod) || (hasFailed(job, pod) && !awaiting.has(pod));
  const due = pods.filter((pod) => deleted.has(pod) || (isTracked(pod) && isSettled(pod)));
  const now = new Set(due.slice(0, limit));
  const counted = [...now].filter(isTracked);
  const writes = [...now].map((pod) => writeOf(pod, deleted.has(pod), isTracked(pod), nowMs));

  const left = new Set(pods.filter((pod) => isTracked(pod) && !now.has(pod)).map(uidOf));
  const before = notedPods(job);
  const known = new Set([...before.succeeded, ...before.failed]);
  const noted = {
    succeeded: before.succeeded.filter((uid) => left.has(uid)),
    failed: before.failed.filter((uid) => left.has(uid)),
  };
  const count = (account: 'succeeded' | 'failed'): number =>
    (job.status?.[account] ?? 0) +
    before[account].length -
    noted[account].length +
    counted.filter((pod) => !known.has(uidOf(pod)) && accountOf(job, pod, verdict) === account)
      .length;
  return {
    writes,
    pods: [
      ...pods.filter((pod) => !now.has(pod)),
      ...writes.flatMap(({ type, object }) => (type === 'update' ? [object as Pod] : [])),
    ],
    deleted: [...now].filter((pod) => deleted.has(pod)),
    succeeded: isIndexed(job) ? progress.succeeded : count('succeeded'),
    failed: count('failed'),
    noted,
    hasMore: due.length > now.size,
  };
}
