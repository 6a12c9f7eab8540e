// The events of a pod on this peer, and the state after each. Pure.

import { unreachable } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { namespaceOfImage } from '../../../kinds/values/namespace-image.ts';
import type { ContainerStatus, PodSandbox } from '../driver/container-driver.ts';
import { imagePullBackOff, isPullProblem, pullProblem, shownImageId } from './image-policy.ts';
import type { HeldImage, PulledImage } from '../../../objects/images/image-store.ts';
import { beginProbes, interrupted, renewed, runOf } from './pod-adoption.ts';
import { awaitedImage, graceMsOf, isInterrupted, specOf } from './pod-state.ts';
import type { ContainerLifecycle, Ending, HookKind, PodLifecycle, StopOrder } from './pod-state.ts';
import { afterProbe, afterReadinessProbe, type ProbeKind } from './probe-state.ts';
import type { ProbeOutcome } from './probe-result.ts';
import { backoffAfterRestart, waitAfterRefusal } from './restart-backoff.ts';

export type PodEvent =
  | { readonly type: 'sandbox-ready'; readonly sandbox: PodSandbox }
  | {
      readonly type: 'sandbox-failed';
      /** The reason of the Event, such as FailedMount or FailedCreatePodSandBox. */
      readonly reason: string;
      readonly message: string;
    }
  /** The sandbox has ended without a request from this peer. */
  | { readonly type: 'sandbox-lost'; readonly sandbox: PodSandbox }
  | { readonly type: 'sandbox-stopped' }
  /** The stop request has failed and must be repeated. */
  | { readonly type: 'sandbox-lingers' }
  /** The result of an image lookup. The image is undefined when it is not on this machine. */
  | {
      readonly type: 'image-found';
      readonly name: string;
      readonly image: HeldImage | undefined;
    }
  | { readonly type: 'pull-progressed'; readonly name: string; readonly progress: string }
  | {
      readonly type: 'image-pulled';
      readonly name: string;
      readonly image: PulledImage;
      readonly tookMs: number;
    }
  | {
      readonly type: 'container-changed';
      readonly status: ContainerStatus;
      /** The exit already contains the container's termination message. */
      readonly isRead?: boolean;
    }
  /** The container cannot be created for now: its image or its settings are missing, or the driver refused. */
  | {
      readonly type: 'container-refused';
      readonly name: string;
      readonly reason: string;
      readonly message: string;
    }
  /** An object that was missing may exist now. */
  | { readonly type: 'awaited-changed' }
  /** `problem` is undefined when the hook succeeded. */
  | {
      readonly type: 'hook-ended';
      readonly name: string;
      readonly id: string;
      readonly kind: HookKind;
      readonly problem: string | undefined;
      /** A warning for users about a hook that succeeded. */
      readonly warning?: string;
    }
  /** The stop request has failed and must be repeated. */
  | { readonly type: 'stop-failed'; readonly id: string }
  /** The container must restart to apply its changed spec. */
  | { readonly type: 'outdated'; readonly name: string }
  | {
      readonly type: 'probed';
      readonly name: string;
      readonly kind: ProbeKind;
      /** The id of the probed instance. */
      readonly id: string;
      readonly outcome: ProbeOutcome;
    }
  /** The pod must end; a repeated request can only shorten the grace period. With a failure, its logs and status stay. */
  | {
      readonly type: 'end';
      readonly graceMs: number;
      /** Whether a Service may currently route connections to the pod. */
      readonly isServed?: boolean;
      readonly failure?: Ending['failure'];
    }
  /** The machine shuts down: the pod's containers must stop, and none may start. */
  | { readonly type: 'shutdown'; readonly graceMs: number; readonly isServed: boolean };

