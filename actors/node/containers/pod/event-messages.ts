// The Events of a pod's lifecycle, with Kubernetes' reasons and messages. Pure.

import type { ContainerExit } from '../driver/container-driver.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { WRONG_ARCHITECTURE } from '../../../objects/images/architecture.ts';
import type { HeldImage } from '../../../objects/images/image-store.ts';
import { mayComplete } from '../../../kinds/pod/pod-completion.ts';
import type { WantedImage } from '../manifest/container-images.ts';
import type { ContainerAction } from './container-steps.ts';
import { pullProblem } from './image-policy.ts';
import { awaitedImage, type ContainerLifecycle, type PodLifecycle } from './pod-state.ts';
import type { PodEvent } from './pod-events.ts';
import { isRestarted } from './restart-rules.ts';

export interface PodEventMessage {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
  /** Empty for the pod as a whole. */
  readonly container: string;
}

const normal = (reason: string, message: string, container: string): PodEventMessage => ({
  type: 'Normal',
  reason,
  message,
  container,
});

const warning = (reason: string, message: string, container: string): PodEventMessage => ({
  type: 'Warning',
  reason,
  message,
  container,
});

/** The Kubernetes Events to report for a lifecycle event of a pod; `life` is the state before that event. */
export function messagesOfEvent(
  pod: Stored<'Pod'>,
  life: PodLifecycle,
  event: PodEvent,
): readonly PodEventMessage[] {
  switch (event.type) {
    case 'container-changed':
      return messagesOfStatus(pod, life, event);
    case 'image-found':
      return messagesOfImage(wantedBy(pod, life, event.name), event);
    case 'image-pulled': {
      const { name, image, tookMs } = event;
      const took = `in ${(tookMs / 1_000).toFixed(3)}s`;
      const message = `Successfully pulled image "${wantedBy(pod, life, name).image}" ${took}. Image size: ${image.sizeBytes} bytes.`;
      const { warning: doubt } = image;
      return [
        ...(doubt === undefined ? [] : [warning('ImageMayBeOld', doubt, name)]),
        ...messagesOfMismatch(image, name),
        normal('Pulled', message, name),
      ];
    }
    case 'container-refused':
      return messagesOfRefusal(wantedBy(pod, life, event.name), event);
    case 'sandbox-failed':
      // A sandbox failure is irrelevant for a pod that was deleted meanwhile.
      return life.ending === undefined ? [warning(event.reason, event.message, '')] : [];
    case 'hook-ended': {
      const { kind, problem, name } = event;
      if (problem === undefined) {
        return event.warning === undefined
          ? []
          : [warning('LifecycleHTTPFallback', event.warning, name)];
      }
      return kind === 'postStart'
        ? [
            warning('FailedPostStartHook', `PostStartHook failed: ${problem}`, name),
            normal('Killing', 'FailedPostStartHook', name),
          ]
        : [warning('FailedPreStopHook', `PreStopHook failed: ${problem}`, name)];
    }
    case 'probed': {
      // A probe fails when its container exits, which says nothing about its health.
      const run = life.containers.find(({ name }) => name === event.name)?.run;
      return run?.type === 'running' && run.id === event.id ? messagesOfProbe(life, event) : [];
    }
    default:
      return [];
  }
}

function messagesOfProbe(
  { containers }: PodLifecycle,
  { kind, name, outcome }: Extract<PodEvent, { type: 'probed' }>,
): readonly PodEventMessage[] {
  const { earlyRetries } = containers.find((one) => one.name === name)?.probes[kind] ?? {};
  if (outcome === undefined || earlyRetries !== undefined) return [];
  const probe = `${kind[0]!.toUpperCase()}${kind.slice(1)} probe`;
  if (typeof outcome === 'string')
    return [warning('Unhealthy', `${probe} failed: ${outcome}`, name)];
  return 'unknown' in outcome
    ? [warning('Unhealthy', `${probe} errored: ${outcome.unknown}`, name)]
    : [warning('ProbeWarning', `${probe} warning: ${outcome.warning}`, name)];
}

/** The Kubernetes Events to report for a container action. */
export function messagesOfAction(action: ContainerAction): readonly PodEventMessage[] {
  if (action.type === 'tell') return [normal(action.reason, action.why, action.name)];
  if (action.type !== 'pull-image') return [];
  return [normal('Pulling', `Pulling image "${action.wanted.image}"`, action.name)];
}

