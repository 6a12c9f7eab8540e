// Directs the proxies of all zones while one pod stops.
//
//   hold --running requests have ended--> the pod stops --> check --> restart its clients, check again --> release
//     '--some are slow: release, and try again while the grace period lasts
//
// The peer of the old pod does this, and stores nothing. If it dies, each proxy ends the hold by itself.

import { randomHex, wait, type Clock, type Random } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { Broadcast } from './hold-broadcast.ts';
import { LIST_LIMIT, type Hold, type HoldRequest, type HoldResponses } from './hold-protocol.ts';
import type { ServedProxy } from './served-proxy.ts';
import {
  clientsOf,
  isSuccessorStuck,
  servicesOfPod,
  servicesOfSuccessor,
  drainTimeoutMs,
} from './stop-plan.ts';
import type { StopPlan, StopSources } from './stop-plan.ts';

/** After this time, all machines know that the pod is terminating, and route new connections elsewhere. */
const PROPAGATION_MS = 1_000;
/** How long new requests wait for running ones, and how long they then pass until the next attempt. */
const DRAIN_ATTEMPT_MS = 5_000;
const DRAIN_RETRY_MS = 1_000;
/** Each request that passes between two attempts has at least this long to finish. */
const LAST_ATTEMPT_MS = 10_000;
/** A pod that keeps getting requests may never be idle, so its drain also ends after this time. */
const LAST_POD_DRAIN_TIMEOUT_MS = 120_000;
/** How long a peer that lags behind this one delays the release. */
const LAG_TIMEOUT_MS = 5_000;
/** How long the successor may fit on no machine. */
const STUCK_TIMEOUT_MS = 5_000;
const ROUND_INTERVAL_MS = 50;

type Pod = Stored<'Pod'>;

export interface CoordinatorDependencies extends StopSources {
  readonly send: Broadcast['toAllZones'];
  readonly routes: ServedProxy['routes'];
  /** Called when a pod is stopped while this many requests are still running. */
  readonly onCut: (pod: Pod, requests: number) => void;
  readonly clock: Clock;
  readonly random: Random;
  /** Aborts when the peer stops. */
  readonly signal: AbortSignal;
}

interface RunningHold {
  readonly pod: Pod;
  readonly deadlineMs: number;
  readonly hold: Omit<Hold, 'remainingMs'>;
}

const isBusy = ({ responses }: HoldResponses): boolean =>
  responses.some(({ state }) => state === 'busy');
const isDone = ({ responses }: HoldResponses): boolean =>
  responses.every(({ state }) => state === 'done');

function about(
  { clock }: CoordinatorDependencies,
  { pod, hold, deadlineMs }: RunningHold,
): { readonly namespace: string; readonly hold: Hold } {
  const remainingMs = Math.max(0, Math.min(hold.limitMs, deadlineMs - clock.monotonicMs()));
  return { namespace: pod.metadata.namespace, hold: { ...hold, remainingMs } };
}

/** Repeats the request until its responses are final, and resolves with those; with undefined at `endMs`. */
async function repeat(
  { send, clock, signal }: CoordinatorDependencies,
  endMs: number,
  request: () => HoldRequest,
  isFinal: (responses: HoldResponses) => boolean,
): Promise<HoldResponses | undefined> {
  while (!signal.aborted) {
    const responses = await send(request());
    if (isFinal(responses)) return responses;
    if (clock.monotonicMs() >= endMs) break;
    await wait(clock, ROUND_INTERVAL_MS);
  }
  return undefined;
}

/** Resolves with the number of requests that still run at `endMs`. A proxy that cannot apply a hold gets one more request. */
async function awaitDrain(
  deps: CoordinatorDependencies,
  endMs: number,
  request: () => HoldRequest,
): Promise<number> {
  let rounds = 0;
  let running = 0;
  await repeat(deps, endMs, request, (responses) => {
    // A peer of 0.5.0 does not count them.
    running = responses.responses.reduce(
      (sum, one) => sum + (one.running ?? Number(one.state === 'busy')),
      0,
    );
    return isDone(responses) || (!isBusy(responses) && ++rounds > 1);
  });
  return running;
}

async function holdUntilDrained(
  deps: CoordinatorDependencies,
  pod: Pod,
  planned: Extract<StopPlan, { type: 'hold' }>['hold'],
  endMs: number,
): Promise<RunningHold> {
  const { clock, random, signal } = deps;
  const attemptMs = Math.min(DRAIN_ATTEMPT_MS, planned.limitMs / 4);
  const lastReleaseMs = endMs - Math.min(LAST_ATTEMPT_MS, planned.limitMs / 3) - DRAIN_RETRY_MS;
  for (;;) {
    const startMs = clock.monotonicMs();
    const hold = { ...planned, id: randomHex(random, 8) };
    const running = { pod, hold, deadlineMs: startMs + hold.limitMs };
    const isLastAttempt = startMs >= lastReleaseMs;
    const attemptEndMs = isLastAttempt ? endMs : Math.min(startMs + attemptMs, lastReleaseMs);
    const request = (): HoldRequest => ({ step: 'hold', ...about(deps, running) });
    const requests = await awaitDrain(deps, attemptEndMs, request);
    if (requests > 0 && isLastAttempt) deps.onCut(pod, requests);
    if (requests === 0 || isLastAttempt || signal.aborted) return running;
    await deps.send({ step: 'release', isBack: false, ...about(deps, running) });
    await wait(clock, DRAIN_RETRY_MS);
  }
}

