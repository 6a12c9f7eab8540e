// What the containers actor reports to the store: pod statuses in batches, and pods that listen on all addresses.

import type { Result } from '../../../runtime/index.ts';
import type { PodStatus } from 'kubernetes-types/core/v1.d.ts';
import {
  allocationKey,
  readAllocation,
  releaseTransaction,
} from '../../objects/scheduling/allocation.ts';
import { nextWriteMs } from '../../objects/write-pace.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { findCondition } from '../../kinds/meta/conditions.ts';
import { NODE_NOT_READY } from '../../kinds/pod/pod-status.ts';
import type { WildcardListener } from './driver/container-driver.ts';
import { leaveIfEnded } from './containers-departure.ts';
import { flushSoon, isHere, retryMs, scheduleFlush } from './containers-state.ts';
import type { ActorContext, ContainersState, StatusesWritten } from './containers-state.ts';
import { handleEventsCarried, NO_EVENTS, queueEvent, takeEvents } from './containers-events.ts';
import { derivePodStatus } from './pod-status/pod-status-derivation.ts';
import { withActualResources } from './resizing/given-resources.ts';
import { withResize } from './resizing/resize-decision.ts';
import { BATCH_LIMIT, nextBatch } from './status-batch.ts';

export const INSPECT_INTERVAL_MS = 30_000;

/** Writes changed statuses, one transaction at a time. */
export function flush(state: ContainersState, ctx: ActorContext): void {
  if (state.isWriting || state.dirty.size === 0) return;
  const { view, write } = state.objects;
  const record = state.store.view.get(allocationKey(state.nodeName));
  const holders = readAllocation(record);
  const batch = nextBatch(view, state.dirty, state.batchLimit, {
    status: (pod) => statusOf(state, pod, ctx),
    isHolding: (uid) => Object.hasOwn(holders, uid),
  });
  for (const uid of batch.settled) {
    state.dirty.delete(uid);
    leaveIfEnded(state, uid, ctx);
  }
  // Changes that happen during the write are marked again.
  for (const uid of batch.uids) state.dirty.delete(uid);
  // What did not fit into this batch follows without a pause.
  state.isUrgent = state.dirty.size > 0;
  if (batch.uids.length === 0) return;
  state.isWriting = true;
  state.nextWriteMs = nextWriteMs(state.nextWriteMs, ctx.clock.monotonicMs());
  // Events are stored no later than the status that they explain. A retry goes without them, as one may be the obstacle.
  const capacity = BATCH_LIMIT - batch.writes.length;
  const carried = state.failures === 0 ? takeEvents(state, capacity, ctx) : NO_EVENTS;
  ctx.run(
    () => {
      if (batch.over === undefined) return write([...batch.writes, ...carried.writes]);
      const { writes, also } = releaseTransaction({ ...batch.over, record });
      return write([...writes, ...carried.writes], also);
    },
    (outcome) => ({
      type: 'written',
      uids: batch.uids,
      events: carried.events,
      outcome,
    }),
  );
}

function isConsideredLost({ objects, nodeName }: ContainersState): boolean {
  const node = objects.view.get('Node', '', nodeName);
  return findCondition(node?.status?.conditions, 'Ready')?.status === 'Unknown';
}

/**
 * A node that the zone considers lost may still be able to write. The node must not undo the not-ready condition that
 * the zone set on its pods, or both would overwrite each other forever.
 */
function withZoneMark(state: ContainersState, pod: Stored<'Pod'>, status: PodStatus): PodStatus {
  const mark = findCondition(pod.status?.conditions, 'Ready');
  if (mark?.reason !== NODE_NOT_READY || !isConsideredLost(state)) return status;
  const conditions = (status.conditions ?? []).map((one) => (one.type === 'Ready' ? mark : one));
  return { ...status, conditions };
}

/**
 * The zone marks the pods of a lost node as not ready. Once the node is back, it reports their real readiness again. It
 * also reports pods that have the machine's previous address.
 */
export function restoreReadiness(
  state: ContainersState,
  pods: readonly Stored<'Pod'>[],
  ctx: ActorContext,
): void {
  if (isConsideredLost(state)) return;
  for (const { metadata, status } of pods) {
    const hasMoved = status?.hostIP !== undefined && status.hostIP !== state.hostIP();
    if (!hasMoved && findCondition(status?.conditions, 'Ready')?.reason !== NODE_NOT_READY)
      continue;
    state.dirty.add(metadata.uid);
    flushSoon(state, ctx);
  }
}

/** Undefined for a pod whose status this peer does not manage, or not any more. */
function statusOf(
  state: ContainersState,
  pod: Stored<'Pod'>,
  ctx: ActorContext,
): PodStatus | undefined {
  const uid = pod.metadata.uid;
  const entry = state.pods.get(uid);
  if (entry === undefined || entry.isGone || !isHere(state, pod, uid)) return undefined;
  const nowMs = ctx.clock.wallMs();
  const status = derivePodStatus(withActualResources(pod, entry.given), entry.lifecycle, {
    hostIP: state.hostIP(),
    driver: state.driver.name,
    wildcardPorts: state.wildcards.get(uid) ?? [],
    nowMs,
  });
  return withResize(withZoneMark(state, pod, status), entry.resize, pod.metadata.generation, nowMs);
}

export function handleWritten(
  state: ContainersState,
  { uids, events, outcome }: StatusesWritten,
  ctx: ActorContext,
): void {
  handleEventsCarried(state, events, outcome, ctx);
  state.isWriting = false;
  if (outcome.ok) {
    state.failures = 0;
    state.batchLimit = BATCH_LIMIT;
    for (const uid of uids) if (!state.dirty.has(uid)) leaveIfEnded(state, uid, ctx);
    if (state.dirty.size > 0) scheduleFlush(state, ctx);
    return;
  }
  const { code, message } = outcome.error;
  for (const uid of uids) state.dirty.add(uid);
  // One outdated pod makes its whole batch fail. Smaller batches find it, while the other pods are written.
  if (code !== 'unavailable' && code !== 'timeout') {
    state.batchLimit = Math.max(1, Math.floor(state.batchLimit / 2));
  } else if (state.failures === 0) {
    ctx.log.warn('failed to write pod statuses; pods keep running', { why: message });
  }
  state.unflushedSinceMs = undefined;
  ctx.after('flush', retryMs(state), { type: 'flush' });
}

export function handleInspected(
  state: ContainersState,
  outcome: Result<readonly WildcardListener[]>,
  ctx: ActorContext,
): void {
  ctx.after('inspect', INSPECT_INTERVAL_MS, { type: 'inspect' });
  if (!outcome.ok) return;
  const found = new Map<string, number[]>();
  for (const { podUid, port } of outcome.value) {
    const ports = found.get(podUid) ?? [];
    if (!ports.includes(port))
      found.set(
        podUid,
        [...ports, port].sort((a, b) => a - b),
      );
  }
  const before = state.wildcards;
  state.wildcards = found;
  for (const uid of new Set([...before.keys(), ...found.keys()])) {
    const was = before.get(uid)?.join() ?? '';
    const is = found.get(uid)?.join() ?? '';
    if (was === is) continue;
    state.dirty.add(uid);
    flushSoon(state, ctx);
    if (is === '') continue;
    const message = `Port ${is} is open on all addresses of the machine: bind the address in SKEIN_POD_IP`;
    queueEvent(
      state,
      uid,
      { type: 'Warning', reason: 'ListensOnAllAddresses', message, container: '' },
      ctx,
    );
  }
}
