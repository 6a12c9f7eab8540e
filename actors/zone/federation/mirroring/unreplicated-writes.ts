// Unreplicated writes: writes of a former home zone that its successor never saw. They are recorded when the former
// home zone returns, so that nothing is lost unnoticed.

import { orUndefined } from '../../../../runtime/index.ts';
import type { KeyValue, StoreView } from '../../../../consensus/index.ts';
import type { KindId, KubernetesObject } from '../../../kinds/kinds.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { isMirrorable } from '../../../objects/federation/mirrored-kinds.ts';
import { originKey, readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { deletedUids } from '../../../objects/federation/deletion-records.ts';
import { parseStoreKey, storeKey } from '../../../objects/store/object-keys.ts';
import type { Change } from './change-stream.ts';
import { rangesOf, type Takeover } from './former-home.ts';
import { rangeOf } from './published-keys.ts';
import {
  unreplicatedPrefix,
  unreplicatedRecords,
  type UnreplicatedWrite,
} from '../../../objects/federation/unreplicated-records.ts';

/** Unreplicated writes are retained for a week. */
const RETENTION_MS = 7 * 86_400_000;

/** The fields that users write. */
export function userFieldsOf(object: KubernetesObject): object {
  const { metadata, status: _status, ...work } = object as KubernetesObject & { status?: unknown };
  const {
    resourceVersion: _at,
    managedFields: _fields,
    generation: _count,
    ...named
  } = metadata ?? {};
  return { ...work, metadata: named };
}

/** Strips a Secret's data from the record, because only values under a Secret's own store key are encrypted. */
function shown(kind: KindId, object: KubernetesObject | undefined): KubernetesObject | undefined {
  if (kind !== 'Secret' || object === undefined) return object;
  const { data: _data, ...rest } = object as KubernetesObject & { data?: unknown };
  return rest;
}

/** Reads a key range at a past revision; undefined if the revision has been compacted. */
export function rangeAt(
  records: StoreView,
  prefix: string,
  revision: number,
): ReadonlyMap<string, KeyValue> | undefined {
  return orUndefined(
    () => new Map(rangeOf(records, prefix, { revision }).map((kv) => [kv.key, kv])),
  );
}

/**
 * Finds the unreplicated writes. Call this before the objects become mirrored objects, which loses that information.
 */
export function findUnreplicatedWrites(
  view: ObjectView,
  records: StoreView,
  takeover: Takeover,
  nowMs: number,
): readonly Change[] {
  // What was created after the Namespace became a mirror is an operator's own object, not a write of the home zone.
  const namespaceKey = storeKey({ kind: 'Namespace', namespace: '', name: takeover.namespace });
  const lostAt = records.get(originKey(namespaceKey))?.createRevision ?? Infinity;
  return rangesOf(takeover).flatMap(({ kind, prefix, known }) => {
    const isOurs = (kv: KeyValue): boolean =>
      kv.createRevision < lostAt &&
      readOrigin(records, kv.key) === undefined &&
      isMirrorable(kind, view.parsed(kv));
    const isRecorded = (kv: KeyValue): boolean =>
      deletedUids(records, parseStoreKey(kv.key)!).includes(view.parsed(kv).metadata.uid);
    const then = known === 0 ? undefined : rangeAt(records, prefix, known);
    const now = new Map(rangeOf(records, prefix).map((kv) => [kv.key, kv]));
    const changed = [...now.values()].filter((kv) => kv.modRevision > known && isOurs(kv));
    // Once the objects are mirrors, a missing one was deleted by the new home zone.
    const deletable = lostAt === Infinity ? [...(then?.values() ?? [])] : [];
    const deleted = deletable.filter((kv) => !now.has(kv.key) && isOurs(kv) && isRecorded(kv));
    return [...changed, ...deleted].flatMap(({ key }) => {
      const [old, next] = [then?.get(key), now.get(key)].map((kv) => kv && view.parsed(kv));
      if (
        old !== undefined &&
        next !== undefined &&
        sameValue(userFieldsOf(old), userFieldsOf(next))
      )
        return [];
      // The write has already been recorded.
      if (records.get(unreplicatedPrefix + key) !== undefined) return [];
      const edit: UnreplicatedWrite = {
        home: takeover.home,
        foundAtMs: nowMs,
        before: shown(kind, old),
        after: shown(kind, next),
        revisions: { before: known, after: records.revision() },
        ...(old === undefined && now.get(key)!.createRevision > known && { isNew: true }),
        ...(next === undefined && { isRecorded: true }),
      };
      return [{ key: unreplicatedPrefix + key, revision: 0, value: JSON.stringify(edit) }];
    });
  });
}

export const storedUnreplicatedWrites = (
  records: StoreView,
): readonly (readonly [storeKey: string, edit: UnreplicatedWrite])[] =>
  [...unreplicatedRecords.list(records, '/')].map(([path, edit]) => [`/${path}`, edit]);

/** Deletes the unreplicated writes whose retention has expired. */
export const expiredUnreplicatedWrites = (records: StoreView, nowMs: number): readonly Change[] =>
  storedUnreplicatedWrites(records)
    .filter(([, { foundAtMs }]) => nowMs - foundAtMs > RETENTION_MS)
    .map(([key]) => ({ key: unreplicatedPrefix + key, revision: 0 }));
