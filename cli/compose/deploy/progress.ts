// Decides from a workload and its new pods whether a service has started, is ready, or has failed. Pure.

import type { KubeObject } from '../translate/context.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { rolloutProgress, type RolledKind } from '../../workloads/rollout/rollout-progress.ts';
import {
  isPodCompleted,
  namespaceOfImage,
  hasEndedUnexpectedly,
  READY_ON_RESPONSE,
} from '../../../actors/index.ts';
import { hasCondition } from '../../client/common-fields.ts';
import { visible } from '../../output/table.ts';

/** The third restart comes after 30 s, which lets a program outlast the start of its database. */
const RESTARTS_LIMIT = 3;
/** A container that keeps crashing is ready for a moment after each start. */
const STABLE_MS = 5_000;
/** A pod that fits nowhere may be waiting for its volume, or for old pods to end. */
const UNSCHEDULABLE_TIMEOUT_MS = 30_000;
/** Another zone learns of a built image a moment after the workload, and its machines then pull again. */
const BUILT_IMAGE_TIMEOUT_MS = 45_000;
/** Reasons of a waiting container that do not pass by themselves. */
const FATAL =
  /^(ImagePullBackOff|ErrImageNeverPull|InvalidImageName|CreateContainer(Config)?Error|RunContainerError)$/;

export type Progress =
  | { readonly state: 'pending' | 'started' | 'ready' }
  | {
      readonly state: 'failed';
      readonly reason: string;
      readonly isOverdue?: true;
      /** It runs, and has answered no HTTP request. */
      readonly isSilent?: true;
    };

export const hasFailed = (workload: KubeObject): boolean =>
  workload.kind === 'Job' && hasCondition(workload, 'Failed');

/** Whether all pods of the workload's present template have been available. */
export const hasRolledOut = ({ status }: KubeObject): boolean =>
  (status?.conditions ?? []).some(({ reason }) => reason === 'NewReplicaSetAvailable');

const isRunning = ({ status }: Pod): boolean =>
  status?.containerStatuses?.[0]?.state?.running !== undefined;
const runsAfterCrash = (pod: Pod): boolean =>
  !isPodCompleted(pod) &&
  pod.status?.phase === 'Running' &&
  (pod.status?.containerStatuses?.[0]?.lastState?.terminated?.exitCode ?? 0) !== 0;
const isUnschedulable = ({ status }: Pod): boolean =>
  status?.conditions?.some(({ reason }) => reason === 'Unschedulable') === true;

/** The rest of such a pod's status is out of date. */
export const isOnLostMachine = ({ status }: Pod): boolean =>
  status?.conditions?.some(({ reason }) => reason === 'NodeNotReady') === true;

export interface Observation {
  readonly workload: KubeObject;
  /** The pods of the new revision. */
  readonly pods: readonly Pod[];
  /** The time since its pods last made progress, or since its dependencies became ready. */
  readonly stateAgeMs: number;
  /** Until they are, the service may fail for lack of them. */
  readonly areDependenciesReady: boolean;
  readonly readyTimeoutMs: number;
  /** This deployment has started them. */
  readonly arePodsNew?: boolean;
}

export function podFailure(pod: Pod, areDependenciesReady = true): string | undefined {
  if (hasEndedUnexpectedly(pod))
    return 'it has exited with 0, and should keep running. If it is a task, set x-skein.job: true';
  const { state, restartCount = 0 } = pod.status?.containerStatuses?.[0] ?? {};
  const { reason = '' } = state?.waiting ?? {};
  if (FATAL.test(reason)) return `its container cannot start (${reason})`;
  const isCrashing = restartCount >= RESTARTS_LIMIT && state?.running === undefined;
  return isCrashing && areDependenciesReady ? 'its container keeps exiting' : undefined;
}

const awaitsBuiltImage = ({ spec, status }: Pod): boolean =>
  status?.containerStatuses?.[0]?.state?.waiting?.reason === 'ImagePullBackOff' &&
  namespaceOfImage(spec?.containers[0]?.image ?? '') !== undefined;

export function isComplete(workload: KubeObject): boolean {
  const { kind, status, metadata } = workload;
  if (kind === 'CronJob') return true;
  if (kind === 'Job') return hasCondition(workload, 'Complete');
  // A missed progress deadline may be that of the previous revision, and the deployment has its own timeout.
  const current = { ...workload, status: { ...status, conditions: [] } };
  return rolloutProgress(kind as RolledKind, current, metadata.name) === undefined;
}

export function assessProgress(observation: Observation): Progress {
  const { workload, pods, stateAgeMs, areDependenciesReady, readyTimeoutMs } = observation;
  const mayCrashAgain =
    observation.arePodsNew === true && stateAgeMs < STABLE_MS && pods.some(runsAfterCrash);
  if (isComplete(workload)) return { state: mayCrashAgain ? 'started' : 'ready' };
  if (hasFailed(workload)) return { state: 'failed', reason: 'it exited with an error' };
  const live = pods.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
  const unready = live.filter((pod) => !hasCondition(pod, 'Ready'));
  const [reason] = unready
    .filter((pod) => stateAgeMs > BUILT_IMAGE_TIMEOUT_MS || !awaitsBuiltImage(pod))
    .flatMap((pod) => podFailure(pod, areDependenciesReady) ?? []);
  if (reason !== undefined) return { state: 'failed', reason };
  const state = live.some((pod) => pod.status?.phase === 'Running') ? 'started' : 'pending';
  if (unready.length > 0 && unready.every(isUnschedulable) && stateAgeMs > UNSCHEDULABLE_TIMEOUT_MS)
    return { state: 'failed', reason: 'its pods fit on no machine' };
  // Pod Security or a quota refuses the pods. The workload's Events say which.
  if (
    live.length === 0 &&
    hasCondition(workload, 'ReplicaFailure') &&
    stateAgeMs > UNSCHEDULABLE_TIMEOUT_MS
  )
    return { state: 'failed', reason: 'its pods are refused' };
  const isOverdue = workload.kind !== 'Job' && areDependenciesReady && stateAgeMs > readyTimeoutMs;
  const overdue = isOverdue ? unready.find(isRunning) : undefined;
  if (overdue?.metadata?.annotations?.[READY_ON_RESPONSE] !== undefined)
    return {
      state: 'failed',
      reason: `it has answered no HTTP request within ${Math.round(readyTimeoutMs / 1_000)} s. If it needs longer to start, give it a \`healthcheck\``,
      isOverdue: true,
      isSilent: true,
    };
  if (overdue !== undefined)
    return {
      state: 'failed',
      reason: `it is not healthy after ${Math.round(readyTimeoutMs / 1_000)} s`,
      isOverdue: true,
    };
  return { state };
}

/** Changes whenever a pod is added, starts or becomes ready. The timeouts count from the last such change. */
export const milestoneOf = (pods: readonly Pod[]): string =>
  pods
    .map((pod) => `${pod.metadata?.name} ${pod.status?.phase} ${hasCondition(pod, 'Ready')}`)
    .sort()
    .join();

/** What the machine of a pod reports about a start that takes long, such as the progress of a pull. */
export const pullProgressOf = (pod: Pod | undefined): readonly string[] =>
  (pod?.status?.containerStatuses ?? []).flatMap(({ state }) => {
    const { reason, message } = state?.waiting ?? {};
    const isStarting = reason === 'ContainerCreating' || reason === 'PodInitializing';
    return isStarting && message !== undefined ? visible(message) : [];
  });