export function afterEvent(
  pod: Stored<'Pod'>,
  life: PodLifecycle,
  event: PodEvent,
  nowMs: number,
): PodLifecycle {
  switch (event.type) {
    case 'sandbox-ready': {
      const sandbox = { type: 'ready', sandbox: event.sandbox } as const;
      const containers = life.containers.map((container) => renewed(pod, container));
      // Containers may have been refused because the sandbox was missing, so they try again.
      return retryAtOnce({ ...life, sandbox, containers, initialized: 0 }, nowMs);
    }
    case 'sandbox-failed': {
      const waitMs = waitAfterRefusal(life.sandbox.type === 'failed' ? life.sandbox.waitMs : 0);
      const retry = { waitMs, retryAtMs: nowMs + waitMs, isRetrying: false };
      return { ...life, sandbox: { type: 'failed', message: event.message, ...retry } };
    }
    case 'sandbox-lost': {
      const { sandbox } = life;
      // Events about an earlier sandbox are ignored.
      const isPresent =
        sandbox.type === 'ready' && sandbox.sandbox.createdAtMs === event.sandbox.createdAtMs;
      return isPresent ? { ...life, sandbox: { type: 'lost', sandbox: event.sandbox } } : life;
    }
    case 'sandbox-stopped':
      return { ...life, sandbox: { type: 'stopped' } };
    case 'sandbox-lingers': {
      if (life.sandbox.type !== 'stopping') return life;
      const { sandbox } = life.sandbox;
      return {
        ...life,
        sandbox:
          sandbox.state === 'lost'
            ? { type: 'lost', sandbox, deadlineMs: nowMs }
            : { type: 'ready', sandbox },
      };
    }
    case 'awaited-changed':
      return retryAtOnce(life, nowMs);
    case 'end':
      return { ...life, ending: sooner(life.ending, event, nowMs) };
    case 'shutdown':
      return { ...life, shutdown: life.shutdown ?? { ...stopTimes(event, nowMs), sinceMs: nowMs } };
    case 'stop-failed':
      return { ...life, containers: life.containers.map((c) => askedAgain(c, event.id)) };
    case 'outdated':
      return changeContainer(life, event.name, (container) => {
        const { run } = container;
        return run.type === 'running'
          ? { ...container, run: { ...run, isOutdated: true } }
          : container;
      });
    case 'container-changed':
      return changeContainer(life, event.status.name, (container) => {
        const next = afterStatus(pod, container, event.status, nowMs);
        return isInterrupted(life) ? interrupted(pod, next) : next;
      });
    default:
      return changeContainer(life, event.name, (container) =>
        afterAnswer(pod, container, event, nowMs),
      );
  }
}

type Answer = Extract<
  PodEvent,
  {
    type:
      | 'image-found'
      | 'pull-progressed'
      | 'image-pulled'
      | 'container-refused'
      | 'hook-ended'
      | 'probed';
  }
>;

/** Handles the answer to a request for one container; answers to outdated requests are ignored. */
function afterAnswer(
  pod: Stored<'Pod'>,
  container: ContainerLifecycle,
  event: Answer,
  nowMs: number,
): ContainerLifecycle {
  const { run } = container;
  const spec = specOf(pod, event.name);
  // The pod's spec changed to another image while this image was being looked up or pulled.
  if ((run.type === 'finding' || run.type === 'pulling') && run.image !== (spec?.image ?? '')) {
    return { ...container, run: { type: 'none' } };
  }
  switch (event.type) {
    case 'image-found': {
      if (run.type !== 'finding') return container;
      const problem = pullProblem(awaitedImage(pod, container), event.image !== undefined);
      if (problem === 'pull') {
        return { ...container, run: { type: 'pulling', image: run.image, isAsked: false } };
      }
      if (problem !== undefined) return refused(pod, container, problem, nowMs);
      return found(pod, container, event.image!);
    }
    case 'pull-progressed':
      return run.type === 'pulling'
        ? { ...container, run: { ...run, progress: event.progress } }
        : container;
    case 'image-pulled':
      return run.type === 'pulling' ? found(pod, container, event.image) : container;
    case 'container-refused':
      return refused(pod, container, event, nowMs);
    case 'hook-ended':
      return afterHook(pod, container, event, nowMs);
    case 'probed': {
      const state = container.probes[event.kind];
      const probe = spec?.[`${event.kind}Probe`];
      if (state === undefined || probe === undefined) return container;
      if (run.type !== 'running' || run.id !== event.id) return container;
      const after = event.kind === 'readiness' ? afterReadinessProbe : afterProbe;
      const next = after(state, probe, event.outcome, nowMs);
      return { ...container, probes: { ...container.probes, [event.kind]: next } };
    }
    default:
      return unreachable(event);
  }
}

