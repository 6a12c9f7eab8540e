// The notifier duty: sends pending notifications to receivers, and records each delivery in the store.
//
//   alerts, silences, receivers --> pending notifications --sent--> recorded, so the next holder does not resend them
//                                     ^--exponential backoff-- receiver unreachable, as its status says --'

import { watchPrefix, type Store } from '../../../consensus/index.ts';
import {
  createTurns,
  requestedWaitMs,
  type Actor,
  type Context,
  type Result,
} from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { Objects } from '../../objects/objects.ts';
import { WORK_SUPERVISION, workName, type DutyDefinition } from '../duties/duty.ts';
import { hasReceivers } from './alert-controller.ts';
import { alertsPrefix, firingIn, deliveriesPrefix, isOrphan } from './alert.ts';
import { recentlyResolved, repeatedNotification } from './alertmanager-repeats.ts';
import type { ResolvedAlert } from './alertmanager-repeats.ts';
import { deliver, listenersOf, receiversOf, remove, NOTIFIER_DUTY } from './delivery.ts';
import type { Notifier, NotifierWork } from './delivery.ts';
import {
  aloneAfter,
  deliveryRecords,
  pendingNotifications,
  snapshotFor,
  staleDeliveries,
  topicsOf,
} from './pending-notifications.ts';
import type { PendingNotification, AlertSnapshot, Listener } from './pending-notifications.ts';
import {
  silencedBy,
  silenceRecords,
  silencesIn,
  withdrawnNodes,
  isForAllReceivers,
} from './silences.ts';
import { backoffAfter, type ReceiverBackoff } from './receivers/retry-backoff.ts';
import { orNamespaceReceivers, receiverRecords } from './receivers/namespace-receivers.ts';

const HEARTBEAT_INTERVAL_MS = 60_000;
/** The interval of periodic checks, needed because silences expire and the wall clock may be changed. */
const CHECK_INTERVAL_MS = 600_000;
const LEAST_MS = 1_000;
type NotifierMessage =
  | { readonly type: 'reconcile' }
  | { readonly type: 'beat' }
  /** The receiver has changed, so a delivery that failed before may succeed now. */
  | { readonly type: 'changed'; readonly receiver: string }
  | { readonly type: 'tidied'; readonly isDone: boolean }
  | {
      readonly type: 'told';
      readonly receiver: string;
      /** The notification's group; empty for a heartbeat or a repeat. */
      readonly group: string;
      /** The alerts that the notification resolved. */
      readonly over: PendingNotification['over'];
      readonly outcome: Result<void>;
    };

interface NotifierState extends Notifier {
  aloneMs: ReadonlyMap<string, number>;
  /** Receivers with a delivery in flight. */
  readonly busy: Set<string>;
  /**
   * The backoffs, by receiver and group: a notification that a receiver refuses must not block its other notifications.
   */
  readonly rests: Map<string, ReceiverBackoff>;
  /** Until when each receiver has asked to be left alone (Retry-After), by the monotonic clock. */
  readonly holds: Map<string, number>;
  /** The resolved alerts that are still repeated, for each Alertmanager. */
  readonly resolved: Map<string, readonly ResolvedAlert[]>;
  readonly stop: () => void;
}

type NotifierContext = Context<NotifierMessage>;

const backoffKey = (receiver: string, group: string): string => `${receiver} ${group}`;

const isBackingOff = ({ rests }: NotifierState, receiver: string): boolean =>
  [...rests.keys()].some((key) => key.startsWith(backoffKey(receiver, '')));

function snapshotOf(state: NotifierState, nowMs: number): AlertSnapshot {
  const { store, objects, aloneMs } = state;
  const silences = [...silencesIn(store.view, objects.view).values()];
  const ofZone = silences.filter(isForAllReceivers);
  const withdrawn = withdrawnNodes(objects.view.list('Node'));
  return {
    firing: firingIn(store.view),
    deliveries: deliveryRecords.list(store.view),
    isSilenced: (alert, isInNamespace = false) =>
      silencedBy(alert, isInNamespace ? silences : ofZone, withdrawn, nowMs) !== undefined,
    aloneMs,
  };
}

