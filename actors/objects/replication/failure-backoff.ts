// The backoff before a failed pod of a DaemonSet or ReplicaSet is replaced. Without it, a node that refuses the pod
// would be sent the next one at once, forever.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';

/**
 * The annotation with the number of consecutive pods that failed on the node before this pod. Its replacement continues
 * the count.
 */
const FAILED_BEFORE = 'skein.dev/failed-before';
const FIRST_BACKOFF_MS = 1_000;
const BACKOFF_LIMIT_MS = 15 * 60_000;
/** A pod that has lived this long resets the count. */
const PROVEN_MS = 2 * BACKOFF_LIMIT_MS;

const msOf = (time: string | undefined): number => Date.parse(time ?? '') || 0;

function failedAtMs({ metadata, status }: Pod): number {
  const ends = (status?.containerStatuses ?? []).map(({ state }) => state?.terminated?.finishedAt);
  const changes = (status?.conditions ?? []).map(({ lastTransitionTime }) => lastTransitionTime);
  return Math.max(msOf(metadata?.creationTimestamp), ...[...ends, ...changes].map(msOf));
}

function failedBefore(pod: Pod): number {
  const { annotations, creationTimestamp } = pod.metadata ?? {};
  const isProven = failedAtMs(pod) - msOf(creationTimestamp) > PROVEN_MS;
  const count = Number(annotations?.[FAILED_BEFORE] ?? 0);
  return isProven || !Number.isSafeInteger(count) || count < 0 ? 0 : count;
}

/** The first failed pod is replaced at once, the next after a second, and so on, doubling. */
export function failureBackoffMs(pod: Pod, nowMs: number): number {
  const before = failedBefore(pod);
  if (before === 0) return 0;
  const restMs = Math.min(FIRST_BACKOFF_MS * 2 ** (before - 1), BACKOFF_LIMIT_MS);
  return Math.max(0, failedAtMs(pod) + restMs - nowMs);
}

/** A pod that fails within this time of its creation was rejected by its node, or evicted as soon as it ran. */
const EARLY_MS = 120_000;
const SET_BACKOFF_LIMIT_MS = 5 * 60_000;

/**
 * For a ReplicaSet, which keeps its failed pods: how long the replacement of each of them must still wait. The wait
 * doubles each time that as many pods have failed early as the set has replicas.
 */
export function replacementWaitsMs(
  pods: readonly Pod[],
  replicas: number,
  nowMs: number,
): readonly number[] {
  return pods
    .filter(
      ({ status, metadata }) =>
        status?.phase === 'Failed' && metadata?.deletionTimestamp === undefined,
    )
    .map((pod) => ({ createdMs: msOf(pod.metadata?.creationTimestamp), failedMs: failedAtMs(pod) }))
    .filter(
      ({ createdMs, failedMs }) =>
        failedMs - createdMs < EARLY_MS && nowMs - failedMs < 2 * PROVEN_MS,
    )
    .map(({ failedMs }) => failedMs)
    .sort((a, b) => a - b)
    .flatMap((failedMs, before) => {
      const round = Math.floor(before / Math.max(1, replicas));
      const backoffMs = Math.min(FIRST_BACKOFF_MS * 2 ** round, SET_BACKOFF_LIMIT_MS);
      const leftMs = Math.min(failedMs + backoffMs - nowMs, backoffMs);
      return round > 0 && leftMs > 0 ? [leftMs] : [];
    });
}

/** The pod that replaces a failed one. */
export function asSuccessorOf(pod: Pod, failed: Pod): Pod {
  const annotations = {
    ...pod.metadata?.annotations,
    [FAILED_BEFORE]: String(failedBefore(failed) + 1),
  };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}
