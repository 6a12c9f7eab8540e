// Pods of a Deployment or DaemonSet that may finish their work: after exit code 0 they are not restarted. Pure.
//
// Such a pod stays in the phase Running, with a condition. In the phase Succeeded its controller would replace it.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isConditionTrue } from '../meta/conditions.ts';

export const MAY_COMPLETE = 'skein.dev/may-complete';
/** The condition that the pod's node sets, and that nothing removes. */
export const COMPLETED = 'skein.dev/Completed';

/** The value for a pod that should keep running. It stays exited too, but never counts as available. */
export const UNEXPECTEDLY = 'unexpectedly';
/** On a pod that takes the place of a completed one, and starts no container. */
export const COMPLETED_BEFORE = 'skein.dev/completed-before';

/** In the templates that releases up to 0.5.0 have stored: the pod is a server, unless it ends within a minute. */
const AT_START = 'at-start';
const START_MS = 60_000;

/** `ranMs` is how long the container ran before it exited with 0. */
export function mayComplete({ metadata, spec }: Readonly<Pod>, ranMs: number): boolean {
  const value = metadata?.annotations?.[MAY_COMPLETE];
  const isAllowed =
    value === 'true' || value === UNEXPECTEDLY || (value === AT_START && ranMs < START_MS);
  return isAllowed && (spec?.restartPolicy ?? 'Always') === 'Always';
}

export const isPodCompleted = ({ metadata, status }: Readonly<Pod>): boolean =>
  isConditionTrue(status?.conditions, COMPLETED) ||
  metadata?.annotations?.[COMPLETED_BEFORE] === 'true';

export const hasEndedUnexpectedly = (pod: Readonly<Pod>): boolean =>
  isPodCompleted(pod) && pod.metadata?.annotations?.[MAY_COMPLETE] === UNEXPECTEDLY;

export const hasDoneItsWork = (pod: Readonly<Pod>): boolean =>
  isPodCompleted(pod) && !hasEndedUnexpectedly(pod);
