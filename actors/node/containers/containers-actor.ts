// The core of the kubelet's job: runs the pods bound to this peer, one actor each, reports their status, and cleans up
// after deleted ones.
//
//   pod bound to this node --> pod actor --> status written
//   pod deleted: drain, grace period --> containers ended --> last status written --> directory removed --> object removed
//   object removed, or bound to another node --> containers ended --> directory removed

import { unreachable, type Actor, type Result } from '../../../runtime/index.ts';
import { CLUSTER_DOMAIN } from '../../objects/routing/cluster-addresses.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectChange } from '../../objects/objects.ts';
import { runtimeHandlerOf } from '../../objects/containers/runtime-handler.ts';
import type { ContainerDriver } from './driver/container-driver.ts';
import { isMirror } from '../../kinds/pod/mirror-pod.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import {
  caughtUp,
  handlePodDeleted,
  handlePodDrained,
  handlePodGone,
  leave,
  handlePodLeft,
  orphanEnded,
  straysReleased,
} from './containers-departure.ts';
import { AWAITED_KINDS, awaitedChanged } from './containers-awaiting.ts';
import {
  flush,
  INSPECT_INTERVAL_MS,
  handleInspected,
  restoreReadiness,
  handleWritten,
} from './containers-reporting.ts';
import { beginShutdown, checkShutdown } from './containers-shutdown.ts';
import { evict } from './containers-eviction.ts';
import { flushSoon, hasEnded, isHere, RETRY_LIMIT_MS, scheduleFlush } from './containers-state.ts';
import type {
  ContainersArgs,
  ContainersMessage,
  ContainersState,
  ActorContext,
} from './containers-state.ts';
import {
  retryDeferredResizes,
  handleResized,
  resizePod,
  resizePromised,
} from './containers-resizing.ts';
import { releaseAllocation, handleAllocationReleased } from './containers-allocation.ts';
import {
  mirrorChanged,
  mirrored,
  noStatics,
  readStatics,
  staticsRead,
} from './containers-statics.ts';
import { findPods, podUidOf, withChange, type DriverChange } from './found-pods.ts';
import {
  admissionFailure,
  hasRunningPredecessor,
  isPassedOver,
  predatesAdoption,
} from './containers-adoption.ts';
import { podActor } from './pod/pod-actor.ts';
import { initialLifecycle, type FoundPod } from './pod/pod-adoption.ts';
import { isServing, type PodLifecycle } from './pod/pod-state.ts';
import { createStartQueue } from './pod/start-queue.ts';
import {
  withActualResources,
  desiredResources,
  resourcesFromStatus,
} from './resizing/given-resources.ts';
import { BATCH_LIMIT } from './status-batch.ts';
import { flushEvents, handleEventsWritten, queueEvent } from './containers-events.ts';
import { createPodDeletions } from './pod-deletions.ts';

const POD_PREFIX = 'pod-';
const BARRIER_TIMEOUT_MS = 5_000;

/**
 * A pod that is about to end may still use the resources. The delay also limits how fast the replacements of a
 * rejected pod can follow each other.
 */
const CAPACITY_WAIT_MS = 2_000;

/** A server needs a moment before it listens. */
const INSPECT_SOON_MS = 2_000;