/** Resolves with whether the awaited Services answer; with undefined at the deadline. */
async function awaitServices(
  deps: CoordinatorDependencies,
  running: RunningHold,
): Promise<boolean | undefined> {
  const { view, clock } = deps;
  const { pod, hold, deadlineMs } = running;
  const names = hold.awaited.map(({ service }) => service);
  let hopefulMs = clock.monotonicMs();
  let unreadyMs = hopefulMs;
  let isHopeless = false;
  const isFinal = (responses: HoldResponses): boolean => {
    const nowMs = clock.monotonicMs();
    const expected = servicesOfSuccessor(view, pod, names);
    if (!isSuccessorStuck(deps, expected)) hopefulMs = nowMs;
    isHopeless = expected.length === 0 || nowMs - hopefulMs >= STUCK_TIMEOUT_MS;
    if (isBusy(responses) || responses.responses[0]?.state !== 'done') unreadyMs = nowMs;
    return isHopeless || isDone(responses) || nowMs - unreadyMs >= LAG_TIMEOUT_MS;
  };
  const request = (): HoldRequest => ({ step: 'check', ...about(deps, running) });
  return (await repeat(deps, deadlineMs, request, isFinal)) && !isHopeless;
}

/** Resolves with the hold that also awaits the successors of these Services' pods. */
async function restartClients(
  deps: CoordinatorDependencies,
  running: RunningHold,
  clients: readonly string[],
): Promise<RunningHold> {
  const { clock } = deps;
  const { hold } = running;
  const restarted = new Map<
    string,
    { readonly service: string; readonly ports?: readonly number[] | undefined }
  >();
  const request = (): HoldRequest => ({ step: 'restart', clients, ...about(deps, running) });
  await repeat(deps, clock.monotonicMs() + LAG_TIMEOUT_MS, request, (responses) => {
    for (const one of responses.responses.flatMap((response) => response.restarted ?? []))
      restarted.set(one.uid, one);
    return isDone(responses);
  });
  // Until then, other zones would take the old pods for the new ones.
  if (restarted.size > 0) await wait(clock, PROPAGATION_MS);
  const awaited = new Map(
    [...restarted.values()].flatMap(({ service, ports }) =>
      ports === undefined ? [] : [[service, { service, ports }] as const],
    ),
  );
  return {
    ...running,
    hold: {
      ...hold,
      awaited: [...hold.awaited, ...awaited.values()].slice(0, LIST_LIMIT),
      stopped: [...hold.stopped, ...restarted.keys()].slice(0, LIST_LIMIT),
    },
  };
}

async function releaseWhenBack(deps: CoordinatorDependencies, first: RunningHold): Promise<void> {
  const { namespace } = first.pod.metadata;
  let running = first;
  let replaced = first.hold.awaited.map(({ service }) => service);
  for (;;) {
    const isBack = await awaitServices(deps, running);
    // At the deadline, each proxy answers its waiting requests with a page.
    if (isBack === undefined) return;
    const clients = isBack ? clientsOf(deps.view, namespace, replaced) : [];
    if (clients.length === 0) {
      await deps.send({ step: 'release', isBack, ...about(deps, running) });
      return;
    }
    running = await restartClients(deps, running, clients);
    replaced = [...replaced, ...clients];
  }
}

/** Resolves when the pod may stop. A hold goes on after that, until the pod's successor answers. */
export async function coordinateStop(
  deps: CoordinatorDependencies,
  pod: Pod,
  plan: StopPlan,
): Promise<{ readonly released: Promise<void> }> {
  const { view, clock } = deps;
  const { namespace, name, deletionGracePeriodSeconds = 0 } = pod.metadata;
  const graceMs = deletionGracePeriodSeconds * 1_000;
  const isLast = plan.type === 'hold' || plan.isLast;
  const timeoutMs = isLast
    ? Math.min(graceMs, LAST_POD_DRAIN_TIMEOUT_MS)
    : drainTimeoutMs(view, pod, deps.routes());
  const endMs = clock.monotonicMs() + timeoutMs;
  if (plan.type === 'hold') {
    const running = await holdUntilDrained(deps, pod, plan.hold, endMs);
    return { released: releaseWhenBack(deps, running) };
  }
  const services = servicesOfPod(view, pod).map(({ metadata }) => metadata.name);
  await wait(clock, Math.min(PROPAGATION_MS, graceMs / 4));
  const request = (): HoldRequest => ({ step: 'drain', namespace, services, pod: name });
  const requests = await awaitDrain(deps, endMs, request);
  if (requests > 0) deps.onCut(pod, requests);
  return { released: Promise.resolve() };
}
