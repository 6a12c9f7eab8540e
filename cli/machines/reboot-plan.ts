// Decides how each pod leaves a machine before its reboot, and when the workloads have recovered. Pure.

import type { Deployment } from 'kubernetes-types/apps/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';

export const isReady = ({ metadata, status }: Pod): boolean =>
  metadata?.deletionTimestamp === undefined &&
  status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true;

const controllerOf = ({ metadata }: Pod) =>
  metadata?.ownerReferences?.find(({ controller }) => controller === true);

/** `NAMESPACE/KIND/NAME` of the workload that replaces the pod; undefined if none does on another machine. */
export function workloadOf(pod: Pod): string | undefined {
  const { kind, name = '' } = controllerOf(pod) ?? {};
  const hash = pod.metadata?.labels?.['pod-template-hash'];
  if (kind === undefined || kind === 'DaemonSet' || kind === 'Node') return undefined;
  const isOfDeployment = kind === 'ReplicaSet' && name.endsWith(`-${hash}`);
  return `${pod.metadata?.namespace}/${isOfDeployment ? `Deployment/${name.slice(0, -hash!.length - 1)}` : `${kind}/${name}`}`;
}

/** The pods to move, by workload. The others stop with the machine, and start again after its boot. */
export function podsToMove(
  pods: readonly Pod[],
  node: string,
): ReadonlyMap<string, readonly Pod[]> {
  const groups = new Map<string, Pod[]>();
  for (const pod of pods) {
    const workload = workloadOf(pod);
    const isActive = pod.status?.phase !== 'Succeeded' && pod.status?.phase !== 'Failed';
    if (workload !== undefined && isActive && pod.spec?.nodeName === node)
      groups.set(workload, [...(groups.get(workload) ?? []), pod]);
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

/** The ready pods of each workload that keeps running. */
export function readyCounts(pods: readonly Pod[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const pod of pods) {
    const workload = workloadOf(pod);
    if (workload !== undefined && !workload.includes('/Job/'))
      counts.set(workload, (counts.get(workload) ?? 0) + Number(isReady(pod)));
  }
  return counts;
}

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
