// How long a Job waits before it replaces a failed pod: 10 s, doubled with each failure, up to 10 min. Pure.
//
// The wait is computed from the existing pods, so it is the same on every peer. A pod that was deleted is replaced at
// once.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { earlierFailures, endedAtMs, hasSucceeded } from './job-pods.ts';

const FIRST_WAIT_MS = 10_000;
const LAST_WAIT_MS = 600_000;

const isFailure = ({ status }: Readonly<Pod>): boolean => status?.phase === 'Failed';

/** The latest of these times. Avoids `Math.max(...)`, which overflows the stack for very many pods. */
const latest = (moments: readonly number[]): number =>
  moments.reduce((one, other) => Math.max(one, other), -Infinity);

const waitAfter = (failures: number): number =>
  failures === 0 ? 0 : Math.min(FIRST_WAIT_MS * 2 ** (failures - 1), LAST_WAIT_MS);

/** When the Job may create pods again; failures before its last success are forgotten. */
export function nextPodAtMs(pods: readonly Pod[]): number {
  const succeededAtMs = latest(pods.filter(hasSucceeded).map(endedAtMs));
  const failures = pods
    .filter(isFailure)
    .map(endedAtMs)
    .filter((atMs) => atMs > succeededAtMs);
  return latest(failures) + waitAfter(failures.length);
}

/** When this pod's replacement may be created, for Jobs in which each index has its own backoff. */
export function successorAtMs(pod: Pod): number {
  if (!isFailure(pod)) return -Infinity;
  const { counted, ignored } = earlierFailures(pod);
  return endedAtMs(pod) + waitAfter(counted + ignored + 1);
}
