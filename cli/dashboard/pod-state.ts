// Describes the state of a pod and its cause in plain words.

import type { Health } from './health.ts';
import { plural } from './health.ts';
import type { ContainerStatus, EndedContainer, Pod } from './objects.ts';
import { conditionOf, timeOf } from './objects.ts';

/** The cause of a pod's problem; each cause has its own remedy. */
export type Cause =
  | 'room'
  | 'image'
  | 'settings'
  | 'crash'
  | 'memory'
  | 'probe'
  | 'slow'
  | 'ending'
  | 'failed';

export interface PodState {
  readonly health: Health;
  /** One or two words. */
  readonly word: string;
  readonly why?: string;
  readonly cause?: Cause;
}

/** A pod that is still starting after this time needs attention. */
const SLOW_MS = 3 * 60_000;
/** A pod counts as unstable if a container exited this recently, for the third time or more. */
const RECENT_MS = 10 * 60_000;
const RESTARTS_LIMIT = 3;
/** Termination messages may be long, and are cut. The log has the whole text. */
const MESSAGE_LIMIT = 200;

const OF_IMAGES = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'ImageInspectError',
  'InvalidImageName',
]);
const OF_SETTINGS = new Set([
  'CreateContainerConfigError',
  'CreateContainerError',
  'RunContainerError',
  'StartError',
]);

const short = (text: string): string =>
  text.length > MESSAGE_LIMIT ? `${text.slice(0, MESSAGE_LIMIT)}…` : text;

/** Why a container ended: `it ended with code 1: no such file`. */
export function endText({ reason, exitCode = 0, message = '' }: EndedContainer): string {
  if (reason === 'OOMKilled') return 'it exceeded its memory limit';
  const detail = message.trim() === '' ? '' : `: ${short(message.trim())}`;
  return `it exited with code ${exitCode}${detail}`;
}

const endedBefore = ({ lastState, state }: ContainerStatus): EndedContainer | undefined =>
  lastState?.terminated ?? state?.terminated;

function crashed(container: ContainerStatus, health: Health): PodState {
  const ended = endedBefore(container);
  const times = plural(container.restartCount ?? 0, 'restart');
  const why = ended === undefined ? 'its process exits' : endText(ended);
  const cause = ended?.reason === 'OOMKilled' ? 'memory' : 'crash';
  return { health, word: 'crashing', why: `${why} (${times})`, cause };
}

/** A container's problem; undefined for a container that is starting normally. */
function problemOf(container: ContainerStatus, image: string, nowMs: number): PodState | undefined {
  const { reason = '', message = '' } = container.state?.waiting ?? {};
  const detail = message === '' ? reason : short(message);
  if (OF_IMAGES.has(reason)) {
    const why = `it cannot pull the image ${image}: ${detail}`;
    return { health: 'fault', word: 'no image', why, cause: 'image' };
  }
  if (OF_SETTINGS.has(reason)) {
    return { health: 'fault', word: 'cannot start', why: detail, cause: 'settings' };
  }
  if (reason === 'CrashLoopBackOff') return crashed(container, 'fault');
  const endedMs = timeOf(container.lastState?.terminated?.finishedAt) ?? 0;
  const isOften = (container.restartCount ?? 0) >= RESTARTS_LIMIT;
  return isOften && nowMs - endedMs < RECENT_MS ? crashed(container, 'attention') : undefined;
}

function endedState({ status = {} }: Pod): PodState | undefined {
  if (status.phase === 'Succeeded') return { health: 'well', word: 'done' };
  if (status.phase !== 'Failed') return undefined;
  const ended = status.containerStatuses
    ?.map(({ state }) => state?.terminated)
    .find((one) => one !== undefined && one.exitCode !== 0);
  const statusText = [status.reason, status.message].filter(Boolean).join(': ');
  const why = statusText === '' && ended !== undefined ? endText(ended) : short(statusText);
  return { health: 'fault', word: 'failed', cause: 'failed', ...(why !== '' && { why }) };
}

export function podState(pod: Pod, nowMs: number): PodState {
  const { metadata = {}, spec = {}, status = {} } = pod;
  const ended = endedState(pod);
  if (ended !== undefined) return ended;
  const leavingMs = timeOf(metadata.deletionTimestamp);
  if (leavingMs !== undefined) {
    // The deletion timestamp already includes the grace period.
    const isLate = nowMs - leavingMs > SLOW_MS;
    const why = 'its grace period is over, and its machine has not confirmed that it stopped';
    return isLate
      ? { health: 'attention', word: 'stuck terminating', why, cause: 'ending' }
      : { health: 'busy', word: 'terminating' };
  }
  const placed = conditionOf(pod, 'PodScheduled');
  if ((spec.nodeName ?? '') === '') {
    const isRefused = placed?.status === 'False';
    const why = short(placed?.message ?? '');
    return isRefused
      ? { health: 'fault', word: 'unschedulable', why, cause: 'room' }
      : { health: 'busy', word: 'waiting' };
  }
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  const imageOf = (name: string): string =>
    spec.containers?.find((container) => container.name === name)?.image ?? '';
  const problems = containers.flatMap((one) => problemOf(one, imageOf(one.name), nowMs) ?? []);
  const problem = problems.find(({ health }) => health === 'fault') ?? problems[0];
  if (problem !== undefined) return problem;
  if (conditionOf(pod, 'Ready')?.status === 'True') return { health: 'well', word: 'ready' };
  const beganMs = timeOf(status.startTime ?? metadata.creationTimestamp) ?? nowMs;
  if (nowMs - beganMs < SLOW_MS) return { health: 'busy', word: 'starting' };
  if (status.phase === 'Running') {
    const why = 'it is running, but fails its readiness probe';
    return { health: 'attention', word: 'not ready', why, cause: 'probe' };
  }
  const waiting = containers.find(({ state }) => state?.waiting !== undefined)?.state?.waiting;
  const why = short(waiting?.message ?? waiting?.reason ?? 'its machine has not started it yet');
  return { health: 'attention', word: 'slow to start', why, cause: 'slow' };
}

export const restartsOf = ({ status = {} }: Pod): number =>
  (status.containerStatuses ?? []).reduce((sum, { restartCount = 0 }) => sum + restartCount, 0);
