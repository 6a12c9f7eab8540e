// Decides which notifications each receiver is due: alerts that are new, got worse, are still firing or are resolved.
// Pure.
//
//   alert --wait 30 s for similar alerts--> sent --repeated every 4 h--> resolved: one last notification
//
// An alert that a lost machine or another alert explains is sent with that cause, and not by itself.

import { z } from 'zod';
import { defineRecords, type RecordValue } from '../../../consensus/index.ts';
import type { AlertSeverity } from '../../kinds/skein/alert-receiver-fields.ts';
import { alertSchema, deliveriesPrefix, isWorse, severitySchema, type Alert } from './alert.ts';
import { MACHINE_LOST } from './symptoms/machine-symptoms.ts';
import { labelsOf } from './silences.ts';

/** Alerts with the same cause fire within this time, and are sent together. */
const GROUP_WAIT_MS = 30_000;
const REPEAT_INTERVAL_MS = 4 * 3_600_000;
/** A problem that begins this long after a machine was lost has another cause. */
const FOLLOWS_MS = 15 * 60_000;
const BEFORE_MS = 60_000;

/** The doctor's checks that a lost machine may trigger without being named. Symptoms name their causes. */
const MACHINE_LOSS_RULES = new Set(['copies', 'volumes', 'margin']);

/** The delivery record of an alert: what each receiver has been sent. */
const alertDeliverySchema = z.object({
  /** The alert as it was sent, for the later notification that it is resolved. */
  alert: alertSchema,
  /** For each receiver name: when the receiver was last notified, of which rule, and with which severity. */
  by: z.record(
    z.string(),
    z.object({
      atMs: z.number(),
      severity: severitySchema,
      rule: z.string().exactOptional(),
      /** Only for an Alertmanager. */
      machines: z.array(z.string()).exactOptional(),
    }),
  ),
});
export type AlertDelivery = RecordValue<typeof alertDeliverySchema>;

/** By alert id. */
export const deliveryRecords = defineRecords<AlertDelivery>(deliveriesPrefix, alertDeliverySchema);

/** An alert, with the alerts that it explains. */
export interface Topic {
  readonly id: string;
  readonly alert: Alert;
  readonly followers: readonly Alert[];
  /** The highest severity among these alerts. */
  readonly severity: AlertSeverity;
}

/** One notification to one receiver: all alerts with the same rule and namespace. */
export interface PendingNotification {
  readonly receiver: string;
  readonly group: string;
  readonly firing: readonly Topic[];
  readonly over: readonly {
    readonly id: string;
    readonly alert: Alert;
    readonly endedMs?: number;
  }[];
  /** The topics that were sent before and are still firing. */
  readonly known: readonly Topic[];
  /** Only for an Alertmanager: alerts of `firing` with the labels that they were last sent with, which now end. */
  readonly replaced?: PendingNotification['over'];
  /** A repeat for an Alertmanager, which is not recorded in the store. */
  readonly isRepeat?: boolean;
}

export interface AlertSnapshot {
  readonly firing: ReadonlyMap<string, Alert>;
  readonly deliveries: ReadonlyMap<string, AlertDelivery>;
  /** For the receivers of the zone, unless `isInNamespace` is set. */
  readonly isSilenced: (alert: Alert, isInNamespace?: boolean) => boolean;
  /** Since when each alert has had no other alert that explains it. */
  readonly aloneMs: ReadonlyMap<string, number>;
}

export interface Listener {
  readonly name: string;
  readonly severity: AlertSeverity;
  /** An Alertmanager identifies an alert by its labels, so for it a changed label begins another alert. */
  readonly tracksLabels?: boolean;
  /** Set for a receiver that gets only the alerts of this namespace. */
  readonly scope?: { readonly namespace: string; readonly namespaceUid: string };
}

/** The part of the snapshot that a receiver may see. */
export function snapshotFor(
  snapshot: AlertSnapshot,
  { scope }: Pick<Listener, 'scope'>,
): AlertSnapshot {
  if (scope === undefined) return snapshot;
  const isOwn = ({ namespace, namespaceUid = scope.namespaceUid }: Alert): boolean =>
    namespace === scope.namespace && namespaceUid === scope.namespaceUid;
  return {
    ...snapshot,
    isSilenced: (alert) => snapshot.isSilenced(alert, true),
    firing: new Map([...snapshot.firing].filter(([, alert]) => isOwn(alert))),
    deliveries: new Map([...snapshot.deliveries].filter(([, { alert }]) => isOwn(alert))),
  };
}

/** The alert with the labels that a receiver last got. */
export function asSent(alert: Alert, last: AlertDelivery['by'][string]): Alert {
  const { severity, rule = alert.rule, machines } = last;
  return { ...alert, severity, rule, ...(machines !== undefined && { machines }) };
}

const hasSameLabels = (one: Alert, other: Alert): boolean =>
  JSON.stringify(labelsOf(one)) === JSON.stringify(labelsOf(other));

