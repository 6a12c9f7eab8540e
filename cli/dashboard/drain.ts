// The decisions of a drain: which pods are evicted, what each eviction loses, and how far the drain has come.

import type { RemedyRequest } from '../../actors/objects/health/finding.ts';
import { ownerOf, type Pod } from './objects.ts';
import { hasEnded } from './pod-state.ts';
import { mergePatch } from './requests.ts';

export const cordonRequest = (machine: string, isCordoned: boolean): RemedyRequest =>
  mergePatch(isCordoned ? 'Cordon' : 'Uncordon', `/api/v1/nodes/${machine}`, {
    spec: { unschedulable: isCordoned ? true : null },
  });

/** The Eviction API checks disruption budgets. The uid protects a later pod of the same name. */
export function evictionRequest({ metadata = {} }: Pod): RemedyRequest {
  const { name, namespace, uid } = metadata;
  return {
    label: 'Evict',
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/pods/${name}/eviction`,
    body: {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name, namespace },
      deleteOptions: { preconditions: { uid } },
    },
  };
}

/** The pods of DaemonSets stay, because their controller ignores the cordon. */
export const isDrained = (pod: Pod): boolean => ownerOf(pod)?.kind !== 'DaemonSet';

/** What is lost if the pod is evicted. Undefined if nothing is. */
export function lossOf(pod: Pod): string | undefined {
  if (hasEnded(pod)) return undefined;
  if (ownerOf(pod) === undefined) return 'has no controller, so nothing replaces it';
  const hasData = pod.spec?.volumes?.some(({ emptyDir }) => emptyDir !== undefined) === true;
  return hasData ? 'loses the data of its emptyDir volume' : undefined;
}

export interface DrainedPod {
  readonly uid: string;
  /** `NAMESPACE/NAME`. */
  readonly name: string;
  /** `blocked`: the eviction was refused, and is tried again. `kept`: the user did not accept its loss. */
  readonly state: 'blocked' | 'terminating' | 'evicted' | 'kept';
  readonly why?: string | undefined;
}

/** Evicts a pod, and resolves with the reason if that is refused. */
export type Evict = (pod: Pod) => Promise<string | undefined>;

/**
 * One round of a drain: evicts the machine's `present` pods. Pods of the round `before` that are no longer present count
 * as evicted.
 */
export async function drainRound(
  before: readonly DrainedPod[],
  present: readonly Pod[],
  acceptsLoss: boolean,
  evict: Evict,
): Promise<readonly DrainedPod[]> {
  const pods = new Map<string, DrainedPod>(
    before.map(({ uid, name }) => [uid, { uid, name, state: 'evicted' }]),
  );
  for (const pod of present.filter(isDrained)) {
    const { uid = '', namespace, name, deletionTimestamp } = pod.metadata ?? {};
    const set = (state: DrainedPod['state'], why?: string): unknown =>
      pods.set(uid, { uid, name: `${namespace}/${name}`, state, why });
    const loss = acceptsLoss ? undefined : lossOf(pod);
    if (deletionTimestamp !== undefined) set('terminating');
    else if (loss !== undefined) set('kept', loss);
    else {
      const refusal = await evict(pod);
      set(refusal === undefined ? 'terminating' : 'blocked', refusal);
    }
  }
  return [...pods.values()];
}

export const isDrainOver = (pods: readonly DrainedPod[]): boolean =>
  pods.every(({ state }) => state === 'evicted' || state === 'kept');
