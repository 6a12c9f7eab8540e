// The actor of one pod on this peer: records events with pod-events.ts and does what pod-lifecycle.ts decides.

import { controllerOf } from '../../../kinds/meta/meta.ts';
import { claimNamesOf } from '../../../objects/storage/volume-claims.ts';
import type { PodArgs } from './pod-args.ts';
import { ok, unreachable, wait } from '../../../../runtime/index.ts';
import type { Actor, Clock, Context, Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { launchContainer } from './container-launch.ts';
import { podConfigOf } from '../manifest/container-plan.ts';
import { omittedServers } from '../manifest/pod-dns.ts';
import { runHook } from './lifecycle-hook.ts';
import { initialLifecycle } from './pod-adoption.ts';
import { afterEvent, type PodEvent } from './pod-events.ts';
import { findImage, pullImage } from './pod-images.ts';
import { graceMsOf, specOf, type PodLifecycle } from './pod-state.ts';
import { decide, type PodAction } from './pod-lifecycle.ts';
import {
  messageOfFailedStop,
  messagesOfAction,
  messagesOfEvent,
  messagesOfSecrets,
  messagesOfServers,
  type PodEventMessage,
} from './event-messages.ts';
import { probeTarget, revealed, awaitingResponse } from './prober.ts';
import { missingPullSecrets } from '../../../objects/images/pull-credentials.ts';
import type { ProbeOutcome } from './probe-result.ts';
import { withTerminationMessage } from './termination-message.ts';
import { withPullProgress } from './pull-progress.ts';

export type PodMessage =
  /** The Pod object has changed; its uid is the same. */
  | { readonly type: 'pod-changed'; readonly pod: Stored<'Pod'> }
  | { readonly type: 'happened'; readonly event: PodEvent }
  /** `retry` is sent a moment after a failure. */
  | {
      readonly type: 'done';
      readonly what: string;
      readonly outcome: Result<unknown>;
      readonly retry?: PodEvent;
    }
  | { readonly type: 'wake' };

export interface PodState extends PodArgs {
  readonly uid: string;
  /** The difference between the wall clock and the monotonic clock at the start of this actor. */
  readonly offsetMs: number;
  readonly lifecycle: PodLifecycle;
}

/** After a failure of the driver, the request is repeated after this time. */
const RETRY_MS = 1_000;
/** Long enough for the kernel to send the end of a connection four times. */
const CLOSE_TIMEOUT_MS = 3_000;
const CLOSE_INTERVAL_MS = 50;

type ActorContext = Context<PodMessage>;

export const podActor: Actor<PodMessage, PodState, PodArgs> = {
  start: (args, ctx) => {
    const uid = args.pod.metadata.uid;
    const nowMs = ctx.clock.wallMs();
    const offsetMs = nowMs - ctx.clock.monotonicMs();
    const begun = initialLifecycle(args.pod, args.found, args.driver.images !== undefined, nowMs);
    const { refusal, isEnding } = args;
    const end: PodEvent = { type: 'end', graceMs: graceMsOf(args.pod), failure: refusal };
    const lifecycle =
      isEnding || refusal !== undefined ? afterEvent(args.pod, begun, end, nowMs) : begun;
    const state = { ...args, uid, offsetMs, lifecycle };
    args.parent.tell({ type: 'life-changed', uid, lifecycle });
    return proceed(state, lifecycle, ctx);
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'pod-changed':
        return proceed({ ...state, pod: message.pod }, state.lifecycle, ctx);
      case 'happened':
        return happen(state, message.event, ctx);
      case 'done':
        if (!message.outcome.ok) {
          const why = message.outcome.error.message;
          const { what, retry } = message;
          ctx.log.warn('a call to the container driver failed', { pod: state.uid, what, why });
          if (retry === undefined) return state;
          // Only stops are repeated, and a user who has deleted the pod waits for them.
          reportEvents(state, messageOfFailedStop(why));
          ctx.after(`retry ${what}`, RETRY_MS, happened(retry));
        }
        return state;
      case 'wake':
        return proceed(state, state.lifecycle, ctx);
      default:
        return unreachable(message);
    }
  },
};

/**
 * The time for all of the actor's decisions. It does not jump, since a changed wall clock must not stop probes or end
 * a back-off.
 */
const steadyMs = ({ offsetMs }: PodState, { clock }: ActorContext): number =>
  offsetMs + clock.monotonicMs();

