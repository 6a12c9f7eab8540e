// Keeps the ReplicaSet of a lone writer from creating a second pod, however it was scaled. Pure.

import type { ReplicaSet } from 'kubernetes-types/apps/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { runsDatabaseServer } from '../../../kinds/pod/known-databases.ts';
import { isLoneWriter, loneWriterText } from '../../../kinds/apps/lone-writer.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { COMPOSE_REVISION_LABEL } from '../../../kinds/pod/compose-pod.ts';
import { isPodActive, isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { isSingleWriter } from '../../../kinds/pod/single-writer.ts';
import { selectorOf } from '../../../kinds/values/label-selectors.ts';
import type { ObjectView } from '../../../objects/objects.ts';

export interface PodLimit {
  /** How many pods the set may create now. */
  readonly allowance: number;
  /** Whether the set waits for a pod whose end causes no reconciliation. */
  readonly awaitsOthers: boolean;
  /** Set if the set asks for more pods than it will ever get. */
  readonly refusal: string | undefined;
}

const NO_LIMIT: PodLimit = { allowance: Infinity, awaitsOthers: false, refusal: undefined };

/** A pod that was given up with its node counts only if it is a single writer, whose deletion waits for the fence. */
function mayWrite(view: ObjectView, pod: Pod): boolean {
  const isOneOff = pod.metadata?.labels?.[COMPOSE_REVISION_LABEL] === undefined;
  if (isPodTerminal(pod) || (isOneOff && !pod.spec!.containers.some(runsDatabaseServer)))
    return false;
  if (isPodActive(pod) || isSingleWriter(pod)) return true;
  return isNodeReady(view.get('Node', '', pod.spec?.nodeName ?? '') ?? {});
}

/** Counts all pods of the service: also those of its other ReplicaSets, of a deleted one, and without an owner. */
export function podLimitOf(view: ObjectView, set: ReplicaSet): PodLimit {
  const workload = view.getByUid('Deployment', controllerOf(set)?.uid ?? '') ?? set;
  if (!isLoneWriter(workload)) return NO_LIMIT;
  const replicas = set.spec?.replicas ?? 1;
  const writers = view
    .listSelected('Pod', set.metadata?.namespace ?? '', selectorOf(workload.spec?.selector))
    .filter((pod) => mayWrite(view, pod));
  const isOwn = (pod: Pod): boolean => controllerOf(pod)?.uid === set.metadata?.uid;
  const running = writers.filter((pod) => isOwn(pod) && isPodActive(pod)).length;
  return {
    allowance: writers.length === 0 ? 1 : 0,
    awaitsOthers: replicas > 0 && running === 0 && writers.length > 0,
    refusal: replicas > Math.max(1, running) ? loneWriterText(workload) : undefined,
  };
}
