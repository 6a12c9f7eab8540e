// Derives the phase of a pod, by Kubernetes' rules. Pure.

import type { PodStatus } from 'kubernetes-types/core/v1.d.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isAtRest, isInitialized } from '../pod/pod-state.ts';
import type { ContainerLifecycle, PodLifecycle } from '../pod/pod-state.ts';
import { hasSucceeded } from '../pod/restart-rules.ts';
import { isPodCompleted } from '../../../kinds/pod/pod-completion.ts';

export type PodPhase = NonNullable<PodStatus['phase']>;

/** Succeeded and Failed are set only when nothing of the pod runs any more, and never change again. */
export function phaseOf(pod: Stored<'Pod'>, life: PodLifecycle): PodPhase {
  if (isPodTerminal(pod)) return pod.status!.phase!;
  const { ending, containers } = life;
  const mains = containers.filter(({ role }) => role === 'main');
  if (ending !== undefined && containers.every(isAtRest)) {
    const isGood = ending.failure === undefined && mains.length > 0 && mains.every(hasSucceeded);
    return isGood ? 'Succeeded' : 'Failed';
  }
  return isPodCompleted(pod) || (isInitialized(life) && mains.every(hasBegun))
    ? 'Running'
    : 'Pending';
}

/** Whether any instance of the container has started and completed its postStart hook. */
function hasBegun({ run, attempt, last }: ContainerLifecycle): boolean {
  const isBeginning =
    run.type === 'starting' || (run.type === 'running' && run.hook?.kind === 'postStart');
  return last !== undefined || attempt > 0 || (attempt === 0 && !isBeginning);
}
