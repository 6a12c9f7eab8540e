// The workloads of the pods that a maintenance moves: which can start a replacement first, and when they have recovered. Pure.

import type { Deployment } from 'kubernetes-types/apps/v1.d.ts';
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../kinds/meta/conditions.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { isPodLive, isPodReady, isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { isSingleWriter } from '../../kinds/pod/single-writer.ts';
import { recreatesPods } from '../../kinds/apps/lone-writer.ts';

export interface Workload {
  readonly namespace: string;
  readonly kind: string;
  readonly name: string;
}

export const workloadId = ({ namespace, kind, name }: Workload): string =>
  `${namespace}/${kind}/${name}`;

/** Whether the pod belongs to its machine, whose cordon its controller ignores. */
export const isOfMachine = (pod: Pod): boolean =>
  ['DaemonSet', 'Node'].includes(controllerOf(pod)?.kind ?? '');

/** The workload that replaces the pod; undefined if none does on another machine. */
export function findWorkload(pod: Pod): Workload | undefined {
  const { kind, name = '' } = controllerOf(pod) ?? {};
  if (kind === undefined || isOfMachine(pod)) return undefined;
  const { namespace = '', labels } = pod.metadata ?? {};
  const suffix = `-${labels?.['pod-template-hash']}`;
  if (kind !== 'ReplicaSet' || !name.endsWith(suffix)) return { namespace, kind, name };
  return { namespace, kind: 'Deployment', name: name.slice(0, -suffix.length) };
}

export function belongsTo(pod: Pod, workload: Workload): boolean {
  const own = findWorkload(pod);
  return own !== undefined && workloadId(own) === workloadId(workload);
}

export const isServing = (pod: Pod): boolean => isPodLive(pod) && isPodReady(pod);

/** The ready pods that a workload must have again. The pods of a Job may complete meanwhile. */
export const readyCount = (pods: readonly Pod[], { kind }: Workload): number =>
  kind === 'Job' ? 0 : pods.filter(isServing).length;

export const isShared = (claim: PersistentVolumeClaim | undefined): boolean =>
  claim?.spec?.accessModes?.every((mode) => mode.endsWith('Many')) === true;

/** Whether a second pod may run beside this one. */
export function allowsSurge(
  deployment: Deployment,
  pod: Pod,
  claimNamed: (name: string) => PersistentVolumeClaim | undefined,
): boolean {
  const claims = (pod.spec?.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim ?? []);
  return (
    !recreatesPods(deployment) &&
    !/^0%?$/.test(String(deployment.spec?.strategy?.rollingUpdate?.maxSurge)) &&
    !isSingleWriter(pod) &&
    claims.every(({ claimName }) => isShared(claimNamed(claimName)))
  );
}

export const isUnschedulable = (pod: Pod): boolean =>
  isPodLive(pod) && findCondition(pod.status?.conditions, 'PodScheduled')?.status === 'False';

/**
 * Whether a workload has as many ready pods as it `had`. One whose pods are all ready has been scaled down meanwhile,
 * unless it has just lost one: a controller takes a moment to replace it, so `isSettled` says that this has passed.
 */
export const hasRecovered = (pods: readonly Pod[], had: number, isSettled: boolean): boolean =>
  pods.filter(isServing).length >= had ||
  (isSettled && pods.every((pod) => isServing(pod) || isPodTerminal(pod)));
