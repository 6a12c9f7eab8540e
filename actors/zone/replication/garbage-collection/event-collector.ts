// Deletes Events an hour after they were last written, or earlier when they near their limit: oldest first. A step costs
// the same however many Events exist.

import { NO_PLAN, type Controller, type Moment, type Plan } from '../../duties/controller.ts';
import { BURST_LIMIT } from '../../duties/plan-size.ts';
import {
  EVENT_RETENTION_MS,
  isEventExpired,
  lastWrittenMs,
} from '../../../objects/event-recording.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { eventsLimitOf } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The Events of one minute are deleted together, in few transactions. */
const BUCKET_MS = 60_000;
/** The only work key, so that no two plans delete the same Events. */
const KEY = 'oldest';

/** The part of their limit that Events may take, so that the store has space for new ones. */
const KEPT_PART = 0.8;

const deletionsOf = (events: readonly Stored<'Event'>[]): Plan => ({
  writes: events.map((object) => ({ type: 'delete', kind: 'Event', object })),
  requeueAfterMs: 0,
});

const dueMsOf = (event: Stored<'Event'>): number =>
  (Math.floor(lastWrittenMs(event) / BUCKET_MS) + 1) * BUCKET_MS + EVENT_RETENTION_MS;

function reconcileEvents(view: ObjectView, limitBytes: number, { nowMs }: Moment): Plan {
  const [oldest] = view.oldestEvents(1);
  if (oldest === undefined) return NO_PLAN;
  if (view.eventBytes() > limitBytes * KEPT_PART)
    return deletionsOf(view.oldestEvents(BURST_LIMIT));
  const waitMs = dueMsOf(oldest) - nowMs;
  // A client may have set a time in the far future.
  if (waitMs > 0) return { writes: [], requeueAfterMs: Math.min(waitMs, EVENT_RETENTION_MS) };
  const due = view.oldestEvents(BURST_LIMIT).filter((event) => isEventExpired(event, nowMs));
  return deletionsOf(due);
}

/** `stateLimitBytes` is the limit of the whole state. */
export const eventCollector = (stateLimitBytes: number): Controller => ({
  name: 'event-collector',
  writes: { Event: ['delete'] },
  kinds: ['Event'],
  keysOf: ({ object }) => (object === undefined ? [] : [KEY]),
  allKeys: () => [KEY],
  reconcile: (view, _key, moment) => reconcileEvents(view, eventsLimitOf(stateLimitBytes), moment),
});
