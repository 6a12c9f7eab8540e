// Marks pods that are ended by the cluster and not by their own fault. Jobs can ignore such failures.

import type { ContainerState, Pod } from 'kubernetes-types/core/v1.d.ts';
import { findCondition, withCondition } from '../meta/conditions.ts';
import { timestamp } from '../meta/meta.ts';

const TYPE = 'DisruptionTarget';

/** The pod with the condition `DisruptionTarget`; `reason` is one of Kubernetes'. */
export function disrupted<P extends Pod>(
  pod: P,
  reason: string,
  message: string,
  nowMs: number,
): P {
  const condition = { type: TYPE, status: 'True', reason, message };
  const conditions = [...withCondition(pod.status?.conditions, condition, timestamp(nowMs))];
  return { ...pod, status: { ...pod.status, conditions } };
}

const NODE_LOST = 'Taint manager: deleting because its node is lost';

/** The pod as it is deleted from a node that cannot be reached. */
export const lostWithNode = <P extends Pod>(pod: P, nowMs: number): P =>
  disrupted(pod, 'DeletionByTaintManager', NODE_LOST, nowMs);

/** The exit reasons of containers that ended with their machine, or at the deadline of their node's lease. */
const NODE_FAILURES: ReadonlySet<string> = new Set([
  'ContainerStatusUnknown',
  'Unknown',
  'DeadlineExceeded',
]);

export const endedByNodeFailure = (state: ContainerState | undefined): boolean =>
  NODE_FAILURES.has(state?.terminated?.reason ?? '');

/** Whether the pod failed because its node was lost, and not because of its program or an eviction. */
export function wasLostWithNode({ metadata, status }: Readonly<Pod>): boolean {
  if (findCondition(status?.conditions, TYPE)?.message === NODE_LOST) {
    return status?.phase !== 'Failed';
  }
  if (status?.reason !== undefined || metadata?.deletionTimestamp !== undefined) return false;
  const containers = [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
  ];
  return containers.some(
    ({ state, containerID }) => containerID !== undefined && endedByNodeFailure(state),
  );
}

/** `old` with the DisruptionTarget condition of `next`; `old` unchanged if `next` lacks the condition. */
export function disruptedAs<P extends Pod>(next: Pod, old: P): P {
  const condition = findCondition(next.status?.conditions, TYPE);
  if (condition === undefined) return old;
  const { lastTransitionTime = '' } = condition;
  const conditions = [...withCondition(old.status?.conditions, condition, lastTransitionTime)];
  return { ...old, status: { ...old.status, conditions } };
}