export const groupOf = ({ rule, namespace }: Alert): string => `${rule}/${namespace}`;

/**
 * The id of the alert that explains the given alert. A recovering alert is not sent, and neither are its consequences.
 * So it is the last choice, and explains nothing that began after its recovery.
 */
function causeOf(
  id: string,
  alert: Alert,
  unsilenced: ReadonlyMap<string, Alert>,
): string | undefined {
  const recoveredMs = (one: string): number => unsilenced.get(one)!.recoveredAtMs ?? Infinity;
  const bestOf = (ids: readonly string[]): string | undefined =>
    ids.find((one) => recoveredMs(one) === Infinity) ??
    ids.find((one) => alert.sinceMs <= recoveredMs(one));
  const named = bestOf(alert.because?.filter((one) => one !== id && unsilenced.has(one)) ?? []);
  if (named !== undefined || alert.rule === MACHINE_LOST || alert.namespace !== '') return named;

  const machines = [...unsilenced].filter(([, { rule }]) => rule === MACHINE_LOST);
  const lostMachine = (fits: (lost: Alert) => boolean): string | undefined =>
    bestOf(machines.filter(([, lost]) => fits(lost)).map(([lostId]) => lostId));
  const isJustBefore = ({ sinceMs }: Alert): boolean =>
    alert.sinceMs >= sinceMs - BEFORE_MS && alert.sinceMs <= sinceMs + FOLLOWS_MS;
  return (
    lostMachine(({ name }) => alert.machines?.includes(name) === true) ??
    (MACHINE_LOSS_RULES.has(alert.rule) ? lostMachine(isJustBefore) : undefined)
  );
}

/** Groups the alerts into topics: each root cause with its consequences. */
export function topicsOf({
  firing,
  isSilenced,
}: Pick<AlertSnapshot, 'firing' | 'isSilenced'>): readonly Topic[] {
  const unsilenced = new Map([...firing].filter(([, alert]) => !isSilenced(alert)));
  const followers = new Map<string, Alert[]>();
  /** The end of the chain of causes. In a cycle, the first alert by name is the root. */
  const rootOf = (id: string): string => {
    const passed = [id];
    for (;;) {
      const last = passed.at(-1)!;
      const cause = causeOf(last, unsilenced.get(last)!, unsilenced);
      if (cause === undefined) return last;
      const at = passed.indexOf(cause);
      if (at >= 0) return passed.slice(at).sort()[0]!;
      passed.push(cause);
    }
  };
  for (const [id, alert] of unsilenced) {
    const root = rootOf(id);
    if (root !== id) followers.set(root, [...(followers.get(root) ?? []), alert]);
  }
  const followed = new Set([...followers.values()].flat());
  return [...unsilenced]
    .filter(([, alert]) => !followed.has(alert))
    .map(([id, alert]) => {
      const its = followers.get(id) ?? [];
      const severity = [alert, ...its].some((one) => isWorse(one.severity, 'warning'))
        ? 'critical'
        : 'warning';
      return { id, alert, followers: its, severity };
    });
}

/**
 * Tracks since when each alert has had no explaining alert. An alert often resolves a little later than its cause, so
 * it is not sent at once.
 */
export const aloneAfter = (
  topics: readonly Topic[],
  before: ReadonlyMap<string, number>,
  nowMs: number,
): ReadonlyMap<string, number> => new Map(topics.map(({ id }) => [id, before.get(id) ?? nowMs]));

interface Due {
  readonly notifications: readonly PendingNotification[];
  /** When the next notification may be due, if nothing else happens. */
  readonly nextMs: number;
}

interface GroupContent {
  readonly firing: Topic[];
  readonly known: Topic[];
  readonly over: PendingNotification['over'][number][];
  readonly replaced?: PendingNotification['over'][number][];
}

