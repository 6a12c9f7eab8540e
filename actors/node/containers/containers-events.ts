// Writes the Events of this node's pods: warnings at once, and the others with the next statuses, or after two seconds.

import { randomUuid, type Result } from '../../../runtime/index.ts';
import { recordEvent } from '../../objects/event-recording.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import type { ActorContext, ContainersState, PendingEvent } from './containers-state.ts';
import { flushSoon } from './containers-state.ts';
import type { PodEventMessage } from './pod/event-messages.ts';

/** The most Events that wait for the store; the oldest are dropped. */
const PENDING_EVENTS_LIMIT = 256;
const EVENTS_PER_WRITE = 50;
const DELAY_MS = { Warning: 20, Normal: 2_000 } as const;

function scheduleEvents(state: ContainersState, ctx: ActorContext): void {
  const { pendingEvents: pending } = state;
  if (pending.length === 0) return;
  const isDue = pending.length >= EVENTS_PER_WRITE || state.shutdown !== undefined;
  const nowMs = ctx.clock.monotonicMs();
  const dueMs = Math.min(
    ...pending.map(({ event, queuedMs }) => queuedMs + DELAY_MS[isDue ? 'Warning' : event.type]),
  );
  ctx.after('events', Math.max(0, dueMs - nowMs), { type: 'flush-events' });
}

export function queueEvent(
  state: ContainersState,
  uid: string,
  event: PodEventMessage,
  ctx: ActorContext,
): void {
  const regarding = state.objects.view.getByUid('Pod', uid);
  if (regarding === undefined) return;
  state.pendingEvents.push({ regarding, event, queuedMs: ctx.clock.monotonicMs() });
  if (state.pendingEvents.length > PENDING_EVENTS_LIMIT) state.pendingEvents.shift();
  scheduleEvents(state, ctx);
  // The status says the same as the warning.
  if (event.type === 'Warning') flushSoon(state, ctx);
}

/** Waiting Events that are taken for one transaction. */
export interface EventBatch {
  readonly events: readonly PendingEvent[];
  readonly writes: readonly ObjectWrite[];
}

export const NO_EVENTS: EventBatch = { events: [], writes: [] };

/** Takes the oldest waiting Events, unless others are being written. */
export function takeEvents(state: ContainersState, limit: number, ctx: ActorContext): EventBatch {
  if (state.isWritingEvents) return NO_EVENTS;
  const { view } = state.objects;
  const events = state.pendingEvents.splice(0, Math.min(limit, EVENTS_PER_WRITE));
  const writes = new Map<string, ObjectWrite>();
  for (const { regarding, event, queuedMs } of events) {
    const { uid, namespace } = regarding.metadata;
    // The namespace may have gone with the pod.
    const isKept =
      view.getByUid('Pod', uid) !== undefined ||
      view.get('Namespace', '', namespace)?.status?.phase === 'Active';
    if (!isKept) continue;
    const one = recordEvent(view, {
      kind: 'Pod',
      regarding,
      ...(event.container === '' ? {} : { fieldPath: `spec.containers{${event.container}}` }),
      type: event.type,
      reason: event.reason,
      message: event.message,
      component: 'skein-containers',
      host: state.nodeName,
      nowMs: ctx.clock.wallMs() - (ctx.clock.monotonicMs() - queuedMs),
      uid: randomUuid(ctx.random),
    });
    if (one !== undefined) writes.set(one.object.metadata?.name ?? '', one);
  }
  if (writes.size === 0) return NO_EVENTS;
  state.isWritingEvents = true;
  return { events, writes: [...writes.values()] };
}

/** Writes waiting Events in a transaction of their own. After a failure they are lost, since nothing depends on them. */
export function flushEvents(state: ContainersState, ctx: ActorContext): void {
  if (state.isWritingEvents) return;
  const { writes } = takeEvents(state, EVENTS_PER_WRITE, ctx);
  if (writes.length === 0) return scheduleEvents(state, ctx);
  ctx.run(
    () => state.objects.write(writes),
    (outcome) => ({ type: 'events-written', outcome }),
  );
}

/** A transaction with statuses has ended. If it failed, its Events wait for one of their own. */
export function handleEventsCarried(
  state: ContainersState,
  events: readonly PendingEvent[],
  outcome: Result<unknown>,
  ctx: ActorContext,
): void {
  if (events.length === 0) return;
  if (!outcome.ok) state.pendingEvents.unshift(...events);
  state.isWritingEvents = false;
  scheduleEvents(state, ctx);
}

export function handleEventsWritten(
  state: ContainersState,
  outcome: Result<unknown>,
  ctx: ActorContext,
): void {
  state.isWritingEvents = false;
  if (!outcome.ok) ctx.log.debug('failed to write Events', { why: outcome.error.message });
  scheduleEvents(state, ctx);
}
