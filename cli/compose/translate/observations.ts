// What a deployment has seen a service do against its guess, as an annotation of the workload, and what follows. Pure.
//
// A correction replaces the pod, so it waits for the next change of the service: a task that is only slow, or
// a server that is still starting, must not be interrupted.

import { hasCondition } from '../../client/common-fields.ts';
import type { KubeObject, ServiceContext } from './context.ts';
import { deployedWorkloads } from './deployed.ts';
import { templateOf } from './pod-template.ts';

export const OBSERVED = 'skein.dev/compose-observed';

/** By the guess that it disproves. */
export const OBSERVATIONS = { ends: 'keeps-running', listens: 'port-closed' } as const;

const isObserved = ({ metadata }: KubeObject, what: string): boolean =>
  metadata.annotations?.[OBSERVED] === what;

const hasEnded = (job: KubeObject): boolean =>
  hasCondition(job, 'Complete') || hasCondition(job, 'Failed');

/** Whether this deployed workload still does what disproved the guess. */
export const disprovesGuess = (workload: KubeObject): boolean =>
  workload.kind === 'Job'
    ? isObserved(workload, OBSERVATIONS.ends) && !hasEnded(workload)
    : isObserved(workload, OBSERVATIONS.listens) && !workload.status?.readyReplicas;

/** Whether a service that looked like a task has turned out to keep running. */
export const keepsRunning = (context: ServiceContext): boolean =>
  deployedWorkloads(context).some((workload) =>
    workload.kind === 'Job'
      ? disprovesGuess(workload) && context.isChanged === true
      : isObserved(workload, OBSERVATIONS.ends),
  );

/** Whether the service has turned out not to open its published port. */
export const hasClosedPort = (context: ServiceContext): boolean =>
  deployedWorkloads(context).some(
    (workload) =>
      isObserved(workload, OBSERVATIONS.listens) &&
      (templateOf(workload).spec!.containers[0]!.readinessProbe === undefined ||
        (disprovesGuess(workload) && context.isChanged === true)),
  );