function dueFor(
  { name: receiver, severity, tracksLabels = false }: Listener,
  snapshot: AlertSnapshot,
  topics: readonly Topic[],
  nowMs: number,
): Due {
  const groups = new Map<string, GroupContent>();
  const groupFor = (alert: Alert): GroupContent => {
    const group = groupOf(alert);
    const empty = { firing: [], known: [], over: [], ...(tracksLabels && { replaced: [] }) };
    if (!groups.has(group)) groups.set(group, empty);
    return groups.get(group)!;
  };
  const due = new Set<string>();
  const resolve = (id: string, alert: Alert): void => {
    groupFor(alert).over.push({ id, alert });
    due.add(groupOf(alert));
  };
  let nextMs = Infinity;
  for (const topic of topics) {
    const { id, alert } = topic;
    const last = snapshot.deliveries.get(id)?.by[receiver];
    const sent = tracksLabels && last !== undefined ? asSent(alert, last) : undefined;
    if (isWorse(severity, topic.severity)) {
      if (sent !== undefined) resolve(id, sent);
      continue;
    }
    // A problem that is gone is neither announced nor repeated.
    if (alert.recoveredAtMs !== undefined) {
      const known = sent === undefined ? topic : { ...topic, alert: sent, severity: sent.severity };
      if (last !== undefined) groupFor(alert).known.push(known);
      continue;
    }
    const isRelabelled =
      sent !== undefined && !hasSameLabels(sent, { ...alert, severity: topic.severity });
    // A changed rule counts as a new alert: for example, a machine that was short of memory may have been lost since.
    const isNew =
      last === undefined ||
      isRelabelled ||
      isWorse(topic.severity, last.severity) ||
      (last.rule ?? alert.rule) !== alert.rule;
    const dueMs = isNew
      ? (snapshot.aloneMs.get(id) ?? nowMs) + GROUP_WAIT_MS
      : last.atMs + REPEAT_INTERVAL_MS;
    const its = groupFor(alert);
    if (dueMs <= nowMs) due.add(groupOf(alert));
    else nextMs = Math.min(nextMs, dueMs);
    // New topics are included even if not yet due, so that they share the group's next notification.
    if (isNew || dueMs <= nowMs) its.firing.push(topic);
    else its.known.push(topic);
    if (isRelabelled) its.replaced?.push({ id, alert: sent });
  }
  for (const [id, { alert, by }] of snapshot.deliveries) {
    const last = by[receiver];
    // A receiver recognises the resolved alert by the labels with which it fired.
    if (last !== undefined && !snapshot.firing.has(id)) resolve(id, asSent(alert, last));
  }
  const notifications = [...groups]
    .filter(([group]) => due.has(group))
    .map(([group, its]) => ({ receiver, group, ...its }));
  return { notifications, nextMs };
}

/** Splits records, so that the receivers of many namespaces do not each read all of them. */
function byNamespace<T>(
  records: ReadonlyMap<string, T>,
  alertIn: (record: T) => Alert,
): ReadonlyMap<string, ReadonlyMap<string, T>> {
  const parts = new Map<string, Map<string, T>>();
  for (const [id, record] of records) {
    const { namespace } = alertIn(record);
    parts.set(namespace, (parts.get(namespace) ?? new Map<string, T>()).set(id, record));
  }
  return parts;
}

export function pendingNotifications(
  snapshot: AlertSnapshot,
  listeners: readonly Listener[],
  nowMs: number,
): Due {
  const topics = topicsOf(snapshot);
  const firingBy = byNamespace(snapshot.firing, (alert) => alert);
  const deliveriesBy = byNamespace(snapshot.deliveries, ({ alert }) => alert);
  const all = listeners.map((listener) => {
    if (listener.scope === undefined) return dueFor(listener, snapshot, topics, nowMs);
    const firing = firingBy.get(listener.scope.namespace) ?? new Map();
    const deliveries = deliveriesBy.get(listener.scope.namespace) ?? new Map();
    const own = snapshotFor({ ...snapshot, firing, deliveries }, listener);
    // An alert that a machine's alert explains is a topic here, and waits for its group from when it fired.
    const firedMs = [...own.firing].map(([id, alert]) => [id, alert.firedAtMs] as const);
    const aloneMs = new Map(firedMs.map(([id, atMs]) => [id, snapshot.aloneMs.get(id) ?? atMs]));
    return dueFor(listener, { ...own, aloneMs }, topicsOf(own), nowMs);
  });
  return {
    notifications: all.flatMap(({ notifications }) => notifications),
    nextMs: all.reduce((least, { nextMs }) => Math.min(least, nextMs), Infinity),
  };
}

/**
 * The delivery records of these alerts once the notification has arrived. Undefined for a record that may be deleted.
 */
export function deliveriesAfter(
  { receiver, firing, over, replaced }: PendingNotification,
  deliveries: ReadonlyMap<string, AlertDelivery>,
  receivers: ReadonlySet<string>,
  nowMs: number,
): ReadonlyMap<string, AlertDelivery | undefined> {
  const next = new Map<string, AlertDelivery | undefined>();
  for (const { id, alert, severity } of firing) {
    const machines = replaced === undefined ? {} : { machines: alert.machines ?? [] };
    const by = {
      ...deliveries.get(id)?.by,
      [receiver]: { atMs: nowMs, severity, rule: alert.rule, ...machines },
    };
    next.set(id, { alert, by });
  }
  for (const { id, alert } of over) {
    const left = Object.entries(deliveries.get(id)?.by ?? {}).filter(
      ([name]) => name !== receiver && receivers.has(name),
    );
    next.set(id, left.length === 0 ? undefined : { alert, by: Object.fromEntries(left) });
  }
  return next;
}

/** The delivery records of resolved alerts that no current receiver was sent. */
export const staleDeliveries = (
  { firing, deliveries }: Pick<AlertSnapshot, 'firing' | 'deliveries'>,
  receivers: ReadonlySet<string>,
): readonly string[] =>
  [...deliveries]
    .filter(([id, { by }]) => !firing.has(id) && !Object.keys(by).some((one) => receivers.has(one)))
    .map(([id]) => id);
