// Writes the Events of this node's pods: warnings at once, and the others together every two seconds.

import { randomUuid, type Result } from '../../../runtime/index.ts';
import { recordEvent } from '../../objects/event-recording.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import type { ActorContext, ContainersState } from './containers-state.ts';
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

/** Writes waiting Events, a few at a time. After a failure they are lost, since nothing depends on them. */
export function flushEvents(state: ContainersState, ctx: ActorContext): void {
  if (state.isWritingEvents) return;
  const { view, write } = state.objects;
  const writes = new Map<string, ObjectWrite>();
  for (const { regarding, event, queuedMs } of state.pendingEvents.splice(0, EVENTS_PER_WRITE)) {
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
  if (writes.size === 0) return scheduleEvents(state, ctx);
  state.isWritingEvents = true;
  ctx.run(
    () => write([...writes.values()]),
    (outcome) => ({ type: 'events-written', outcome }),
  );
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