function sendPending(state: NotifierState, ctx: NotifierContext): void {
  const nowMs = ctx.clock.wallMs();
  const monotonicMs = ctx.clock.monotonicMs();
  const { busy, rests } = state;
  const before = snapshotOf(state, nowMs);
  state.aloneMs = aloneAfter(topicsOf(before), state.aloneMs, nowMs);
  const { notifications, nextMs } = pendingNotifications(
    { ...before, aloneMs: state.aloneMs },
    listenersOf(state),
    nowMs,
  );
  const restMs = ({ receiver, group }: PendingNotification): number =>
    Math.max(
      rests.get(backoffKey(receiver, group))?.untilMs ?? monotonicMs,
      state.holds.get(receiver) ?? monotonicMs,
    ) - monotonicMs;
  const wanted = new Set(notifications.map(({ receiver, group }) => backoffKey(receiver, group)));
  for (const key of rests.keys()) if (!key.endsWith(' ') && !wanted.has(key)) rests.delete(key);
  for (const one of notifications) {
    if (busy.has(one.receiver) || restMs(one) > 0) continue;
    busy.add(one.receiver);
    ctx.run(
      (signal) => deliver(state, one.receiver, one, ctx.clock, signal),
      (outcome) => ({
        type: 'told',
        receiver: one.receiver,
        group: one.group,
        over: one.over,
        outcome,
      }),
    );
  }
  const waits = notifications.map(restMs).filter((ms) => ms > 0);
  const leftMs = Math.min(CHECK_INTERVAL_MS, nextMs - nowMs, ...waits);
  ctx.after('reconcile', Math.max(LEAST_MS, leftMs), { type: 'reconcile' });
  tidy(state, before, nowMs, ctx);
}

/** Deletes the records that have ended and no longer concern any receiver. */
function tidy(
  state: NotifierState,
  snapshot: AlertSnapshot,
  nowMs: number,
  ctx: NotifierContext,
): void {
  const { objects, store } = state;
  const receivers = new Set(listenersOf(state).map(({ name }) => name));
  const keys = [
    // A delivery in flight may still record itself. With many receivers, one always is.
    ...staleDeliveries(snapshot, new Set([...receivers, ...state.busy])).map(
      (id) => `${deliveriesPrefix}${id}`,
    ),
    ...[...silenceRecords.list(store.view)]
      .filter(([, silence]) => silence.untilMs <= nowMs || isOrphan(silence, objects.view))
      .map(([name]) => silenceRecords.at(name).key),
    ...[...receiverRecords.list(store.view)]
      .filter(([, receiver]) => isOrphan(receiver, objects.view))
      .map(([name]) => receiverRecords.at(name).key),
  ];
  if (keys.length === 0) return;
  ctx.run(
    () => remove(state, keys),
    (outcome) => ({ type: 'tidied', isDone: outcome.ok && outcome.value.succeeded }),
  );
}

/**
 * Sends heartbeats: a receiver that stops getting them knows that the zone is down or cut off. Alertmanagers get their
 * alerts again.
 */
function sendHeartbeats(state: NotifierState, ctx: NotifierContext): void {
  ctx.after('beat', HEARTBEAT_INTERVAL_MS, { type: 'beat' });
  for (const receiver of receiversOf(state)) {
    const { name, type } = receiver;
    const isHeld = (state.holds.get(name) ?? -Infinity) > ctx.clock.monotonicMs();
    if (isHeld || state.busy.has(name)) continue;
    const repeat =
      type === 'alertmanager' ? repeatFor(state, receiver, ctx.clock.wallMs()) : undefined;
    if (type !== 'heartbeat' && repeat === undefined) continue;
    state.busy.add(name);
    ctx.run(
      (signal) => deliver(state, name, repeat, ctx.clock, signal),
      (outcome) => ({ type: 'told', receiver: name, group: '', over: [], outcome }),
    );
  }
}

function repeatFor(
  state: NotifierState,
  listener: Listener,
  nowMs: number,
): PendingNotification | undefined {
  const { name: receiver } = listener;
  const snapshot = snapshotFor(snapshotOf(state, nowMs), listener);
  const over = recentlyResolved(state.resolved.get(receiver) ?? [], snapshot, nowMs);
  state.resolved.set(receiver, over);
  return repeatedNotification(receiver, snapshot, over);
}

