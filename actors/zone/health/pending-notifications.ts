// Who is to be told what now: what is new, got worse, goes on for long or is over. Pure.
//
//   alert --30 s for others of its kind--> told --every 4 h again--> gone: told once that it is over
//
// What a lost machine or another alert explains is told with that one, and not by itself.

import type { AlertSeverity } from '../../kinds/skein/alert-receiver-fields.ts';
import { isWorse } from './alert.ts';
import type { Alert } from './alert.ts';
import { MACHINE_LOST } from './symptoms/machine-symptoms.ts';

/** Others that have the same cause come within this time, and are told together. */
const TOGETHER_MS = 30_000;
const AGAIN_MS = 4 * 3_600_000;
/** What begins so long after a machine was lost has other reasons. */
const FOLLOWS_MS = 15 * 60_000;
const BEFORE_MS = 60_000;

/** What a lost machine may bring about. */
const FOLLOWING = new Set([
  'no-room',
  'too-few-pods',
  'service-down',
  'copies',
  'volumes',
  'margin',
]);

/** What receivers know of an alert. */
export interface Told {
  /** As they were told of it, to say later that it is over. */
  readonly alert: Alert;
  /** By the name of the receiver: when it was told the last time, of what, and how bad it was. */
  readonly by: Readonly<
    Record<
      string,
      { readonly atMs: number; readonly severity: AlertSeverity; readonly rule?: string }
    >
  >;
}

/** An alert with those that it explains. */
export interface Topic {
  readonly id: string;
  readonly alert: Alert;
  readonly followers: readonly Alert[];
  /** The worst of all of them. */
  readonly severity: AlertSeverity;
}

/** What one receiver is told at once: everything with the same rule and namespace. */
export interface News {
  readonly receiver: string;
  readonly group: string;
  readonly firing: readonly Topic[];
  readonly over: readonly { readonly id: string; readonly alert: Alert }[];
  /** What it knows already, and what goes on. */
  readonly known: readonly Topic[];
}

export interface Standing {
  readonly firing: ReadonlyMap<string, Alert>;
  readonly told: ReadonlyMap<string, Told>;
  readonly isSilenced: (alert: Alert) => boolean;
  /** Since when each alert has no other that explains it. */
  readonly aloneMs: ReadonlyMap<string, number>;
}

export interface Listener {
  readonly name: string;
  readonly severity: AlertSeverity;
}

export const groupOf = ({ rule, namespace }: Alert): string => `${rule}/${namespace}`;

/** The id of the alert that explains this one. */
function causeOf(id: string, alert: Alert, heard: ReadonlyMap<string, Alert>): string | undefined {
  const named = alert.because?.find((one) => one !== id && heard.has(one));
  if (named !== undefined) return named;
  if (alert.rule === MACHINE_LOST) return undefined;
  for (const [lostId, lost] of heard) {
    if (lost.rule !== MACHINE_LOST) continue;
    const laterMs = alert.sinceMs - lost.sinceMs;
    const isSoonAfter = laterMs >= -BEFORE_MS && laterMs <= FOLLOWS_MS;
    const isAboutIt = alert.namespace === '' && alert.machines?.includes(lost.name) === true;
    if (isAboutIt || (isSoonAfter && FOLLOWING.has(alert.rule))) return lostId;
  }
  return undefined;
}

/** What is to be told by itself, with what follows from it. */
export function topicsOf({
  firing,
  isSilenced,
}: Pick<Standing, 'firing' | 'isSilenced'>): readonly Topic[] {
  const heard = new Map([...firing].filter(([, alert]) => !isSilenced(alert)));
  const followers = new Map<string, Alert[]>();
  /** The end of the chain. In a circle, the first by name speaks for all. */
  const rootOf = (id: string): string => {
    const passed = [id];
    for (;;) {
      const last = passed.at(-1)!;
      const cause = causeOf(last, heard.get(last)!, heard);
      if (cause === undefined) return last;
      const at = passed.indexOf(cause);
      if (at >= 0) return passed.slice(at).sort()[0]!;
      passed.push(cause);
    }
  };
  for (const [id, alert] of heard) {
    const root = rootOf(id);
    if (root !== id) followers.set(root, [...(followers.get(root) ?? []), alert]);
  }
  const followed = new Set([...followers.values()].flat());
  return [...heard]
    .filter(([, alert]) => !followed.has(alert))
    .map(([id, alert]) => {
      const its = followers.get(id) ?? [];
      const severity = [alert, ...its].some((one) => isWorse(one.severity, 'warning'))
        ? 'critical'
        : 'warning';
      return { id, alert, followers: its, severity };
    });
}