/** Why a pod that should end is still there. */
export const messageOfFailedStop = (why: string): PodEventMessage =>
  warning('FailedKillPod', `error killing pod: ${why}`, '');

/** Reports missing pull secrets, although the registry may not need them. */
export function messagesOfSecrets(missing: readonly string[]): readonly PodEventMessage[] {
  if (missing.length === 0) return [];
  const message = `Unable to retrieve some image pull secrets (${missing.join(', ')}); attempting to pull the image may not succeed.`;
  return [warning('FailedToRetrieveImagePullSecret', message, '')];
}

/** Reports name servers that do not fit into the pod's resolv.conf. */
export function messagesOfServers(omitted: readonly string[]): readonly PodEventMessage[] {
  if (omitted.length === 0) return [];
  const message = `Nameserver limits were exceeded, some nameservers have been omitted: ${omitted.join(' ')}`;
  return [warning('DNSConfigForming', message, '')];
}

const wantedBy = (pod: Stored<'Pod'>, { containers }: PodLifecycle, name: string): WantedImage =>
  awaitedImage(pod, containers.find((container) => container.name === name) ?? { name });

/** Only a warning, because the machine may emulate the image's architecture. */
function messagesOfMismatch(
  image: HeldImage | undefined,
  name: string,
): readonly PodEventMessage[] {
  const mismatch = image?.mismatch;
  if (mismatch === undefined) return [];
  const message = `the image is built for ${mismatch.image}, but this machine is ${mismatch.machine}`;
  return [warning(WRONG_ARCHITECTURE, message, name)];
}

function messagesOfImage(
  wanted: WantedImage,
  { name, image }: Extract<PodEvent, { type: 'image-found' }>,
): readonly PodEventMessage[] {
  const problem = pullProblem(wanted, image !== undefined);
  if (problem === 'pull') return [];
  if (problem === undefined) {
    const message = `Container image "${wanted.image}" already present on machine`;
    return [...messagesOfMismatch(image, name), normal('Pulled', message, name)];
  }
  const { reason, message } = problem;
  const first = reason === 'InvalidImageName' ? 'InspectFailed' : reason;
  return [warning(first, message, name), warning('Failed', `Error: ${reason}`, name)];
}

function messagesOfRefusal(
  wanted: WantedImage,
  { name, reason, message }: Extract<PodEvent, { type: 'container-refused' }>,
): readonly PodEventMessage[] {
  if (reason !== 'ErrImagePull') return [warning('Failed', `Error: ${message}`, name)];
  const failed = `Failed to pull image "${wanted.image}": ${message}`;
  return [warning('Failed', failed, name), warning('Failed', `Error: ${reason}`, name)];
}

function messagesOfStatus(
  pod: Stored<'Pod'>,
  life: PodLifecycle,
  { status }: Extract<PodEvent, { type: 'container-changed' }>,
): readonly PodEventMessage[] {
  const { name, attempt, exit } = status;
  const known = life.containers.find((container) => container.name === name);
  if (known === undefined || known.attempt !== attempt || known.run.type === 'exited') return [];
  const started =
    known.run.type === 'starting'
      ? [
          normal('Created', `Created container: ${name}`, name),
          ...(exit?.reason === 'StartError'
            ? []
            : [normal('Started', `Started container ${name}`, name)]),
        ]
      : [];
  if (status.state === 'running') return started;
  if (exit === undefined) return [];
  const failure =
    exit.reason === 'StartError' ? [warning('Failed', `Error: ${exit.message}`, name)] : [];
  return [...started, ...failure, ...messagesOfExit(pod, life, known, exit)];
}

/** An exit is reported only when a back-off follows; the first restart happens at once. */
function messagesOfExit(
  pod: Stored<'Pod'>,
  life: PodLifecycle,
  container: ContainerLifecycle,
  { exitCode, startedAtMs, finishedAtMs }: ContainerExit,
): readonly PodEventMessage[] {
  const { name, backoffMs, run } = container;
  const isReplaced = run.type === 'running' && run.stop?.isReplaced === true;
  if (life.ending !== undefined || backoffMs === 0 || isReplaced) return [];
  const isComplete = exitCode === 0 && mayComplete(pod, finishedAtMs - startedAtMs);
  if (!isRestarted(pod, container, exitCode) || isComplete) return [];
  const { name: podName, namespace, uid } = pod.metadata;
  const which = `${podName}_${namespace}(${uid})`;
  const message = `Back-off restarting failed container ${name} in pod ${which}`;
  return [warning('BackOff', message, name)];
}
