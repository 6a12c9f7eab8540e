// Alert delivery: sends a notification to one receiver, and records in the store that it was sent.

import type { Operation, Store, TransactionResult } from '../../../consensus/index.ts';
import { ok, wait, type Clock, type Result, type TakeTurns } from '../../../runtime/index.ts';
import type { AlertReceiverSpec, ReceiverType } from '../../kinds/skein/alert-receiver-fields.ts';
import type { Objects } from '../../objects/objects.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { lockCompare, type DutyLock } from '../duties/duty.ts';
import { deliveriesPrefix, isOrphan } from './alert.ts';
import { deliveriesAfter, deliveryRecords } from './pending-notifications.ts';
import type { Listener, PendingNotification } from './pending-notifications.ts';
import { diagnoseObjects, type DiagnoserDependencies } from './diagnoser.ts';
import { notificationOf, type NotificationSource } from './notification.ts';
import { receiverOf, type NotifyReceiver, type Receiver } from './receivers/receiver.ts';
import { failureText, reachedWrite } from './receivers/receiver-status.ts';
import {
  namespaceReceivers,
  receiverRecords,
  restrictedReceiverOf,
} from './receivers/namespace-receivers.ts';

export const NOTIFIER_DUTY = 'alert-telling';

const RECORD_RETRY_MS = 2_000;
/** The maximum number of writes in one transaction. */
const WRITES_LIMIT = 50;

export interface NotifierWork {
  readonly notify: NotifyReceiver;
  readonly source: () => NotificationSource;
  readonly diagnoser: DiagnoserDependencies;
}

export interface Notifier extends NotifierWork {
  readonly store: Store;
  readonly objects: Objects;
  readonly lock: DutyLock;
  /** The receivers of one alert share its delivery record, so they update it in turn. */
  readonly inTurn: TakeTurns;
}

type ReceiverSources = Pick<Notifier, 'store' | 'objects'>;

interface KnownReceiver extends Listener {
  readonly type: ReceiverType | undefined;
}

/** The zone's AlertReceivers, and the receivers of namespaces, which are named NAMESPACE/NAME. */
export function receiversOf({
  store,
  objects: { view },
}: ReceiverSources): readonly KnownReceiver[] {
  const known = (name: string, spec: Pick<AlertReceiverSpec, 'type' | 'severity'> = {}) => ({
    name,
    type: spec.type,
    severity: spec.severity ?? 'warning',
    tracksLabels: spec.type === 'alertmanager',
  });
  return [
    ...view.list('AlertReceiver').map(({ metadata, spec }) => known(metadata.name, spec)),
    ...[...namespaceReceivers(store.view, view)].map(
      ([name, { spec, namespace, namespaceUid }]) => ({
        ...known(name, spec),
        scope: { namespace, namespaceUid },
      }),
    ),
  ];
}

/** The receivers of alerts, as opposed to those that get only heartbeats. */
export const listenersOf = (sources: ReceiverSources): readonly Listener[] =>
  receiversOf(sources).filter(({ type }) => type !== 'heartbeat');

/** Undefined if the receiver has been deleted. */
function findReceiver(
  { store, objects: { view } }: Notifier,
  name: string,
): Result<Receiver> | undefined {
  const record = receiverRecords.at(name).read(store.view);
  if (record !== undefined) {
    return isOrphan(record, view)
      ? undefined
      : restrictedReceiverOf(name, record, store.view, view);
  }
  const object = view.get('AlertReceiver', '', name);
  return object && receiverOf(object, view);
}

