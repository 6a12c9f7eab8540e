// Reads archived Events, which the store has deleted and peers have kept.

import { parseJson } from '../../../runtime/index.ts';
import type { Client } from '../../client/client.ts';
import type { ApiObject } from '../../client/watch.ts';
import { inZone } from '../../client/zones/zone-choice.ts';
import { searchLogs, type LogQuery } from './log-search.ts';

export interface PastEvents<T> {
  /** The last version of each Event. */
  readonly events: readonly T[];
  /** Notes for the user about missing Events. */
  readonly notes: readonly string[];
}

/** `about` is the name of an object. */
export async function pastEvents<T extends ApiObject>(
  client: Client,
  namespace: string | undefined,
  since: LogQuery,
  about: string | undefined,
): Promise<PastEvents<T>> {
  const query: LogQuery = [
    ['events', 'true'],
    ...since,
    ...(namespace === undefined ? [] : [['namespace', namespace] as const]),
    ...(about === undefined ? [] : [['contains', `"${about}"`] as const]),
  ];
  const { lines, notes } = await searchLogs(client, query, undefined);
  // Two peers archive each Event, and a repeated Event is archived again.
  const events = new Map<string, T>();
  for (const { text, gap, zone } of lines) {
    if (gap === true) continue;
    const event = parseJson(text) as T | undefined;
    if (event === undefined) continue;
    events.set(event.metadata?.uid ?? '', zone === undefined ? event : (inZone(event, zone) as T));
  }
  return { events: [...events.values()], notes };
}
