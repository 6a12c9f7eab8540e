// Computes a Job's status: counts, conditions and times, as Kubernetes writes them.

import type { Job, JobCondition, JobStatus } from 'kubernetes-types/batch/v1.d.ts';
import { findCondition, isConditionTrue } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { isPodActive, isPodReady, isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { formatIndexSet } from './index-set.ts';
import { isIndexed, isStillEnding, isTracked } from './job-pods.ts';
import type { PodChanges } from './job-pod-changes.ts';
import type { Progress } from './job-progress.ts';
import type { JobVerdict } from './job-outcome.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The Job's terminal condition (Complete or Failed), if it has one. */
export const endOf = ({ status }: Readonly<Job>): JobCondition | undefined =>
  ['Complete', 'Failed']
    .map((type) => findCondition(status?.conditions, type))
    .find((condition) => condition?.status === 'True');

function withJobCondition(
  conditions: readonly JobCondition[],
  wanted: Pick<JobCondition, 'type' | 'status' | 'reason' | 'message'>,
  now: string,
): readonly JobCondition[] {
  const old = findCondition(conditions, wanted.type);
  // A false condition is written only if the condition existed before.
  if (old === undefined && wanted.status === 'False') return conditions;
  if (old?.status === wanted.status && old.reason === wanted.reason) return conditions;
  const next = { ...wanted, lastProbeTime: now, lastTransitionTime: now };
  return old === undefined
    ? [...conditions, next]
    : conditions.map((one) => (one === old ? next : one));
}

/** A Job that has a verdict ends once none of its pods is left to end or to be counted. */
const isSettled = ({ pods, hasMore, noted }: PodChanges): boolean =>
  !hasMore &&
  noted.succeeded.length + noted.failed.length === 0 &&
  pods.every((pod) => !isTracked(pod) && isPodTerminal(pod));

function conditionsOf(
  job: Stored<'Job'>,
  changes: PodChanges,
  verdict: JobVerdict | undefined,
  now: string,
): readonly JobCondition[] {
  const old = job.status?.conditions ?? [];
  if (verdict === undefined) {
    const [status, reason, message] =
      job.spec?.suspend === true
        ? ['True', 'JobSuspended', 'Job suspended']
        : ['False', 'JobResumed', 'Job resumed'];
    return withJobCondition(old, { type: 'Suspended', status, reason, message }, now);
  }
  const { type, reason, message } = verdict;
  const decided = withJobCondition(old, { type, status: 'True', reason, message }, now);
  if (!isSettled(changes)) return decided;
  const end = type === 'FailureTarget' ? 'Failed' : 'Complete';
  return withJobCondition(decided, { type: end, status: 'True', reason, message }, now);
}

/** A count that Kubernetes leaves out when it is zero. */
const some = (name: 'active' | 'succeeded' | 'failed', count: number) =>
  count === 0 ? {} : { [name]: count };

/** The status after `changes`, whose pods include those that are created with them. */
export function jobStatus(
  job: Stored<'Job'>,
  changes: PodChanges,
  progress: Progress,
  verdict: JobVerdict | undefined,
  nowMs: number,
): JobStatus {
  const now = timestamp(nowMs);
  const { pods, noted } = changes;
  const conditions = conditionsOf(job, changes, verdict, now);
  const wasSuspended = isConditionTrue(job.status?.conditions, 'Suspended');
  const isResumed = wasSuspended && !isConditionTrue(conditions, 'Suspended');
  const known = job.status?.startTime;
  const startTime = isResumed || (known === undefined && job.spec?.suspend !== true) ? now : known;
  const active = pods.filter(isPodActive);
  const completedIndexes = formatIndexSet(progress.succeededIndexes);
  return {
    ...(conditions.length > 0 && { conditions: [...conditions] }),
    ...(startTime !== undefined && { startTime }),
    ...(isConditionTrue(conditions, 'Complete') && { completionTime: now }),
    ...some('active', active.length),
    ...some('succeeded', changes.succeeded),
    ...some('failed', changes.failed),
    ...(isIndexed(job) && completedIndexes !== '' && { completedIndexes }),
    ...(progress.failedIndexes && { failedIndexes: formatIndexSet(progress.failedIndexes) }),
    uncountedTerminatedPods: {
      ...(noted.succeeded.length > 0 && { succeeded: [...noted.succeeded] }),
      ...(noted.failed.length > 0 && { failed: [...noted.failed] }),
    },
    ready: active.filter(isPodReady).length,
    terminating: pods.filter(isStillEnding).length,
  };
}