/** Refused requests are repeated at once; if they fail again, the back-off continues as before. */
function retryAtOnce(life: PodLifecycle, nowMs: number): PodLifecycle {
  const { sandbox } = life;
  return {
    ...life,
    sandbox: sandbox.type === 'failed' ? { ...sandbox, retryAtMs: nowMs } : sandbox,
    containers: life.containers.map((container) => {
      const { refusal } = container;
      if (refusal === undefined || isPullProblem(refusal.reason)) return container;
      return { ...container, refusal: { ...refusal, atMs: nowMs - refusal.waitMs } };
    }),
  };
}

function found(
  pod: Stored<'Pod'>,
  container: ContainerLifecycle,
  image: HeldImage,
): ContainerLifecycle {
  const { volume } = awaitedImage(pod, container);
  if (volume === undefined) {
    return { ...container, run: { type: 'found', image }, imageId: shownImageId(image) };
  }
  const volumeImages = new Map(container.volumeImages).set(volume, image);
  return { ...container, run: { type: 'found' }, volumeImages };
}

function refused(
  pod: Stored<'Pod'>,
  container: ContainerLifecycle,
  { reason, message }: { readonly reason: string; readonly message: string },
  nowMs: number,
): ContainerLifecycle {
  const { run, refusal, attempt, name } = container;
  if (!['finding', 'pulling', 'starting'].includes(run.type)) return container;
  const waitedMs = refusal?.waitMs ?? 0;
  const image = specOf(pod, name)?.image ?? '';
  const wanted = awaitedImage(pod, container).image;
  // A built image has no registry to spare, and may be restored at any moment.
  const backsOff =
    refusal !== undefined &&
    isPullProblem(refusal.reason) &&
    namespaceOfImage(wanted) === undefined;
  const waitMs = isPullProblem(reason)
    ? backoffAfterRestart(backsOff ? waitedMs : 0)
    : waitAfterRefusal(waitedMs);
  return {
    ...container,
    // An instance that did not start does not count as a restart.
    attempt: run.type === 'starting' ? attempt - 1 : attempt,
    run: { type: 'refused' },
    refusal: { reason, message, waitMs, atMs: nowMs, image, wanted },
  };
}

/** A failed pull is first shown as an error, and then as a back-off. */
export function waiting(container: ContainerLifecycle): ContainerLifecycle {
  const { refusal } = container;
  if (refusal === undefined) return container;
  return { ...container, refusal: { ...refusal, ...imagePullBackOff(refusal) } };
}

function afterHook(
  pod: Stored<'Pod'>,
  container: ContainerLifecycle,
  event: Extract<PodEvent, { type: 'hook-ended' }>,
  nowMs: number,
): ContainerLifecycle {
  const { run, name } = container;
  if (run.type !== 'running' || run.id !== event.id || run.hook?.kind !== event.kind) {
    return container;
  }
  const done = { ...container, run: { ...run, hook: undefined } };
  const spec = specOf(pod, name);
  if (event.kind === 'preStop' || spec === undefined) return done;
  if (event.problem === undefined) return { ...done, probes: beginProbes(spec, nowMs, nowMs) };
  const graceMs = graceMsOf(pod);
  const failed = { ...done, run: { ...done.run, hasFailedPostStart: true } };
  return stopped(pod, failed, { graceMs, deadlineMs: nowMs + graceMs, isUnwell: true });
}