function happen(state: PodState, event: PodEvent, ctx: ActorContext): PodState {
  const { pod, lifecycle, files } = state;
  const withMessage = withTerminationMessage(pod, event, files);
  if (withMessage !== undefined) {
    // The termination message is read first, so that the exit is reported only once.
    ctx.run(
      () => withMessage,
      (outcome) => happened(outcome.ok ? outcome.value : event),
    );
    return state;
  }
  for (const eventMessage of messagesOfEvent(pod, lifecycle, event))
    reportEvents(state, eventMessage);
  return proceed(state, afterEvent(pod, lifecycle, event, steadyMs(state, ctx)), ctx);
}

/** Carries out decisions until there is nothing more to do for now. */
function proceed(state: PodState, life: PodLifecycle, ctx: ActorContext): PodState {
  const { pod, parent, uid } = state;
  const decision = decide(pod, life, steadyMs(state, ctx));
  const next = { ...state, lifecycle: decision.lifecycle };
  for (const action of decision.actions) perform(next, action, ctx);
  ctx.cancel('wake');
  if (decision.wakeInMs !== undefined) ctx.after('wake', decision.wakeInMs, { type: 'wake' });
  if (next.lifecycle !== state.lifecycle)
    parent.tell({ type: 'life-changed', uid, lifecycle: next.lifecycle });
  return next;
}

function perform(state: PodState, action: PodAction, ctx: ActorContext): void {
  const { driver, pod } = state;
  if (action.type !== 'run-sandbox' && action.type !== 'stop-sandbox') {
    for (const eventMessage of messagesOfAction(action)) reportEvents(state, eventMessage);
  }
  switch (action.type) {
    case 'tell':
      return;
    case 'run-sandbox':
      for (const eventMessage of messagesOfServers(
        omittedServers(pod, state.node.clusterDns, state.node.dns),
      ))
        reportEvents(state, eventMessage);
      return answer(ctx, () => runSandbox(state), sandboxFailed);
    case 'find-image':
      return answer(ctx, () => findImage(state, action), refusedBy(action.name));
    case 'pull-image':
      for (const eventMessage of messagesOfSecrets(missingPullSecrets(pod, state.objects)))
        reportEvents(state, eventMessage);
      return answer(
        ctx,
        () =>
          withPullProgress(
            pullImage(state, action, ctx.clock),
            driver.images?.content,
            ctx.clock,
            (progress) =>
              ctx.self.tell(happened({ type: 'pull-progressed', name: action.name, progress })),
          ),
        refusedBy(action.name),
      );
    case 'start':
      return answer(ctx, () => launchContainer(state, action), refusedBy(action.name));
    case 'run-hook': {
      const { name, id, kind } = action;
      const failed = (problem: string): PodEvent => ({
        type: 'hook-ended',
        name,
        id,
        kind,
        problem,
      });
      return answer(ctx, (signal) => runHook(state, action, ctx.clock, signal), failed);
    }
    case 'probe':
      return runProbe(state, action, ctx);
    case 'stop':
      return ask(ctx, `stop ${action.id}`, () => driver.stopContainer(action.id, action.graceMs), {
        retry: { type: 'stop-failed', id: action.id },
      });
    case 'remove':
      return ask(ctx, 'remove', () => driver.removeContainer(action.id), {});
    case 'stop-sandbox':
      return ask(ctx, 'stop pod', () => stopSandbox(state, ctx.clock), {
        next: { type: 'sandbox-stopped' },
        retry: { type: 'sandbox-lingers' },
      });
    default:
      return unreachable(action);
  }
}

/** Runs an effect that returns the resulting event; if the effect throws, `broken` creates the event. */
function answer(
  ctx: ActorContext,
  effect: (signal: AbortSignal) => Promise<PodEvent>,
  broken: (message: string) => PodEvent,
): void {
  ctx.run(effect, (outcome) =>
    happened(outcome.ok ? outcome.value : broken(outcome.error.message)),
  );
}

/** Sends a request to the driver. `next` follows when it succeeds, and `retry` a moment after a failure. */
function ask(
  ctx: ActorContext,
  what: string,
  effect: () => Promise<Result<unknown>>,
  { next, retry }: { readonly next?: PodEvent; readonly retry?: PodEvent },
): void {
  ctx.run(effect, (outcome) => {
    if (outcome.ok && next !== undefined) return happened(next);
    return { type: 'done', what, outcome, ...(retry === undefined ? {} : { retry }) };
  });
}

const sandboxFailed = (message: string): PodEvent => ({
  type: 'sandbox-failed',
  reason: 'FailedCreatePodSandBox',
  message,
});

const refusedBy =
  (name: string) =>
  (message: string): PodEvent => ({
    type: 'container-refused',
    name,
    reason: 'CreateContainerError',
    message,
  });

