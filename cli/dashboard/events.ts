// The Events of a workload as short sentences, the newest first.

import { lastTimeOf, type ClusterEvent } from './objects.ts';
import type { Workload } from './workloads.ts';

export interface ShownEvent {
  readonly time: string;
  readonly reason: string;
  readonly message: string;
  readonly isWarning: boolean;
  /** The pods that the Event is about; none for an Event of their owners. */
  readonly pods: readonly string[];
  readonly count: number;
}

const EVENTS_LIMIT = 20;

/** Steps of a pod's start that the next Event implies. */
const ROUTINE = /^(Created container|Container image ".*" already present|Created pods?:)/;

/** Kubernetes' messages without the names and figures that differ between pods, so that they can be merged. */
const REWORDINGS: readonly (readonly [RegExp, string])[] = [
  [/^Successfully assigned \S+ to (.*)/, 'Scheduled on $1'],
  [/^Successfully pulled image "(.*?)".*/, 'Pulled `$1`'],
  [/^Pulling image "(.*)"/, 'Pulling `$1`'],
  [
    /^Back-off restarting failed container (\S+).*/,
    'Container $1 keeps exiting, so its restart is delayed',
  ],
  [/^Back-off pulling image "(.*)"/, 'Waiting before the next attempt to pull `$1`'],
  [/^Marking for deletion Pod \S+ it may not stay on node (.*)/, 'Evicted from $1'],
  [/^Scaled (up|down) replica set (\S+) from (\d+) to (\d+)/, 'Scaled $2 $1 from $3 to $4'],
];

function reword(message: string): string {
  const [from, to] = REWORDINGS.find(([pattern]) => pattern.test(message)) ?? [];
  return from === undefined ? message : message.replace(from, to!);
}

/**
 * The Events of the workload, its pods, and the owners in between. A message that several objects share appears once.
 */
export function eventsAbout(
  { namespace, kind, name, pods }: Workload,
  events: readonly ClusterEvent[],
): readonly ShownEvent[] {
  const names = new Set(pods.map((pod) => `Pod/${pod.name}`)).add(`${kind}/${name}`);
  for (const { pod } of pods) {
    for (const owner of pod.metadata?.ownerReferences ?? [])
      names.add(`${owner.kind}/${owner.name}`);
  }
  const shown = new Map<string, ShownEvent>();
  const sorted = events
    .filter(({ involvedObject: of = {}, message = '' }) => {
      const isOurs = of.namespace === namespace && names.has(`${of.kind}/${of.name}`);
      return isOurs && !ROUTINE.test(message);
    })
    .sort((a, b) => (lastTimeOf(a) < lastTimeOf(b) ? 1 : -1));
  for (const event of sorted) {
    const { reason = '', series, involvedObject: of = {} } = event;
    const message = reword(event.message ?? reason);
    const key = `${reason} ${message}`;
    const before = shown.get(key);
    shown.set(key, {
      time: before?.time ?? lastTimeOf(event),
      reason,
      message,
      isWarning: event.type === 'Warning',
      pods: [...new Set([...(before?.pods ?? []), ...(of.kind === 'Pod' ? [of.name ?? ''] : [])])],
      count: (before?.count ?? 0) + (series?.count ?? event.count ?? 1),
    });
  }
  const pulled = (message: string): ShownEvent | undefined =>
    shown.get(`Pulled ${message.replace('Pulling', 'Pulled')}`);
  const isOver = ({ reason, message, time }: ShownEvent): boolean =>
    reason === 'Pulling' && (pulled(message)?.time ?? '') >= time;
  return [...shown.values()].filter((event) => !isOver(event)).slice(0, EVENTS_LIMIT);
}