/** Sends a notification to a receiver, or only a heartbeat if there is no notification. */
export async function deliver(
  notifier: Notifier,
  name: string,
  pending: PendingNotification | undefined,
  clock: Clock,
  signal: AbortSignal,
): Promise<Result<void>> {
  const { notify, source, diagnoser } = notifier;
  const receiver = findReceiver(notifier, name);
  if (receiver === undefined) return ok(undefined);
  // All alerts of a notification are in one namespace, or have none.
  const namespace = pending?.firing.find(({ alert }) => alert.sample === undefined)?.alert
    .namespace;
  const getsLogs = receiver.ok && receiver.value.withLogs === true;
  const mayRead = (of: string): boolean => !name.includes('/') || name.startsWith(`${of}/`);
  const findings =
    namespace === undefined
      ? []
      : await diagnoseObjects(diagnoser, {
          namespace,
          mayReadLogs: (of) => getsLogs && mayRead(of),
          mayList: (_resource, of) => mayRead(of),
          hidesValues: true,
        });
  const notice = pending && notificationOf(pending, source(), findings, clock.wallMs());
  const sent = receiver.ok ? await notify(receiver.value, notice, signal) : receiver;
  await recordReachability(notifier, name, sent, clock);
  if (sent.ok && pending !== undefined && pending.isRepeat !== true) {
    await recordDelivery(notifier, pending, clock, signal);
  }
  return sent;
}

/** Records a delivery. A write that fails at first must not cause the notification to be sent again. */
async function recordDelivery(
  notifier: Notifier,
  pending: PendingNotification,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const isWritten = await notifier.inTurn(deliveriesPrefix, () => {
      const receivers = new Set(listenersOf(notifier).map(({ name }) => name));
      const after = deliveriesAfter(
        pending,
        deliveryRecords.list(notifier.store.view),
        receivers,
        clock.wallMs(),
      );
      const operations = [...after].map(([id, delivery]): Operation => {
        const record = deliveryRecords.at(id);
        return delivery === undefined ? { type: 'delete', key: record.key } : record.put(delivery);
      });
      return writeAll(notifier, operations);
    });
    if (isWritten) return;
    await wait(clock, RECORD_RETRY_MS);
  }
}

async function writeAll(notifier: Notifier, all: readonly Operation[]): Promise<boolean> {
  for (let from = 0; from < all.length; from += WRITES_LIMIT) {
    const written = await write(notifier, all.slice(from, from + WRITES_LIMIT));
    if (!written.ok) return false;
  }
  return true;
}

const write = (
  { store, lock }: Notifier,
  success: readonly Operation[],
): Promise<Result<TransactionResult>> =>
  store.transact(
    { compare: [lockCompare(lock)], success },
    inNameOf({ type: 'duty', duty: NOTIFIER_DUTY }),
  );

/** Removes as many records as fit in a transaction; the rest are removed later. */
export const remove = (
  notifier: Notifier,
  keys: readonly string[],
): Promise<Result<TransactionResult>> =>
  write(
    notifier,
    keys.slice(0, WRITES_LIMIT).map((key) => ({ type: 'delete', key })),
  );

/** The receiver's status is written only when it changes. */
async function recordReachability(
  { store, objects, lock }: Notifier,
  name: string,
  outcome: Result<void>,
  clock: Clock,
): Promise<void> {
  const record = receiverRecords.at(name);
  const stored = record.read(store.view);
  if (stored !== undefined) {
    if (stored.failure !== undefined && (stored.failure === '') === outcome.ok) return;
    const { compare, success } = record.swap(store.view, {
      ...stored,
      failure: failureText(outcome),
    });
    const behalf = inNameOf({ type: 'duty', duty: NOTIFIER_DUTY });
    await store.transact({ compare: [...compare, lockCompare(lock)], success }, behalf);
    return;
  }
  const object = objects.view.get('AlertReceiver', '', name);
  const next = object && reachedWrite(object, outcome, clock.wallMs());
  if (next === undefined) return;
  const also = { compare: [lockCompare(lock)], success: [] };
  const update = { type: 'update', kind: 'AlertReceiver', object: next } as const;
  // If the receiver was changed meanwhile, that change causes another attempt anyway.
  await objects.write([update], also, { type: 'duty', duty: NOTIFIER_DUTY });
}

export const deliveryRule: RecordRule = {
  prefix: deliveriesPrefix,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && behalf.duty === NOTIFIER_DUTY
      ? undefined
      : 'only the notifier duty may record deliveries',
};
