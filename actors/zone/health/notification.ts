// Formats the text of a notification: a title that names the cluster and the subject, then the cause and the remedy.
// Pure.

import { timestamp } from '../../kinds/meta/meta.ts';
import type { AlertSeverity } from '../../kinds/skein/alert-receiver-fields.ts';
import type { Finding, Subject } from '../../objects/health/finding.ts';
import { idOf, USER_RULE, type Alert } from './alert.ts';
import type { PendingNotification, Topic } from './pending-notifications.ts';
import { remedyText } from './symptoms/remedies.ts';
import { findingOfAlert } from './finding-formats.ts';

export interface NotificationSource {
  readonly cluster: string;
  /** The URL of the dashboard on the sending peer. */
  readonly dashboard: string;
}

/** One alert, in machine-readable form. */
export interface NotifiedAlert {
  readonly id: string;
  readonly alert: Alert;
  readonly text: string;
  readonly isOver: boolean;
  /** When the alert was resolved, if that was before this notification. */
  readonly endedMs?: number;
}

export interface AlertNotification extends NotificationSource {
  readonly title: string;
  readonly text: string;
  readonly severity: AlertSeverity;
  /** Whether all alerts of the notification are resolved. */
  readonly isOver: boolean;
  readonly group: string;
  /** The dashboard's page for the first alert. */
  readonly link: string;
  readonly atMs: number;
  /** Includes firing alerts that were sent before, for programs that keep count. */
  readonly alerts: readonly NotifiedAlert[];
}

/** The maximum number of alerts listed in a notification. Further alerts are only counted. */
const LISTED_ALERTS_LIMIT = 10;
const FOLLOWERS_LIMIT = 10;

const listed = (lines: readonly string[], limit: number): readonly string[] =>
  lines.length <= limit ? lines : [...lines.slice(0, limit), `and ${lines.length - limit} more`];

/** Replaces control characters, which container output may contain, with spaces. */
const plain = (text: string): string => text.replaceAll(/[^\P{Cc}\n]/gu, ' ');

/** The dashboard's page for the object that an alert is about. */
export const linkTo = (
  { dashboard }: NotificationSource,
  { kind, namespace, name }: Subject,
): string =>
  kind === USER_RULE
    ? `${dashboard}#/alerts`
    : `${dashboard}#/about/${[kind, namespace || '-', name].map(encodeURIComponent).join('/')}`;

const labelsText = (labels: Readonly<Record<string, string>>): string =>
  Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');

/** The diagnoser's current finding is preferred to the alert's stored text, because it has the root cause. */
function topicText({ id, alert, followers }: Topic, findings: readonly Finding[] = []): string {
  if (alert.recoveredAtMs !== undefined)
    return `Recovering since ${timestamp(alert.recoveredAtMs)}, and resolved unless the problem returns.`;
  const finding = findingOfAlert(id, findings);
  const { observations = [], evidence = [], affects = [] } = finding ?? {};
  const cause = finding?.why || (observations.length === 0 ? alert.why : undefined);
  const named = new Set([alert, finding ?? alert, ...affects].map(idOf));
  const consequences = [
    ...affects.filter((one) => idOf(one) !== id).map(({ text }) => text),
    ...followers.filter((one) => !named.has(idOf(one))).map(({ title }) => title),
  ];
  const remedies = finding?.remedies.map(remedyText) ?? [alert.remedy ?? []].flat();
  const lines = [
    ...(finding === undefined || finding.title === alert.title
      ? []
      : [`${idOf(finding) === id ? 'Now' : 'Cause'}: ${finding.title}`]),
    ...(cause ? [cause] : []),
    ...observations,
    ...(alert.sample === undefined ? [] : [`Labels: ${labelsText(alert.sample.labels)}`]),
    ...evidence.flatMap(({ label, lines: quoted }) => [
      `${label}:`,
      ...quoted.map((line) => `> ${line}`),
    ]),
    ...(consequences.length === 0 ? [] : ['Consequences:']),
    ...listed(consequences, FOLLOWERS_LIMIT).map((line) => `- ${line}`),
    ...remedies.map((remedy, at) => `${at === 0 ? 'To do' : 'Or'}: ${remedy}`),
    `Since ${timestamp(alert.sinceMs)}`,
  ];
  return plain(lines.join('\n'));
}

const resolvedText = ({ sinceMs }: Alert, atMs: number): string =>
  `Started at ${timestamp(sinceMs)}, resolved by ${timestamp(atMs)}.`;

export function notificationOf(
  { group, firing, over, known, replaced = [] }: PendingNotification,
  source: NotificationSource,
  findings: readonly Finding[],
  atMs: number,
): AlertNotification {
  const fired = firing.map((topic) => ({
    id: topic.id,
    alert: { ...topic.alert, severity: topic.severity },
    text: topicText(topic, findings),
    isOver: false,
  }));
  const ended = [...over, ...replaced].map((one) => ({
    ...one,
    text: resolvedText(one.alert, one.endedMs ?? atMs),
    isOver: true,
  }));
  const going = known.map((topic) => ({
    id: topic.id,
    alert: { ...topic.alert, severity: topic.severity },
    text: topicText(topic),
    isOver: false,
  }));
  const updates = [...fired, ...ended];
  const heading = ({ alert, isOver }: NotifiedAlert): string =>
    `${isOver ? 'Over: ' : ''}${alert.title}`;
  const [first] = updates;
  const more = updates.length === 1 ? '' : `, and ${updates.length - 1} more`;
  const texts = updates.map((one) =>
    updates.length === 1 ? one.text : `${heading(one)}\n${one.text}`,
  );
  return {
    ...source,
    title: `[${source.cluster}] ${first === undefined ? '' : heading(first)}${more}`,
    text: listed(texts, LISTED_ALERTS_LIMIT).join('\n\n'),
    severity: firing.some(({ severity }) => severity === 'critical') ? 'critical' : 'warning',
    isOver: fired.length === 0 && going.length === 0,
    group,
    link:
      first === undefined || first.alert.rule === 'test'
        ? source.dashboard
        : linkTo(source, first.alert),
    atMs,
    alerts: [...updates, ...going],
  };
}

/** What `skein alerts test` sends. */
export function testNotification(
  source: NotificationSource,
  by: string,
  atMs: number,
): AlertNotification {
  const alert: Alert = {
    rule: 'test',
    severity: 'warning',
    kind: 'AlertReceiver',
    namespace: '',
    name: 'test',
    title: 'Test notification: this receiver gets alerts',
    why: `Requested by ${by}. Nothing is wrong.`,
    sinceMs: atMs,
    firedAtMs: atMs,
  };
  const topic: Topic = { id: 'test', alert, followers: [], severity: 'warning' };
  const pending: PendingNotification = {
    receiver: '',
    group: 'test/',
    firing: [topic],
    over: [],
    known: [],
  };
  return notificationOf(pending, source, [], atMs);
}