/** Stops a container: first its preStop hook, then the signal. */
export function stopped(
  pod: Stored<'Pod'>,
  container: ContainerLifecycle,
  order: Omit<StopOrder, 'isAsked'>,
): ContainerLifecycle {
  const { run, name } = container;
  if (run.type !== 'running') return container;
  const stop: StopOrder = { ...order, isAsked: false };
  // The preStop hook runs once per instance. If a stop is requested again with an earlier deadline, the hook has
  // already run, or there is no time for it.
  const hasHook = specOf(pod, name)?.lifecycle?.preStop !== undefined;
  const isDue = hasHook && run.stop === undefined && order.graceMs > 0;
  const hook = isDue ? ({ kind: 'preStop', isUnderWay: false } as const) : undefined;
  return { ...container, run: { ...run, stop, hook } };
}

function askedAgain(container: ContainerLifecycle, id: string): ContainerLifecycle {
  const { run } = container;
  if (run.type !== 'running' || run.id !== id || run.stop === undefined) return container;
  return { ...container, run: { ...run, stop: { ...run.stop, isAsked: false } } };
}

function afterStatus(
  pod: Stored<'Pod'>,
  container: ContainerLifecycle,
  status: ContainerStatus,
  nowMs: number,
): ContainerLifecycle {
  const { run } = container;
  // Events about an older or ended instance are ignored.
  if (status.attempt !== container.attempt) return container;
  if (run.type !== 'starting' && run.type !== 'running') return container;
  const next = runOf(status, nowMs);
  if (next.type === 'exited') {
    const ended = { ...container, refusal: undefined, probes: {} };
    if (run.type === 'running' && run.stop?.hasFailedProbe === true) {
      return { ...ended, run: { ...next, hasFailedProbe: true } };
    }
    if (run.type === 'running' && run.hasFailedPostStart === true) {
      return { ...ended, run: { ...next, hasFailedPostStart: true } };
    }
    // The new image has no failures, so it starts without a back-off.
    return run.type === 'running' && run.stop?.isReplaced === true
      ? { ...ended, run: { ...next, isPast: true }, backoffMs: 0 }
      : { ...ended, run: next };
  }
  if (next.type !== 'running' || run.type === 'running') return container;
  const spec = specOf(pod, container.name);
  const hasHook = spec?.lifecycle?.postStart !== undefined;
  return {
    ...container,
    run: hasHook ? { ...next, hook: { kind: 'postStart', isUnderWay: false } } : next,
    refusal: undefined,
    probes: hasHook || spec === undefined ? {} : beginProbes(spec, nowMs, nowMs),
  };
}

/** After this time, all machines know that the pod is terminating, and route new connections elsewhere. */
const ENDPOINT_PROPAGATION_MS = 1_000;

function stopTimes(
  { graceMs, isServed = false }: { readonly graceMs: number; readonly isServed?: boolean },
  nowMs: number,
): Pick<Ending, 'graceMs' | 'deadlineMs' | 'leftAtMs'> {
  // Most of a short grace period is left for the pod's own shutdown, not for endpoint propagation.
  const leftAtMs = isServed ? nowMs + Math.min(ENDPOINT_PROPAGATION_MS, graceMs / 4) : undefined;
  return { graceMs, deadlineMs: nowMs + graceMs, leftAtMs };
}

function sooner(
  before: Ending | undefined,
  event: Extract<PodEvent, { type: 'end' }>,
  nowMs: number,
): Ending {
  const { failure } = event;
  const isAsked = failure === undefined;
  const next: Ending = { ...stopTimes(event, nowMs), isAsked, failure };
  if (before === undefined) return next;
  const time = before.deadlineMs <= next.deadlineMs ? before : next;
  return {
    graceMs: time.graceMs,
    deadlineMs: time.deadlineMs,
    isAsked: before.isAsked || isAsked,
    failure: before.failure ?? failure,
    leftAtMs: before.leftAtMs,
  };
}

function changeContainer(
  life: PodLifecycle,
  name: string,
  change: (container: ContainerLifecycle) => ContainerLifecycle,
): PodLifecycle {
  return {
    ...life,
    containers: life.containers.map((c) => (c.name === name ? change(c) : c)),
  };
}
