// What a pod demands of a node, read once from its spec.

import type { Affinity, NodeSelector, Toleration } from 'kubernetes-types/core/v1.d.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { fullImageName } from '../../kinds/values/image-reference.ts';
import { claimNameFor, podClaims } from '../../kinds/pod/device-claims.ts';
import { podRequests, type PodAllocation } from '../../kinds/pod/pod-requests.ts';
import { isPodActive } from '../../kinds/pod/pod-status.ts';
import { claimNamesOf } from '../../objects/storage/volume-claims.ts';
import { affinityTermsOf, type AffinityTerms } from './affinity/terms.ts';

type PreferredTerms = NonNullable<
  NonNullable<Affinity['nodeAffinity']>['preferredDuringSchedulingIgnoredDuringExecution']
>;

export interface Demand {
  /** What binding adds to the allocation record. */
  readonly allocation: PodAllocation;
  readonly nodeSelector: Readonly<Record<string, string>>;
  readonly required: NodeSelector | undefined;
  readonly preferred: PreferredTerms;
  readonly tolerations: readonly Toleration[];
  /** Whether the pod has ResourceClaims. */
  readonly hasDevices: boolean;
  /** The CSI drivers that create volumes for this pod alone. */
  readonly volumeDrivers: readonly string[];
  /** The full names of the pod's container images. */
  readonly images: readonly string[];
  /** The driver, or the engine's runtime, from the pod's RuntimeClass. */
  readonly handler: string | undefined;
}

/** A pod that waits for a node. */
export interface PendingPod {
  readonly pod: Stored<'Pod'>;
  readonly demand: Demand;
  /** The pod's affinity and topology spread terms. */
  readonly affinityTerms: AffinityTerms;
  /** The pod's spreading group: pods with the same controller, or the same labels, are spread across nodes. */
  readonly group: string;
  /** The names of the PersistentVolumeClaims that the pod uses. */
  readonly claims: readonly string[];
  /** Pods with the same value have the same demand, and nodes are scored only once for them. */
  readonly likeness: string;
}

/** Pods with this schedulerName are scheduled here. */
const DEFAULT_NAME = 'default-scheduler';

/** Whether the pod waits for this scheduler. */
export const isPending = (pod: Stored<'Pod'>): boolean =>
  (pod.spec?.nodeName ?? '') === '' &&
  isPodActive(pod) &&
  (pod.spec?.schedulerName ?? DEFAULT_NAME) === DEFAULT_NAME &&
  (pod.spec?.schedulingGates ?? []).length === 0 &&
  // The pod is not scheduled until its ResourceClaims have been created.
  podClaims(pod.spec).every((entry) => claimNameFor(pod, entry) !== undefined);

function demandOf(pod: Stored<'Pod'>, handler: string | undefined): Demand {
  const affinity = pod.spec?.affinity?.nodeAffinity;
  return {
    allocation: podRequests(pod),
    nodeSelector: pod.spec?.nodeSelector ?? {},
    required: affinity?.requiredDuringSchedulingIgnoredDuringExecution,
    preferred: affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [],
    tolerations: pod.spec?.tolerations ?? [],
    hasDevices: podClaims(pod.spec).length > 0,
    volumeDrivers: (pod.spec?.volumes ?? []).flatMap(({ csi }) => csi?.driver ?? []),
    images: (pod.spec?.containers ?? []).map(({ image = '' }) => fullImageName(image)),
    handler,
  };
}

function groupOf({ metadata }: Stored<'Pod'>): string {
  const owner = controllerOf({ metadata: metadata });
  if (owner !== undefined) return owner.uid;
  const labels = Object.entries(metadata.labels ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  return `${metadata.namespace}/${JSON.stringify(labels)}`;
}

/** `handler` is the result of `runtimeHandlerOf`. */
export function pendingPod(pod: Stored<'Pod'>, handler: string | undefined): PendingPod {
  const demand = demandOf(pod, handler);
  const group = groupOf(pod);
  const likeness = JSON.stringify(demand);
  // The volumes and devices chosen for one pod affect where the next can run, so pods with claims are decided one by one.
  const claims = claimNamesOf(pod);
  const isAlone = claims.length > 0 || demand.hasDevices;
  return {
    pod,
    demand,
    affinityTerms: affinityTermsOf(pod),
    group,
    claims,
    likeness: isAlone ? `${likeness} ${pod.metadata.uid}` : likeness,
  };
}
