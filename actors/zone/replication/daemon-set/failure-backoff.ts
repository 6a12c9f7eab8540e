// The backoff before a failed DaemonSet pod is replaced. Without it, a node that refuses the pod would be sent the next
// one at once, forever.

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

/** The pod that replaces a failed one. */
export function asSuccessorOf(pod: Pod, failed: Pod): Pod {
  const annotations = {
    ...pod.metadata?.annotations,
    [FAILED_BEFORE]: String(failedBefore(failed) + 1),
  };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}
