// Records Events about objects. A repeated event only raises a count, so that repetition cannot fill the store.

import type { ObjectReference } from 'kubernetes-types/core/v1.d.ts';
import { randomUuid, type Clock, type Random } from '../../runtime/index.ts';
import { isCustom, type KindId, type KubernetesObject, type Stored } from '../kinds/kinds.ts';
import { apiVersionOf, kindDefinition } from '../kinds/kind-table.ts';
import { parseTimestamp, timestamp } from '../kinds/meta/meta.ts';
import type { Objects, ObjectView, ObjectWrite } from './objects.ts';
import { hash32, hash64 } from '../kinds/values/stable-hash.ts';

/** How long an event is retained after it was last written. */
export const EVENT_RETENTION_MS = 3_600_000;
/** Different messages make at most this many events for one object, reason and component. */
export const EVENTS_PER_REASON = 8;
/** The number of repeats of an event that are counted before rate limiting begins. */
const COUNT_BURST = 10;
/** After the initial burst, only one repeat of an event is counted per interval. */
const COUNT_INTERVAL_MS = 300_000;
const MESSAGE_LIMIT = 1_024;
/** The maximum number of characters of the object's name in an event's name, so that the event's name stays valid. */
const NAME_LIMIT = 200;

/** Something that happened to an object. */
export interface Occurrence {
  readonly kind: KindId;
  readonly regarding: KubernetesObject;
  /** The part of the object, such as `spec.containers{web}`. */
  readonly fieldPath?: string;
  readonly type: 'Normal' | 'Warning';
  /** One word in CamelCase. */
  readonly reason: string;
  readonly message: string;
  /** The component that reports the event, such as `scheduler`. */
  readonly component: string;
  /** The node that reports the event. */
  readonly host?: string;
  readonly nowMs: number;
  /** The uid for the event object, if a new one is created. */
  readonly uid: string;
}

/**
 * Returns the write that records an occurrence: a new Event, or an existing Event with a higher count. Returns
 * undefined if the occurrence is rate-limited.
 *
 *   object, fieldPath, type, reason, component ---> series
 *   hash of the message modulo EVENTS_PER_REASON -> event of the series, named by both
 */
export function recordEvent(view: ObjectView, occurrence: Occurrence): ObjectWrite | undefined {
  const namespace = occurrence.regarding.metadata?.namespace ?? 'default';
  const name = eventName(occurrence);
  const known = view.get('Event', namespace, name);
  if (known === undefined) {
    return { type: 'create', kind: 'Event', object: newEvent(occurrence, namespace, name) };
  }
  const count = known.count ?? 1;
  const sinceMs = occurrence.nowMs - (parseTimestamp(known.lastTimestamp) ?? 0);
  if (count >= COUNT_BURST && sinceMs < COUNT_INTERVAL_MS) return undefined;
  const object: Stored<'Event'> = {
    ...known,
    message: shortened(occurrence.message),
    count: count + 1,
    lastTimestamp: timestamp(occurrence.nowMs),
  };
  return { type: 'update', kind: 'Event', object };
}

/** Writes an Event in a transaction of its own. The event is lost if the write fails. */
export async function writeEvent(
  objects: Pick<Objects, 'view' | 'write'>,
  occurrence: Omit<Occurrence, 'nowMs' | 'uid'>,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): Promise<void> {
  const stamp = { nowMs: clock.wallMs(), uid: randomUuid(random) };
  const write = recordEvent(objects.view, { ...occurrence, ...stamp });
  if (write !== undefined) await objects.write([write]);
}

/**
 * When the event was last written. The occurrence may be much older, so `eventTime` does not count. The cluster's own
 * writes are not in `managedFields`; they set `lastTimestamp`.
 */
export function lastWrittenMs({ metadata, lastTimestamp }: Stored<'Event'>): number {
  const tracked = (metadata.managedFields ?? []).map(({ time }) => time);
  const times = [metadata.creationTimestamp, lastTimestamp, ...tracked];
  return Math.max(...times.map((time) => parseTimestamp(time) ?? 0));
}

/** Whether the event was last written so long ago that it can be deleted. */
export const isEventExpired = (event: Stored<'Event'>, nowMs: number): boolean =>
  nowMs - lastWrittenMs(event) > EVENT_RETENTION_MS;

function eventName(occurrence: Occurrence): string {
  const { regarding, fieldPath = '', type, reason, message, component } = occurrence;
  const about = regarding.metadata;
  const series = [occurrence.kind, about?.uid ?? '', fieldPath, type, reason, component];
  const bucket = hash32(message) % EVENTS_PER_REASON;
  const start = (about?.name ?? '').slice(0, NAME_LIMIT).replace(/[-.]+$/, '');
  return `${start}.${hash64([...series, bucket].join('\n'))}`;
}

function newEvent(occurrence: Occurrence, namespace: string, name: string): Stored<'Event'> {
  const { kind, regarding, fieldPath, type, reason, message, component, host, nowMs } = occurrence;
  const { uid, resourceVersion, namespace: about } = regarding.metadata ?? {};
  const named = isCustom(kind)
    ? { kind: regarding.kind ?? '', apiVersion: regarding.apiVersion ?? '' }
    : { kind, apiVersion: apiVersionOf(kindDefinition(kind).names) };
  const involvedObject: ObjectReference = {
    ...named,
    name: regarding.metadata?.name ?? '',
    ...(about === undefined ? {} : { namespace: about }),
    ...(uid === undefined ? {} : { uid }),
    ...(resourceVersion === undefined ? {} : { resourceVersion }),
    ...(fieldPath === undefined ? {} : { fieldPath }),
  };
  const now = timestamp(nowMs);
  return {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name, namespace, uid: occurrence.uid, creationTimestamp: now },
    involvedObject,
    reason,
    message: shortened(message),
    type,
    source: { component, ...(host === undefined ? {} : { host }) },
    reportingComponent: component,
    reportingInstance: host ?? '',
    firstTimestamp: now,
    lastTimestamp: now,
    count: 1,
  };
}

const shortened = (message: string): string =>
  message.length > MESSAGE_LIMIT ? `${message.slice(0, MESSAGE_LIMIT - 1)}…` : message;