export const containersActor: Actor<ContainersMessage, ContainersState, ContainersArgs> = {
  start: (args, ctx) => {
    const { view } = args.objects;
    const { self } = ctx;
    const stopWatching = [
      view.watch(['Pod'], (change) => self.tell({ type: 'pod-changed', change })),
      view.watch(['Node'], ({ key }) => {
        if (key.name === args.nodeName) self.tell({ type: 'node-changed' });
      }),
      view.watch(AWAITED_KINDS, (change) => {
        if (change.object !== undefined) self.tell({ type: 'awaited-changed', change });
      }),
      args.driver.watch((status) => self.tell({ type: 'container-changed', status })),
      args.driver.watchSandboxes((sandbox) => self.tell({ type: 'sandbox-lost', sandbox })),
    ];
    self.tell({ type: 'open' });
    return {
      ...args,
      starts: createStartQueue(ctx.clock, args.cpus),
      deletePod: createPodDeletions(args, ctx.clock),
      isOpen: false,
      found: new Map(),
      missed: undefined,
      pods: new Map(),
      dirty: new Set(),
      unflushedSinceMs: undefined,
      isUrgent: false,
      nextWriteMs: -Infinity,
      isWriting: false,
      isFreeing: false,
      batchLimit: BATCH_LIMIT,
      failures: 0,
      pendingEvents: [],
      isWritingEvents: false,
      wildcards: new Map(),
      statics: noStatics(args.staticPods === undefined),
      stopWatching,
    };
  },
  receive: (state, message, ctx) => {
    handle(state, message, ctx);
    return state;
  },
  signal: (state, signal, ctx) => {
    if (signal.error !== undefined) {
      // The pod's actor failed because of a bug. The pod is taken over again, as after a restart of the peer.
      const uid = signal.name.slice(POD_PREFIX.length);
      ctx.log.error('a pod actor failed', { pod: uid, why: signal.error.message });
      state.pods.delete(uid);
      ctx.after('open', RETRY_LIMIT_MS, { type: 'open' });
    }
    return state;
  },
  stopped: ({ stopWatching }) => {
    for (const stop of stopWatching) stop();
  },
};

function handle(state: ContainersState, message: ContainersMessage, ctx: ActorContext): void {
  switch (message.type) {
    case 'open':
      state.missed ??= [];
      return ctx.run(
        () => findPods(state.driver, state.isOpen),
        (outcome) => ({ type: 'opened', outcome }),
      );
    case 'opened':
      return handleOpened(state, message.outcome, ctx);
    case 'pod-changed':
      return podChanged(state, message.change, ctx);
    case 'node-changed':
      return restoreReadiness(state, state.objects.view.podsOnNode(state.nodeName), ctx);
    case 'awaited-changed':
      return awaitedChanged(state, message.change);
    case 'room-awaited': {
      const pod = state.objects.view.getByUid('Pod', message.uid);
      if (pod === undefined || state.pods.has(message.uid)) return;
      return isHere(state, pod, message.uid) ? adopt(state, pod, ctx, true) : undefined;
    }
    case 'container-changed':
      if (message.status.state === 'running')
        ctx.after('inspect', INSPECT_SOON_MS, { type: 'inspect' });
      return driverChanged(state, message);
    case 'sandbox-lost':
      return driverChanged(state, message);
    case 'life-changed':
      return lifecycleChanged(state, message.uid, message.lifecycle, ctx);
    case 'evict':
      return evict(state, message.victim, ctx);
    case 'shutdown':
      return beginShutdown(state, message.settle, ctx);
    case 'check-shutdown':
      return checkShutdown(state, ctx);
    case 'shutdown-ended':
      return state.shutdown?.settle();
    case 'pod-event':
      return queueEvent(state, message.uid, message.event, ctx);
    case 'flush':
      state.unflushedSinceMs = undefined;
      return flush(state, ctx);
    case 'flush-events':
      return flushEvents(state, ctx);
    case 'first-status-due':
      state.dirty.add(message.uid);
      return scheduleFlush(state, ctx);
    case 'written':
      return handleWritten(state, message, ctx);
    case 'events-written':
      return handleEventsWritten(state, message.outcome, ctx);
    case 'drained':
      return handlePodDrained(state, message.uid, message.outcome);
    case 'leave':
      return leave(state, message.uid, ctx);
    case 'left':
      return handlePodLeft(state, message.uid, message.outcome, ctx);
    case 'free-room':
      return releaseAllocation(state, ctx);
    case 'room-freed':
      return handleAllocationReleased(state, message.outcome, ctx);
    case 'seek-orphans':
      return ctx.run(
        () => state.store.barrier(BARRIER_TIMEOUT_MS),
        (outcome) => ({ type: 'caught-up', outcome }),
      );
    case 'caught-up':
      return caughtUp(state, message.outcome, ctx);
    case 'orphan-ended':
      return orphanEnded(state, message.uid, message.outcome, ctx);
    case 'strays-released':
      return straysReleased(message.outcome, ctx);
    case 'read-statics':
      return readStatics(state, ctx);
    case 'statics-read':
      return staticsRead(state, message.outcome, ctx, { adopt, gone: handlePodGone });
    case 'mirrored':
      return mirrored(state, message.outcome, ctx);
    case 'resize': {
      const pod = state.objects.view.getByUid('Pod', message.uid);
      if (pod === undefined || !isHere(state, pod, message.uid)) return;
      return resizePod(state, pod, driverOf(state, pod), ctx);
    }
    case 'resize-promised':
      return resizePromised(state, message.uid, message.outcome, ctx);
    case 'resized':
      return handleResized(state, message.uid, message.names, message.outcome, ctx);
    case 'inspect':
      return ctx.run(
        () => state.driver.wildcardListeners(),
        (outcome) => ({ type: 'inspected', outcome }),
      );
    case 'inspected':
      return handleInspected(state, message.outcome, ctx);
    default:
      return unreachable(message);
  }
}