/** Volumes and devices come first, because the engine needs them when it creates the containers. */
async function runSandbox({
  pod,
  driver,
  volumes,
  devices,
  node,
  objects,
  starts,
  uid,
}: PodState): Promise<PodEvent> {
  const ticket = starts.join(uid);
  const prepared = (await volumes?.prepare(pod)) ?? ok(undefined);
  if (!prepared.ok) {
    return { type: 'sandbox-failed', reason: 'FailedMount', message: prepared.error.message };
  }
  const given = (await devices?.prepare(pod)) ?? ok(undefined);
  if (!given.ok && 'resource' in given.error.details) {
    return {
      type: 'sandbox-failed',
      reason: 'FailedAllocateDevices',
      message: given.error.message,
    };
  }
  if (!given.ok) {
    const message = `Failed to prepare dynamic resources: ${given.error.message}`;
    return { type: 'sandbox-failed', reason: 'FailedPrepareDynamicResources', message };
  }
  const config = podConfigOf(pod, node, objects);
  if (!config.ok) return sandboxFailed(config.error.message);
  const endTurn = await ticket.enter();
  if (endTurn === undefined) return sandboxFailed('the pod was stopped before it started');
  const made = await driver.runPod(config.value).finally(endTurn);
  return made.ok
    ? { type: 'sandbox-ready', sandbox: made.value }
    : sandboxFailed(made.error.message);
}

/** A client's pool would wait forever on a connection whose end got lost with the pod's network. */
async function awaitClosedConnections({ driver, uid }: PodState, clock: Clock): Promise<void> {
  const endMs = clock.monotonicMs() + CLOSE_TIMEOUT_MS;
  const isClosing = async (): Promise<boolean> =>
    (await driver.isClosingConnections?.(uid).catch(() => false)) === true;
  while ((await isClosing()) && clock.monotonicMs() < endMs) await wait(clock, CLOSE_INTERVAL_MS);
}

/** The containers have ended. A replacement may be waiting for the pod's name, volumes, devices or host ports. */
async function stopSandbox(state: PodState, clock: Clock): Promise<Result<void>> {
  const { pod, driver, starts, uid } = state;
  const { containers = [], resourceClaims = [] } = pod.spec ?? {};
  const hasHostPort = containers.some(({ ports = [] }) => ports.some(({ hostPort }) => hostPort));
  const holdsNothing =
    !hasHostPort && resourceClaims.length === 0 && claimNamesOf(pod).length === 0;
  const isReplica = controllerOf(pod)?.kind === 'ReplicaSet';
  if (pod.metadata.deletionTimestamp !== undefined && isReplica && holdsNothing)
    await starts.untilLull();
  if (claimNamesOf(pod).length > 0) await awaitClosedConnections(state, clock);
  return driver.stopPod(uid);
}

function runProbe(
  state: PodState,
  action: Extract<PodAction, { type: 'probe' }>,
  ctx: ActorContext,
): void {
  const { pod, lifecycle, prober, driver } = state;
  const { name, kind, id } = action;
  const spec = specOf(pod, name);
  const probe = spec?.[`${kind}Probe`];
  if (spec === undefined || probe === undefined || lifecycle.sandbox.type !== 'ready') return;
  const probed = (outcome: ProbeOutcome): PodMessage =>
    happened({ type: 'probed', name, kind, id, outcome });
  const target = probeTarget(probe, spec, id, lifecycle.sandbox.sandbox);
  if (!target.ok) return ctx.self.tell(probed({ unknown: target.error.message }));
  const { probes } = lifecycle.containers.find((container) => container.name === name) ?? {};
  const isUnready = kind === 'readiness' && probes?.readiness?.verdict !== 'success';
  const asked = isUnready ? awaitingResponse(target.value, pod) : target.value;
  ctx.run(
    async (signal): Promise<ProbeOutcome> => {
      const endWatch = driver.watchFreezes?.(id);
      const outcome = await prober.probe(revealed(asked, spec, state), signal);
      const wasFrozen = endWatch?.() === true;
      return wasFrozen && typeof outcome === 'string'
        ? { unknown: 'the container was frozen for a backup' }
        : outcome;
    },
    (outcome) => probed(outcome.ok ? outcome.value : { unknown: outcome.error.message }),
  );
}

function reportEvents({ parent, uid }: PodState, eventMessage: PodEventMessage): void {
  parent.tell({ type: 'pod-event', uid, event: eventMessage });
}

const happened = (event: PodEvent): PodMessage => ({ type: 'happened', event });
