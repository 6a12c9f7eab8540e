// Turns a former home zone's objects into mirrored objects when another zone becomes the home zone.
//
// This applies only to objects that the new home zone knew. Objects that were created here later exist in no other
// zone, so they must not be deleted.

import { epochKey, epochOf } from '../../../../consensus/index.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { KindName } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  mirroredKinds,
  isMirrorable,
  RUNS_ONCE,
} from '../../../objects/federation/mirrored-kinds.ts';
import { zonesPrefix } from '../../../objects/federation/charter.ts';
import { storeKey, storePrefix } from '../../../objects/store/object-keys.ts';
import { formatOrigin, originKey, readOrigin } from '../../../objects/federation/mirror-origins.ts';
import type { Change } from './change-stream.ts';
import { syncedNamespacesOf, cursorOf } from './stream-cursor.ts';
import { rangeOf } from './published-keys.ts';

/** Records from which zone this zone took over a namespace, and how far it had mirrored that zone by then. */
export const takenPrefix = `${zonesPrefix}taken/`;

type Records = Pick<StoreView, 'get'>;

interface TakeoverRecord {
  readonly zone: string;
  readonly revision: number;
  /** The Raft log epoch of the previous home zone at the time it was mirrored; absent in records of release 0.2.0. */
  readonly epoch?: number | undefined;
}

interface KnownRevision {
  readonly known: number;
  readonly knownEpoch?: number | undefined;
}

export const takenChange = (records: Records, namespace: string, zone: string): Change => {
  const [, epoch] = syncedNamespacesOf(records, zone)[namespace] ?? [];
  const taken: TakeoverRecord = { zone, revision: cursorOf(records, zone)?.revision ?? 0, epoch };
  return { key: takenPrefix + namespace, revision: 0, value: JSON.stringify(taken) };
};

/**
 * The last revision of `zone` that this zone had mirrored when it took over the namespace; 0 if `zone` was not the
 * previous home zone.
 */
export function knownOf(records: Records, namespace: string, zone: string): KnownRevision {
  const kv = records.get(takenPrefix + namespace);
  const taken = kv === undefined ? undefined : (JSON.parse(kv.value) as TakeoverRecord);
  if (taken?.zone !== zone) return { known: 0 };
  return { known: taken.revision, ...(taken.epoch !== undefined && { knownEpoch: taken.epoch }) };
}

/**
 * Runs in the former home zone: returns its last revision that the new home zone had mirrored. Revisions from a later
 * epoch than the mirrored epoch never count.
 */
export function lastKnown(records: Records, { known, knownEpoch }: KnownRevision): number {
  const isSameEpoch = knownEpoch === undefined || knownEpoch === epochOf(records);
  return isSameEpoch ? known : Math.min(known, records.get(epochKey)?.modRevision ?? known);
}

/** The store prefixes of a namespace's mirrored kinds. */
export const prefixesByKind = (namespace: string): readonly (readonly [KindName, string])[] =>
  mirroredKinds.map((kind) => [
    kind,
    kind === 'Namespace'
      ? storeKey({ kind, namespace: '', name: namespace })
      : storePrefix(kind, namespace),
  ]);

/**
 * Marks the objects that the new home zone knew as mirrored objects. The new home zone's next list then shows which
 * version of each object it has, if any.
 */
export function formerOriginals(
  view: ObjectView,
  records: StoreView,
  namespace: string,
  home: string,
  known: number,
): readonly Change[] {
  return prefixesByKind(namespace).flatMap(([kind, prefix]) =>
    rangeOf(records, prefix)
      .filter((kv) => kv.createRevision <= known && readOrigin(records, kv.key) === undefined)
      .filter((kv) => isMirrorable(kind, view.parsed(kv)))
      .map((kv) => {
        const origin = { revision: 0, home, isActedOnHere: RUNS_ONCE.has(kind) };
        return { key: originKey(kv.key), revision: 0, value: formatOrigin(origin) };
      }),
  );
}
