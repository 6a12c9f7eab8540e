// The Events of a workload, the newest first.

import type { ClusterEvent } from './objects.ts';
import { lastTimeOf } from './objects.ts';
import type { Workload } from './workloads.ts';

export interface ShownEvent {
  readonly time: string;
  readonly reason: string;
  readonly message: string;
  readonly count: number;
}

const EVENTS_LIMIT = 20;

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
    .filter(({ involvedObject: of = {} }) => {
      return of.namespace === namespace && names.has(`${of.kind}/${of.name}`);
    })
    .sort((a, b) => (lastTimeOf(a) < lastTimeOf(b) ? 1 : -1));
  for (const event of sorted) {
    const { reason = '', message = '', series } = event;
    const key = `${reason} ${message}`;
    const before = shown.get(key);
    const count = (before?.count ?? 0) + (series?.count ?? event.count ?? 1);
    shown.set(key, { time: before?.time ?? lastTimeOf(event), reason, message, count });
  }
  return [...shown.values()].slice(0, EVENTS_LIMIT);
}