/** What one alert explained is often over a little later than that. */
export const aloneAfter = (
  topics: readonly Topic[],
  before: ReadonlyMap<string, number>,
  nowMs: number,
): ReadonlyMap<string, number> => new Map(topics.map(({ id }) => [id, before.get(id) ?? nowMs]));

interface Due {
  readonly news: readonly News[];
  /** When there may be more, if nothing else happens. */
  readonly nextMs: number;
}

export function newsOf(standing: Standing, listeners: readonly Listener[], nowMs: number): Due {
  const topics = topicsOf(standing);
  const gone = [...standing.told].filter(([id]) => !standing.firing.has(id));
  let nextMs = Infinity;
  const news = listeners.flatMap(({ name: receiver, severity }): readonly News[] => {
    const groups = new Map<
      string,
      { firing: Topic[]; known: Topic[]; over: News['over'][number][] }
    >();
    const groupFor = (alert: Alert) => {
      const group = groupOf(alert);
      const known = groups.get(group) ?? { firing: [], known: [], over: [] };
      groups.set(group, known);
      return known;
    };
    const due = new Set<string>();
    for (const topic of topics) {
      if (isWorse(severity, topic.severity)) continue;
      const last = standing.told.get(topic.id)?.by[receiver];
      // A machine that was short of memory may be lost since.
      const isNew =
        last === undefined ||
        isWorse(topic.severity, last.severity) ||
        (last.rule ?? topic.alert.rule) !== topic.alert.rule;
      const dueMs = isNew
        ? (standing.aloneMs.get(topic.id) ?? nowMs) + TOGETHER_MS
        : last.atMs + AGAIN_MS;
      const its = groupFor(topic.alert);
      if (dueMs <= nowMs) due.add(groupOf(topic.alert));
      else nextMs = Math.min(nextMs, dueMs);
      // Whatever else is new goes with it.
      if (isNew || dueMs <= nowMs) its.firing.push(topic);
      else its.known.push(topic);
    }
    for (const [id, { alert, by }] of gone) {
      if (by[receiver] === undefined) continue;
      groupFor(alert).over.push({ id, alert });
      due.add(groupOf(alert));
    }
    return [...groups]
      .filter(([group]) => due.has(group))
      .map(([group, its]) => ({ receiver, group, ...its }));
  });
  return { news, nextMs };
}

/** What is known of these alerts once the news has arrived. Undefined for a record that may go. */
export function toldAfter(
  { receiver, firing, over }: News,
  told: ReadonlyMap<string, Told>,
  receivers: ReadonlySet<string>,
  nowMs: number,
): ReadonlyMap<string, Told | undefined> {
  const next = new Map<string, Told | undefined>();
  for (const { id, alert, severity } of firing) {
    const by = { ...told.get(id)?.by, [receiver]: { atMs: nowMs, severity, rule: alert.rule } };
    next.set(id, { alert, by });
  }
  for (const { id, alert } of over) {
    const left = Object.entries(told.get(id)?.by ?? {}).filter(
      ([name]) => name !== receiver && receivers.has(name),
    );
    next.set(id, left.length === 0 ? undefined : { alert, by: Object.fromEntries(left) });
  }
  return next;
}

/** Records of alerts that are over and that no receiver of today knows of. */
export const forgotten = (
  { firing, told }: Pick<Standing, 'firing' | 'told'>,
  receivers: ReadonlySet<string>,
): readonly string[] =>
  [...told]
    .filter(([id, { by }]) => !firing.has(id) && !Object.keys(by).some((one) => receivers.has(one)))
    .map(([id]) => id);
