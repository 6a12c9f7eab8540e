// Decides how each pod leaves a machine before its reboot, and when the workloads have recovered. Pure.

import type { Deployment } from 'kubernetes-types/apps/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';

const isReady = ({ metadata, status }: Pod): boolean =>
  metadata?.deletionTimestamp === undefined &&
  status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true;

const controllerOf = ({ metadata }: Pod) =>
  metadata?.ownerReferences?.find(({ controller }) => controller === true);

export interface Workload {
  readonly namespace: string;
  readonly kind: string;
  readonly name: string;
}

export const workloadId = ({ namespace, kind, name }: Workload): string =>
  `${namespace}/${kind}/${name}`;

/** The workload that replaces the pod; undefined if none does on another machine. */
function findWorkload(pod: Pod): Workload | undefined {
  const { kind, name = '' } = controllerOf(pod) ?? {};
  if (kind === undefined || kind === 'DaemonSet' || kind === 'Node') return undefined;
  const { namespace = '', labels } = pod.metadata ?? {};
  const suffix = `-${labels?.['pod-template-hash']}`;
  if (kind !== 'ReplicaSet' || !name.endsWith(suffix)) return { namespace, kind, name };
  return { namespace, kind: 'Deployment', name: name.slice(0, -suffix.length) };
}

export function belongsTo(pod: Pod, workload: Workload): boolean {
  const own = findWorkload(pod);
  return own !== undefined && workloadId(own) === workloadId(workload);
}

export interface WorkloadPods<P extends Pod> {
  readonly workload: Workload;
  readonly pods: readonly P[];
}

/** The pods to move, by the id of their workload. The others stop with the machine, and start again after its boot. */
export function podsToMove<P extends Pod>(
  pods: readonly P[],
  node: string,
): ReadonlyMap<string, WorkloadPods<P>> {
  const groups = new Map<string, WorkloadPods<P>>();
  for (const pod of pods) {
    const workload = findWorkload(pod);
    const isActive = pod.status?.phase !== 'Succeeded' && pod.status?.phase !== 'Failed';
    if (workload === undefined || !isActive || pod.spec?.nodeName !== node) continue;
    const id = workloadId(workload);
    groups.set(id, { workload, pods: [...(groups.get(id)?.pods ?? []), pod] });
  }
  return groups;
}

/** An eviction would leave such a Deployment without a pod, whereas its rollout starts the new pod first. */
export const needsSurge = ({ spec }: Deployment): boolean =>
  spec?.replicas === 1 &&
  spec.paused !== true &&
  spec.strategy?.type !== 'Recreate' &&
  !/^0%?$/.test(String(spec.strategy?.rollingUpdate?.maxSurge)) &&
  spec.template.spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim) !== true;

/** The ready pods that a workload must have again after a reboot. The pods of a Job may complete meanwhile. */
export const readyCount = (pods: readonly Pod[], workload: Workload): number =>
  workload.kind === 'Job'
    ? 0
    : pods.filter((pod) => belongsTo(pod, workload) && isReady(pod)).length;

const isUnschedulable = ({ status }: Pod): boolean =>
  status?.conditions?.some(({ type, status: is }) => type === 'PodScheduled' && is === 'False') ===
  true;

/**
 * Whether a workload has as many ready pods as it `had`. One whose pods are all ready has been scaled down meanwhile,
 * unless it has just lost one: a controller takes a moment to replace it, so `isSettled` says that this has passed.
 */
export function hasRecovered(pods: readonly Pod[], had: number, isSettled: boolean): boolean {
  const ready = pods.filter(isReady).length;
  return (
    ready >= had ||
    (isSettled && pods.every((pod) => isReady(pod) || pod.status?.phase === 'Failed'))
  );
}

/** A replacement that fits nowhere else, as one with a local volume, starts after the reboot. */
export const waitsForMachine = (pods: readonly Pod[]): boolean => pods.some(isUnschedulable);
