// Derives the status of one container from its state on this peer. Pure.

import type { ContainerState, ContainerStatus } from 'kubernetes-types/core/v1.d.ts';
import { unreachable } from '../../../../runtime/index.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ContainerExit } from '../driver/container-driver.ts';
import { waitToRestart } from '../pod/container-steps.ts';
import { isReady, isSetUp, isStarted, specOf } from '../pod/pod-state.ts';
import type { ContainerLifecycle, PodLifecycle } from '../pod/pod-state.ts';
import { hasSucceeded, isRestarted, staysExited } from '../pod/restart-rules.ts';
import { isPodCompleted } from '../../../kinds/pod/pod-completion.ts';

/** `driver` is the prefix of the containerID: `process://…`. */
export function containerStatus(
  pod: Stored<'Pod'>,
  life: PodLifecycle,
  container: ContainerLifecycle,
  driver: string,
  nowMs: number,
): ContainerStatus {
  const { run, last, name, attempt, role } = container;
  const isWaiting = isBackingOff(pod, life, container, nowMs);
  const previous = isWaiting && run.type === 'exited' ? run : last;
  const id = run.type === 'running' || run.type === 'exited' ? run.id : previous?.id;
  let state = isWaiting ? backOff(pod, container) : stateOf(life, container, driver);
  // The container has run in an earlier pod, or before a reboot.
  if (state.waiting !== undefined && isPodCompleted(pod))
    state = { terminated: { exitCode: 0, reason: 'Completed' } };
  return {
    name,
    image: specOf(pod, name)?.image ?? '',
    imageID: id === undefined ? '' : container.imageId,
    ready: role === 'init' ? hasSucceeded(container) : role !== 'ephemeral' && isReady(container),
    started: role !== 'ephemeral' && isStarted(container),
    restartCount: Math.max(0, attempt),
    state,
    lastState:
      previous === undefined ? {} : { terminated: terminated(previous.id, previous.exit, driver) },
    ...(id === undefined ? {} : { containerID: `${driver}://${id}` }),
    ...partsOf(pod, container),
  };
}

/** The resources and volume mounts that the container was given. */
function partsOf(
  pod: Stored<'Pod'>,
  { name, role }: ContainerLifecycle,
): Pick<ContainerStatus, 'allocatedResources' | 'resources' | 'volumeMounts'> {
  const { resources, volumeMounts = [] } = specOf(pod, name) ?? {};
  const requests = resources?.requests;
  const shown = {
    ...(resources?.limits && { limits: resources.limits }),
    ...(requests && { requests }),
  };
  return {
    ...(requests === undefined ? {} : { allocatedResources: requests }),
    ...(role === 'ephemeral' ? {} : { resources: shown }),
    ...(volumeMounts.length === 0
      ? {}
      : {
          volumeMounts: volumeMounts.map(({ name: volume, mountPath, readOnly }) => ({
            name: volume,
            mountPath,
            ...(readOnly === true ? { readOnly, recursiveReadOnly: 'Disabled' } : {}),
          })),
        }),
  };
}

function isBackingOff(
  pod: Stored<'Pod'>,
  life: PodLifecycle,
  container: ContainerLifecycle,
  nowMs: number,
): boolean {
  const { run } = container;
  if (run.type !== 'exited' || run.isPast === true || life.ending !== undefined) return false;
  if (staysExited(pod, container)) return false;
  return isRestarted(pod, container, run.exit.exitCode) && waitToRestart(container, nowMs) > 0;
}

function backOff(pod: Stored<'Pod'>, { name, backoffMs }: ContainerLifecycle): ContainerState {
  const { metadata } = pod;
  const which = `${metadata.name}_${metadata.namespace}(${metadata.uid})`;
  const message = `back-off ${backoffMs / 1_000}s restarting failed container=${name} pod=${which}`;
  return { waiting: { reason: 'CrashLoopBackOff', message } };
}

function stateOf(
  life: PodLifecycle,
  container: ContainerLifecycle,
  driver: string,
): ContainerState {
  const { run, refusal } = container;
  switch (run.type) {
    case 'running':
      // As in Kubernetes, a container does not count as running before its postStart hook has ended.
      return run.hook?.kind === 'postStart'
        ? { waiting: waitingFor(life, container) }
        : { running: { startedAt: timestamp(run.startedAtMs) } };
    case 'exited':
      return { terminated: terminated(run.id, run.exit, driver) };
    case 'none':
    case 'finding':
    case 'pulling':
    case 'found':
    case 'starting':
    case 'refused':
      return refusal === undefined
        ? { waiting: waitingFor(life, container) }
        : { waiting: { reason: refusal.reason, message: refusal.message } };
    default:
      return unreachable(run);
  }
}

/** For a pod with init containers, Kubernetes shows PodInitializing for all waiting containers. */
function waitingFor(
  { containers, sandbox }: PodLifecycle,
  { role, run }: ContainerLifecycle,
): NonNullable<ContainerState['waiting']> {
  const isSettingUp = role !== 'ephemeral' && containers.some(isSetUp);
  return {
    reason: isSettingUp ? 'PodInitializing' : 'ContainerCreating',
    ...(run.type === 'pulling' &&
      run.progress !== undefined && { message: `Pulling image "${run.image}": ${run.progress}` }),
    ...(sandbox.type === 'failed' ? { message: sandbox.message } : {}),
  };
}

function terminated(
  id: string,
  exit: ContainerExit,
  driver: string,
): NonNullable<ContainerState['terminated']> {
  return {
    exitCode: exit.exitCode,
    reason: exit.reason,
    ...(exit.signal === 0 ? {} : { signal: exit.signal }),
    ...(exit.message === '' ? {} : { message: exit.message }),
    startedAt: timestamp(exit.startedAtMs),
    finishedAt: timestamp(exit.finishedAtMs),
    containerID: `${driver}://${id}`,
  };
}
