// What a Job reads from its pods: whether they are counted, which index they have, and how they ended. Pure.

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import type { ContainerStatus, Pod } from 'kubernetes-types/core/v1.d.ts';
import { finalizersOf, isHeldByFinalizer } from '../../../objects/finalizers.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { isPodTerminal, isPodTerminating } from '../../../kinds/pod/pod-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The finalizer that keeps a pod until its Job has counted it. */
export const TRACKING = 'batch.kubernetes.io/job-tracking';
/** The label and annotation with the index of a pod. */
export const INDEX = 'batch.kubernetes.io/job-completion-index';
/**
 * The annotations with the number of earlier failures of this index: the counted failures, and the ignored failures.
 */
export const INDEX_FAILURES = 'batch.kubernetes.io/job-index-failure-count';
export const INDEX_IGNORED_FAILURES = 'batch.kubernetes.io/job-index-ignored-failure-count';

const COUNT_LIMIT = 2 ** 31 - 1;

export const isIndexed = ({ spec }: Readonly<Job>): boolean => spec?.completionMode === 'Indexed';

/** Whether the pod has not been counted yet. */
export const isTracked = (pod: Readonly<Pod>): boolean => finalizersOf(pod).includes(TRACKING);

export const hasSucceeded = ({ status }: Readonly<Pod>): boolean => status?.phase === 'Succeeded';

/**
 * Leaves out the pods that have succeeded and are counted, of which a Job may have thousands. If others have failed, the
 * last success stays, because the backoff restarts from it.
 */
export function withoutCounted<P extends Stored<'Pod'>>(pods: readonly P[]): readonly P[] {
  const isDone = (pod: P): boolean => hasSucceeded(pod) && !isTracked(pod);
  const left = pods.filter((pod) => !isDone(pod));
  if (left.length === pods.length || !left.some(({ status }) => status?.phase === 'Failed')) {
    return left;
  }
  const ends = pods.filter(isDone).map((pod) => ({ pod, endedMs: endedAtMs(pod) }));
  return [...left, ends.reduce((a, b) => (b.endedMs > a.endedMs ? b : a)).pod];
}

/** Whether a pod that is being deleted is only replaced once it has ended. */
export const waitsForEnds = ({ spec }: Readonly<Job>): boolean =>
  spec?.podReplacementPolicy === 'Failed' || spec?.podFailurePolicy !== undefined;

/** Whether nothing of the pod runs any more. On a lost node, how the pod ended is unknown. */
const hasEnded = (pod: Readonly<Pod>): boolean => isPodTerminal(pod) || isHeldByFinalizer(pod);

/** Whether the pod is being deleted and may still run. */
export const isStillEnding = (pod: Readonly<Pod>): boolean =>
  isPodTerminating(pod) && !hasEnded(pod);

/**
 * Whether the pod counts as a failure: it failed, or it is being deleted before it succeeded.
 */
export const hasFailed = (job: Readonly<Job>, pod: Readonly<Pod>): boolean =>
  pod.status?.phase === 'Failed' ||
  (!hasSucceeded(pod) && isPodTerminating(pod) && (hasEnded(pod) || !waitsForEnds(job)));

function countIn(pod: Readonly<Pod>, annotation: string): number | undefined {
  const text = pod.metadata?.annotations?.[annotation] ?? '';
  const count = /^\d+$/.test(text) ? Number(text) : undefined;
  return count !== undefined && count <= COUNT_LIMIT ? count : undefined;
}

/** The index of the pod; undefined when it has none, or one that the Job does not have. */
export function indexOf(job: Readonly<Job>, pod: Readonly<Pod>): number | undefined {
  const index = countIn(pod, INDEX);
  return index !== undefined && index < (job.spec?.completions ?? 0) ? index : undefined;
}

/** How often pods with the same index had failed before this one. */
export const earlierFailures = (
  pod: Readonly<Pod>,
): { readonly counted: number; readonly ignored: number } => ({
  counted: countIn(pod, INDEX_FAILURES) ?? 0,
  ignored: countIn(pod, INDEX_IGNORED_FAILURES) ?? 0,
});

/** When the pod ended, as far as its status shows. */
export function endedAtMs({ metadata, status }: Readonly<Pod>): number {
  const ends = (status?.containerStatuses ?? []).map(endOf);
  const ready = findCondition(status?.conditions, 'Ready');
  return (
    (ends.length > 0 && ends.every((end) => end !== undefined) ? Math.max(...ends) : undefined) ??
    (ready?.status === 'False' ? parseTimestamp(ready.lastTransitionTime) : undefined) ??
    parseTimestamp(metadata?.creationTimestamp) ??
    0
  );
}

const endOf = ({ state }: ContainerStatus): number | undefined =>
  parseTimestamp(state?.terminated?.finishedAt);