/** The driver reports a change only once, so it is kept for a pod that has no actor yet. */
function driverChanged(state: ContainersState, change: DriverChange): void {
  const uid = podUidOf(change);
  const entry = state.pods.get(uid);
  if (entry !== undefined) return entry.ref.tell({ type: 'happened', event: change });
  state.missed?.push(change);
  const found = state.found.get(uid);
  if (found !== undefined) state.found.set(uid, withChange(found, change));
}

function handleOpened(
  state: ContainersState,
  outcome: Result<ReadonlyMap<string, FoundPod>>,
  ctx: ActorContext,
): void {
  const { missed = [] } = state;
  state.missed = undefined;
  if (!outcome.ok) {
    ctx.log.error('the container driver does not open', { why: outcome.error.message });
    return ctx.after('open', RETRY_LIMIT_MS, { type: 'open' });
  }
  state.isOpen = true;
  state.found = new Map([...outcome.value].filter(([uid]) => !state.pods.has(uid)));
  for (const change of missed) driverChanged(state, change);
  for (const pod of state.objects.view.podsOnNode(state.nodeName)) {
    const uid = pod.metadata.uid;
    if (!state.pods.has(uid) && !isMirror(pod) && isHere(state, pod, uid)) adopt(state, pod, ctx);
  }
  readStatics(state, ctx);
  releaseAllocation(state, ctx);
  if (state.found.size > 0 || state.volumes !== undefined) ctx.self.tell({ type: 'seek-orphans' });
  ctx.after('inspect', INSPECT_INTERVAL_MS, { type: 'inspect' });
}

const driverOf = ({ driver, objects }: ContainersState, pod: Stored<'Pod'>): ContainerDriver =>
  driver.forHandler?.(runtimeHandlerOf(pod, objects.view)) ?? driver;

