// Computes a ReplicaSet's status from its pods.

import type {
  ReplicaSet,
  ReplicaSetCondition,
  ReplicaSetStatus,
} from 'kubernetes-types/apps/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { findCondition, withCondition, withoutCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { COMPLETED, hasDoneItsWork } from '../../../kinds/pod/pod-completion.ts';
import { isPodReady } from '../../../kinds/pod/pod-status.ts';
import { readyElsewhere } from '../remote-readiness.ts';

/** A ready pod becomes available after it has been ready for `minReadySeconds`. */
export interface Availability {
  readonly isAvailable: boolean;
  /** The time until the pod becomes available if it stays ready; undefined if it is already available, or not ready. */
  readonly inMs?: number;
}

/** Whether a pod is available now, and if not, when it will be. */
export function podAvailability(pod: Pod, minReadySeconds: number, nowMs: number): Availability {
  // A rollout must not wait for a pod that has done its work.
  if (!isPodReady(pod)) return { isAvailable: hasDoneItsWork(pod) };
  if (minReadySeconds === 0) return { isAvailable: true };
  const ready = pod.status?.conditions?.find(({ type }) => type === 'Ready');
  const sinceMs = Date.parse(ready?.lastTransitionTime ?? '');
  if (Number.isNaN(sinceMs)) return { isAvailable: false };
  const inMs = sinceMs + minReadySeconds * 1_000 - nowMs;
  return inMs <= 0 ? { isAvailable: true } : { isAvailable: false, inMs };
}

const FAILURE = 'ReplicaFailure';

export const hasCreationFailure = (status: Pick<ReplicaSetStatus, 'conditions'> = {}): boolean =>
  findCondition(status.conditions, FAILURE) !== undefined;

/**
 * The failure condition keeps its first message until all pods exist, because each attempt's message names a different
 * pod.
 */
function conditionsOf(
  { status }: ReplicaSet,
  refusal: string | undefined,
  nowMs: number,
): readonly ReplicaSetCondition[] | undefined {
  const known = status?.conditions;
  if (refusal === undefined) {
    const others = withoutCondition(known, FAILURE);
    return others.length === (known ?? []).length ? known : others;
  }
  if (findCondition(known, FAILURE) !== undefined) return known;
  const failed = { type: FAILURE, status: 'True', reason: 'FailedCreate', message: refusal };
  return withCondition(known, failed, timestamp(nowMs));
}

/** Whether all pods of the set have done their work. Their replacements then start no container. */
export const isSetCompleted = ({ status }: ReplicaSet): boolean =>
  findCondition(status?.conditions, COMPLETED) !== undefined;

/** The condition outlasts the pods, until the set is scaled to zero. */
function withCompletion(
  conditions: readonly ReplicaSetCondition[] | undefined,
  set: ReplicaSet,
  pods: readonly Pod[],
  nowMs: number,
): readonly ReplicaSetCondition[] | undefined {
  const replicas = set.spec?.replicas ?? 1;
  if (isSetCompleted(set))
    return replicas === 0 ? withoutCondition(conditions, COMPLETED) : conditions;
  if (replicas === 0 || pods.length < replicas || !pods.every(hasDoneItsWork)) return conditions;
  return withCondition(conditions, { type: COMPLETED, status: 'True' }, timestamp(nowMs));
}

/** Computes the status from these active pods. `refusal` is the reason why more pods could not be created. */
export function replicaSetStatus(
  set: ReplicaSet,
  pods: readonly Pod[],
  refusal: string | undefined,
  nowMs: number,
): ReplicaSetStatus {
  const conditions = withCompletion(conditionsOf(set, refusal, nowMs), set, pods, nowMs);
  const minReadySeconds = set.spec?.minReadySeconds ?? 0;
  const labels = Object.entries(set.spec?.template?.metadata?.labels ?? {});
  const count = (holds: (pod: Pod) => boolean): number => pods.filter(holds).length;
  return {
    replicas: pods.length,
    fullyLabeledReplicas: count((pod) =>
      labels.every(([key, value]) => pod.metadata?.labels?.[key] === value),
    ),
    readyReplicas: count(isPodReady) + readyElsewhere(set),
    availableReplicas: count((pod) => podAvailability(pod, minReadySeconds, nowMs).isAvailable),
    ...(set.metadata?.generation === undefined
      ? {}
      : { observedGeneration: set.metadata.generation }),
    ...((conditions ?? []).length === 0 ? {} : { conditions: [...conditions!] }),
  };
}
