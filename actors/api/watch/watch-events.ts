// Converts store changes to watch events: an object that starts or stops matching the selector is added or deleted.

import type { KeyValue, WatchEvent } from '../../../consensus/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { decodeObject } from '../../objects/store/object-codec.ts';
import type { ApiEvent } from '../request/api-request.ts';

/** Whether the watcher selects an object. */
export type Matches = (object: KubernetesObject) => boolean;

/** An event with the whole object, before it is converted for the client. */
export interface ObjectEvent {
  readonly type: Exclude<ApiEvent['type'], 'ERROR' | 'BOOKMARK'>;
  readonly object: KubernetesObject;
  /** The previous state of a modified object. */
  readonly previous?: KubernetesObject;
}

/**
 * All watchers get the same store entry, so its object is parsed once. The reference is weak, since the store keeps
 * the entry for long, and a parsed object can be twenty times as large.
 */
const parsed = new WeakMap<KeyValue, WeakRef<KubernetesObject>>();

function objectOf(kv: KeyValue): KubernetesObject {
  let object = parsed.get(kv)?.deref();
  if (object === undefined) {
    object = decodeObject(kv);
    parsed.set(kv, new WeakRef(object));
  }
  return object;
}

/** The last state of an object that is deleted or no longer selected, with the revision of that change. */
const gone = (previous: KubernetesObject, resourceVersion: string): KubernetesObject => ({
  ...previous,
  metadata: { ...previous.metadata, resourceVersion },
});

/** The event for an object that was `before` and is `now`; undefined for none. */
export function transition(
  before: KubernetesObject | undefined,
  now: KubernetesObject | undefined,
  resourceVersion: string,
  matches: Matches,
): ObjectEvent | undefined {
  const matched = before !== undefined && matches(before);
  if (now === undefined || !matches(now)) {
    return matched ? { type: 'DELETED', object: gone(before, resourceVersion) } : undefined;
  }
  return matched
    ? { type: 'MODIFIED', object: now, previous: before }
    : { type: 'ADDED', object: now };
}

/** The event that a watcher gets for a change; undefined for none. */
export function eventFor(change: WatchEvent, matches: Matches): ObjectEvent | undefined {
  const { kv, previous } = change;
  const before = previous === undefined ? undefined : objectOf(previous);
  const now = change.type === 'put' ? objectOf(kv) : undefined;
  return transition(before, now, String(kv.modRevision), matches);
}