function handleDelivery(
  state: NotifierState,
  { receiver, group, over, outcome }: Extract<NotifierMessage, { type: 'told' }>,
  ctx: NotifierContext,
): void {
  const { busy, rests } = state;
  const key = backoffKey(receiver, group);
  busy.delete(receiver);
  if (outcome.ok) {
    if (listenersOf(state).some(({ name, tracksLabels }) => name === receiver && tracksLabels)) {
      const ended = over.map((one) => ({ ...one, endedMs: ctx.clock.wallMs() }));
      state.resolved.set(receiver, [...(state.resolved.get(receiver) ?? []), ...ended]);
    }
    if (rests.delete(key) && !isBackingOff(state, receiver))
      ctx.log.info('an alert receiver is reachable again', { receiver });
  } else {
    const isNew = !isBackingOff(state, receiver);
    const nowMs = ctx.clock.monotonicMs();
    rests.set(key, backoffAfter(rests.get(key), nowMs, outcome.error));
    state.holds.set(receiver, nowMs + requestedWaitMs(outcome.error));
    if (isNew) {
      ctx.log.warn('failed to notify an alert receiver; retrying', {
        receiver,
        why: outcome.error.message,
      });
    }
  }
  sendPending(state, ctx);
}

const notifierActor: Actor<NotifierMessage, NotifierState, Notifier> = {
  start: (args, ctx) => {
    const wake = (): void => ctx.after('reconcile', LEAST_MS, { type: 'reconcile' });
    const { view } = args.objects;
    let known = receiverRecords.list(args.store.view);
    const stops = [
      receiverRecords.watch(args.store, () => {
        const before = known;
        known = receiverRecords.list(args.store.view);
        for (const receiver of new Set([...before.keys(), ...known.keys()])) {
          const isSame = before.get(receiver)?.createdAtMs === known.get(receiver)?.createdAtMs;
          if (!isSame) ctx.self.tell({ type: 'changed', receiver });
        }
      }),
      watchPrefix(args.store, alertsPrefix, wake),
      view.watch(['Node'], ({ object, previous }) => {
        const isWithdrawn = (node: typeof object): boolean =>
          node !== undefined && withdrawnNodes([node as Stored<'Node'>]).size > 0;
        if (isWithdrawn(object) !== isWithdrawn(previous)) wake();
      }),
      view.watch(['AlertReceiver'], ({ key, object, previous }) => {
        const [now, before] = [object, previous].map((one) => one?.metadata.generation);
        if (now !== before) ctx.self.tell({ type: 'changed', receiver: key.name });
      }),
    ];
    wake();
    ctx.self.tell({ type: 'beat' });
    const stop = (): void => stops.forEach((one) => one());
    return {
      ...args,
      aloneMs: new Map(),
      busy: new Set(),
      rests: new Map(),
      holds: new Map(),
      resolved: new Map(),
      stop,
    };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'told':
        handleDelivery(state, message, ctx);
        break;
      case 'tidied':
        // There may be more to do. A refused write waits for the next check, because it would be refused again at once.
        if (message.isDone) sendPending(state, ctx);
        break;
      case 'beat':
        sendHeartbeats(state, ctx);
        break;
      case 'changed':
        state.holds.delete(message.receiver);
        // A namespace that is created again must not be sent the resolved alerts of its predecessor.
        if (message.receiver.includes('/')) state.resolved.delete(message.receiver);
        for (const key of state.rests.keys()) {
          if (key.startsWith(backoffKey(message.receiver, ''))) state.rests.delete(key);
        }
        ctx.after('beat', LEAST_MS, { type: 'beat' });
        sendPending(state, ctx);
        break;
      default:
        sendPending(state, ctx);
    }
    return state;
  },
  stopped: ({ stop }) => stop(),
};

export const notifierDuty = (
  store: Store,
  objects: Objects,
  work: NotifierWork,
): DutyDefinition => ({
  name: NOTIFIER_DUTY,
  writes: { AlertReceiver: ['update-status'] },
  need: orNamespaceReceivers(store, {
    exists: () => hasReceivers(objects.view),
    watch: (changed) => objects.view.watch(['AlertReceiver'], changed),
  }),
  spawn: (spawn, lock) =>
    spawn(
      workName(NOTIFIER_DUTY, lock),
      notifierActor,
      { ...work, store, objects, lock, inTurn: createTurns() },
      WORK_SUPERVISION,
    ),
});