/** Starts the actor of a pod bound to this node. The actor adopts containers left by an earlier run of this peer. */
function adopt(
  state: ContainersState,
  pod: Stored<'Pod'>,
  ctx: ActorContext,
  hasWaited: boolean = false,
): void {
  const uid = pod.metadata.uid;
  const found = state.found.get(uid);
  if (found === undefined && isPassedOver(state, pod)) return;
  const isEnding = pod.metadata.deletionTimestamp !== undefined;
  const isNew = found === undefined && !isEnding;
  const refusal = isNew ? admissionFailure(state, pod) : undefined;
  if ((refusal !== undefined && !hasWaited) || (isNew && hasRunningPredecessor(state, pod)))
    return ctx.after(`room ${uid}`, CAPACITY_WAIT_MS, { type: 'room-awaited', uid });
  if (refusal !== undefined)
    queueEvent(state, uid, { type: 'Warning', container: '', ...refusal }, ctx);
  state.found.delete(uid);
  const given = found === undefined ? desiredResources(pod) : resourcesFromStatus(pod);
  const ref = ctx.spawn(`${POD_PREFIX}${uid}`, podActor, {
    pod: withActualResources(pod, given),
    found: found ?? { sandbox: undefined, containers: [] },
    driver: driverOf(state, pod),
    prober: state.prober,
    volumes: state.volumes,
    devices: state.devices,
    files: state.files,
    node: {
      name: state.nodeName,
      hostIP: state.hostIP(),
      api: state.api,
      memoryBytes: state.memoryBytes,
      clusterDomain: CLUSTER_DOMAIN,
      clusterDns: state.clusterDns,
      dns: state.dns?.() ?? { servers: [], searches: [], options: [] },
    },
    objects: state.objects.view,
    starts: state.starts,
    parent: ctx.self,
    isEnding,
    refusal,
  });
  const begun = { sandbox: undefined, containers: [] };
  const lifecycle = initialLifecycle(pod, begun, false, ctx.clock.wallMs());
  const { namespace, name } = pod.metadata;
  state.pods.set(uid, {
    ref,
    namespace,
    name,
    lifecycle,
    isGone: false,
    isLeaving: false,
    given,
    adopted: pod,
  });
  resizePod(state, pod, driverOf(state, pod), ctx);
}

function podChanged(state: ContainersState, change: ObjectChange, ctx: ActorContext): void {
  if (!state.isOpen) return;
  const { object, previous } = change as ObjectChange<'Pod'>;
  if (isMirror(object ?? previous ?? {})) return mirrorChanged(state, object, ctx);
  const uidBefore = previous?.metadata.uid;
  const uid = object?.metadata.uid;
  if (object !== undefined && uid === (uidBefore ?? uid) && predatesAdoption(state, object)) return;
  if (previous !== undefined && uidBefore !== undefined && !isHere(state, object, uidBefore)) {
    handlePodGone(state, previous, uidBefore, ctx);
  }
  const isOver = object === undefined || isPodTerminal(object);
  if (isOver && previous?.spec?.nodeName === state.nodeName) retryDeferredResizes(state, ctx);
  if (object === undefined || uid === undefined || !isHere(state, object, uid)) return;
  const entry = state.pods.get(uid);
  if (entry === undefined) return adopt(state, object, ctx);
  restoreReadiness(state, [object], ctx);
  entry.ref.tell({ type: 'pod-changed', pod: withActualResources(object, entry.given) });
  resizePod(state, object, driverOf(state, object), ctx);
  if (object.metadata.deletionTimestamp !== undefined) handlePodDeleted(state, entry, object, ctx);
}

/** Most pods have their sandbox by then, which makes a status without an address needless. */
const FIRST_STATUS_DELAY_MS = 2_000;

function lifecycleChanged(
  state: ContainersState,
  uid: string,
  life: PodLifecycle,
  ctx: ActorContext,
): void {
  const entry = state.pods.get(uid);
  if (entry === undefined) return;
  const hasLostReadiness = isServing(entry.lifecycle) && !isServing(life);
  entry.lifecycle = life;
  if (life.ending !== undefined) state.starts.leave(uid);
  state.reportServing(uid, !entry.isGone && isServing(life));
  if (entry.isGone) {
    if (hasEnded(entry)) leave(state, uid, ctx);
    return;
  }
  const pod = state.objects.view.getByUid('Pod', uid);
  const isNew = pod?.status?.containerStatuses === undefined && life.ending === undefined;
  if (isNew && ['none', 'creating'].includes(life.sandbox.type))
    return ctx.after(`first status ${uid}`, FIRST_STATUS_DELAY_MS, {
      type: 'first-status-due',
      uid,
    });
  ctx.cancel(`first status ${uid}`);
  state.dirty.add(uid);
  // A pod that is being deleted gets no new requests anyway.
  if (hasLostReadiness && pod?.metadata.deletionTimestamp === undefined) flushSoon(state, ctx);
  else scheduleFlush(state, ctx);
}
