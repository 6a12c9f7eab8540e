// Detects that a restored or recovered home zone would roll back what this zone has mirrored. Pure.
//
// Revisions of two epochs cannot be compared, so the contents are.

import type { StoreView } from '../../../../consensus/index.ts';
import type { KubernetesObject } from '../../../kinds/kinds.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { PENDING_RESTORE } from '../../../objects/storage/pending-restore.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import { charterOf, spreadOf } from '../../../objects/federation/charter.ts';
import { readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { mirrorOf } from './mirrored-object.ts';
import type { Change } from './change-stream.ts';
import { conflictOf } from './mirror-conflict.ts';
import { userFieldsOf } from './unreplicated-writes.ts';

/**
 * The fields to compare. The pending-restore annotation is ignored, because a restore adds it without changing what
 * users wrote.
 */
function contentOf(object: KubernetesObject): object {
  const { [PENDING_RESTORE]: _mark, ...annotations } = object.metadata?.annotations ?? {};
  return userFieldsOf({ ...object, metadata: { ...object.metadata, annotations } });
}

/**
 * Whether the change would create, delete or edit an object in this zone. A status change does not count as an edit.
 */
export function altersObject(view: ObjectView, records: StoreView, change: Change): boolean {
  const key = parseStoreKey(change.key);
  if (key === undefined) return false;
  const present: KubernetesObject | undefined = view.get(key.kind, key.namespace, key.name);
  const origin = readOrigin(records, change.key);
  if (change.value === undefined) return present !== undefined && origin !== undefined;
  if (present === undefined) return true;
  const incoming = JSON.parse(change.value) as KubernetesObject;
  if (origin !== undefined && incoming.metadata?.uid !== (origin.uid ?? present.metadata?.uid)) {
    return true;
  }
  const mirror = mirrorOf(view.kinds(), key.kind, incoming, present);
  return typeof mirror !== 'string' && !sameValue(contentOf(mirror), contentOf(present));
}

/** The zones that wait for an operator's decision on a rollback, as far as this zone knows. */
export const pendingRollbacks = (records: StoreView) =>
  Object.keys(charterOf(records)?.namespaces ?? {}).flatMap((namespace) => {
    const { among = [], home = '' } = spreadOf(records, namespace) ?? {};
    return among
      .filter((zone) => conflictOf(records, zone, namespace)?.isRollback === true)
      .map((zone) => ({ namespace, home, zone }));
  });
