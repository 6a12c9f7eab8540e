// A Job's annotations for the batch queue: gang scheduling, and yielding to services.

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ObjectMeta, OwnerReference } from 'kubernetes-types/meta/v1.d.ts';
import { findCondition } from '../meta/conditions.ts';
import { controllerOf } from '../meta/meta.ts';
import { notSupported, type FieldError } from '../rules/field-errors.ts';
import { parseIndexRanges } from './index-ranges.ts';

/** With `"true"`, a Job's parallel pods start together or not at all. */
export const GANG = 'skein.dev/gang';
/** With `"true"`, service pods of the same priority may preempt the Job's pods. */
export const GIVES_WAY = 'skein.dev/gives-way';

const BATCH_ANNOTATIONS = [GANG, GIVES_WAY];

/** The Job that the pod belongs to. */
export function jobOf(pod: Readonly<Pod>): OwnerReference | undefined {
  const owner = controllerOf(pod);
  return owner?.kind === 'Job' && owner.apiVersion.startsWith('batch/') ? owner : undefined;
}

const asks = (pod: Readonly<Pod>, option: string): boolean =>
  pod.metadata?.annotations?.[option] === 'true' && jobOf(pod) !== undefined;

export const isInGang = (pod: Readonly<Pod>): boolean => asks(pod, GANG);
export const givesWay = (pod: Readonly<Pod>): boolean => asks(pod, GIVES_WAY);

/** The annotations that a Job passes on to its pods, so that each pod can be evaluated by itself. */
export const batchAnnotationsOf = ({ metadata }: Readonly<Job>): Readonly<Record<string, string>> =>
  Object.fromEntries(
    BATCH_ANNOTATIONS.flatMap((option) => {
      const value = metadata?.annotations?.[option];
      return value === undefined ? [] : [[option, value]];
    }),
  );

/** Refuses annotation values that would have no effect. */
export const validateBatchAnnotations = (
  metadata: Readonly<ObjectMeta> | undefined,
  path: string,
): readonly FieldError[] =>
  BATCH_ANNOTATIONS.flatMap((option) => {
    const value = metadata?.annotations?.[option];
    return value === undefined || value === 'true' || value === 'false'
      ? []
      : [notSupported(`${path}.annotations[${option}]`, value, ['true', 'false'])];
  });

/** Whether the pod was preempted because its Job is preemptible. This does not count as a failure of the Job. */
export function hasYielded(pod: Readonly<Pod>): boolean {
  const condition = findCondition(pod.status?.conditions, 'DisruptionTarget');
  return condition?.reason === 'PreemptionByScheduler' && (givesWay(pod) || isInGang(pod));
}

/** How many of the Job's pods should run in parallel from now on. */
export function podsAtOnce({ spec, status }: Readonly<Job>): number {
  const { parallelism = 1, completions } = spec ?? {};
  const { succeeded = 0, failedIndexes = '' } = status ?? {};
  if (completions === undefined) return succeeded > 0 ? 0 : parallelism;
  const failed = parseIndexRanges(failedIndexes, completions);
  const lost = typeof failed === 'string' ? 0 : failed.count;
  return Math.max(0, Math.min(parallelism, completions - succeeded - lost));
}
