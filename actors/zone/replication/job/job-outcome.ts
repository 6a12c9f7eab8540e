// Decides whether a Job has finished, and why. Checks an earlier verdict first, then failure, then success. Pure.
//
//   FailureTarget        its pods are deleted ------> Failed      once all of them have ended
//   SuccessCriteriaMet   the others are deleted ----> Complete    once all of them have ended

import { findCondition, isConditionTrue } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { endedByNodeFailure } from '../../../kinds/pod/disruption.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { parseIndexSet, sharedBy, sizeOf } from './index-set.ts';
import { hasFailed } from './job-pods.ts';
import type { Progress } from './job-progress.ts';
import { rulingOn } from './pod-failure-policy.ts';
import type { Stored } from '../../../kinds/kinds.ts';

export interface JobVerdict {
  readonly type: 'FailureTarget' | 'SuccessCriteriaMet';
  readonly reason: string;
  readonly message: string;
}

const failure = (reason: string, message: string): JobVerdict => ({
  type: 'FailureTarget',
  reason,
  message,
});

const success = (reason: string, message: string): JobVerdict => ({
  type: 'SuccessCriteriaMet',
  reason,
  message,
});

function earlierVerdict({ status }: Stored<'Job'>): JobVerdict | undefined {
  for (const type of ['SuccessCriteriaMet', 'FailureTarget'] as const) {
    const condition = findCondition(status?.conditions, type);
    if (condition?.status !== 'True') continue;
    return { type, reason: condition.reason ?? '', message: condition.message ?? '' };
  }
  return undefined;
}

/** Containers that restart in their pod count as failures too, except for a last restart after a node failure. */
function restartsTooOften({ spec }: Stored<'Job'>, pods: readonly Stored<'Pod'>[]): boolean {
  if (spec?.template.spec?.restartPolicy !== 'OnFailure') return false;
  const restarts = pods
    .filter((pod) => !isPodTerminal(pod))
    .flatMap(({ status }) => [
      ...(status?.initContainerStatuses ?? []),
      ...(status?.containerStatuses ?? []),
    ])
    .map(({ restartCount, lastState }) => restartCount - Number(endedByNodeFailure(lastState)))
    .reduce((sum, count) => sum + Math.max(0, count), 0);
  return restarts > 0 && restarts >= (spec.backoffLimit ?? 0);
}

/** When the Job's activeDeadlineSeconds expire. They restart each time the Job is resumed. */
export function deadlineAtMs({ spec, status }: Stored<'Job'>, nowMs: number): number {
  const isResuming = isConditionTrue(status?.conditions, 'Suspended');
  const startedMs = isResuming ? nowMs : (parseTimestamp(status?.startTime) ?? nowMs);
  return spec?.suspend === true
    ? Infinity
    : startedMs + (spec?.activeDeadlineSeconds ?? Infinity) * 1_000;
}

function failureOf(
  job: Stored<'Job'>,
  pods: readonly Stored<'Pod'>[],
  { failed, failedIndexes = [], succeededIndexes }: Progress,
  nowMs: number,
): JobVerdict | undefined {
  const { backoffLimit = 0, maxFailedIndexes = Infinity, completions = 0 } = job.spec ?? {};
  const ruling = pods
    .filter((pod) => hasFailed(job, pod))
    .map((pod) => rulingOn(job, pod))
    .find(({ action }) => action === 'FailJob');
  if (ruling !== undefined) return failure('PodFailurePolicy', ruling.message);
  if (failed > backoffLimit || restartsTooOften(job, pods)) {
    return failure('BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  }
  if (deadlineAtMs(job, nowMs) <= nowMs) {
    return failure('DeadlineExceeded', 'Job was active longer than specified deadline');
  }
  const lost = sizeOf(failedIndexes);
  if (lost > maxFailedIndexes) {
    const message = 'Job has exceeded the specified maximal number of failed indexes';
    return failure('MaxFailedIndexesExceeded', message);
  }
  return lost > 0 && lost + sizeOf(succeededIndexes) >= completions
    ? failure('FailedIndexes', 'Job has failed indexes')
    : undefined;
}

/** Applies the successPolicy: its first rule that is met decides. */
function successOf(
  { spec }: Stored<'Job'>,
  { succeededIndexes }: Progress,
): JobVerdict | undefined {
  const rule = (spec?.successPolicy?.rules ?? []).findIndex((one) => {
    const wanted =
      one.succeededIndexes === undefined
        ? undefined
        : parseIndexSet(one.succeededIndexes, spec?.completions ?? 0);
    const found =
      wanted === undefined ? sizeOf(succeededIndexes) : sharedBy(wanted, succeededIndexes);
    return found > 0 && found >= (one.succeededCount ?? sizeOf(wanted ?? []));
  });
  return rule < 0 ? undefined : success('SuccessPolicy', `Matched rules at index ${rule}`);
}

/** The Job's verdict of success or failure; undefined while the Job is still running. */
export const verdictOf = (
  job: Stored<'Job'>,
  pods: readonly Stored<'Pod'>[],
  progress: Progress,
  nowMs: number,
): JobVerdict | undefined =>
  earlierVerdict(job) ?? failureOf(job, pods, progress, nowMs) ?? successOf(job, progress);

/** Whether enough pods have succeeded. Without `completions`, one success is enough once the other pods have ended. */
export const completionOf = (
  { spec }: Stored<'Job'>,
  { succeeded }: Progress,
  active: number,
): JobVerdict | undefined =>
  active === 0 && succeeded >= (spec?.completions ?? 1)
    ? success('CompletionsReached', 'Reached expected number of succeeded pods')
    : undefined;
