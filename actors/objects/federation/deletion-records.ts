// Deletion records (tombstones): the evidence that an object of a spread namespace was deleted, and is not just missing.
//
//   /skein/zones/deletions/shop/registry/services/shop/web    {"uids":["…"]}
//
// The home zone writes a record in the transaction that deletes the object. The other zones store the records that they
// receive, so the evidence outlasts a change of the home zone.

import { z } from 'zod';
import {
  defineRecords,
  type Operation,
  type StoreView,
  type TypedRecord,
} from '../../../consensus/index.ts';
import type { KindId, KubernetesObject, ObjectKey } from '../../kinds/kinds.ts';
import { isEnding } from '../finalizers.ts';
import type { ObjectView, ObjectWrite } from '../objects.ts';
import { objectKey, storeKey } from '../store/object-keys.ts';
import type { Behalf } from '../store/write-origin.ts';
import { charterOf, spreadOf, type ReplicatedClaim } from './charter.ts';
import { canBeMirrored, isMirrorable, namespaceOf } from './mirrored-kinds.ts';
import { mirrorModeIn } from './optional-kinds.ts';
import { deletionsPrefix } from './record-prefixes.ts';

type Records = Pick<StoreView, 'get'>;

/** How many deleted objects of one name a record lists. */
export const UIDS_LIMIT = 8;
/** How many records a namespace retains. */
export const DELETIONS_LIMIT = 2_000;

/** These duties complete a user's deletion of a namespace, or of an object that a claim names as its owner. */
const CASCADING_DUTIES: readonly string[] = ['namespace-collector', 'owner-collector'];

const deletionSchema = z.object({
  /** The uids of the deleted objects with this name, the latest last. */
  uids: z.array(z.string()).readonly(),
});
type DeletionRecord = Readonly<z.infer<typeof deletionSchema>>;

const deletionRecords = defineRecords<DeletionRecord>(deletionsPrefix, deletionSchema);

export const deletionRecordOf = (key: ObjectKey): TypedRecord<DeletionRecord> =>
  deletionRecords.at(namespaceOf(key) + storeKey(key));

export const deletedUids = (records: Records, key: ObjectKey): readonly string[] =>
  deletionRecordOf(key).read(records)?.uids ?? [];

/** Whether a user has deleted the claim for which this replicated volume is listed, or the claim's namespace. */
export function isOfDeletedClaim(
  records: Records,
  { namespace, name }: Pick<ObjectKey, 'namespace' | 'name'>,
  listed: ReplicatedClaim | undefined,
): boolean {
  const isDeleted = (key: ObjectKey, uid: string | undefined): boolean =>
    uid !== undefined && deletedUids(records, key).includes(uid);
  return (
    isDeleted({ kind: 'PersistentVolumeClaim', namespace, name }, listed?.claimUid) ||
    isDeleted({ kind: 'Namespace', namespace: '', name: namespace }, listed?.namespaceUid)
  );
}

/** The deleted uids of a namespace, by store key. */
export const deletionsIn = (
  records: Pick<StoreView, 'range'>,
  namespace: string,
): ReadonlyMap<string, readonly string[]> =>
  new Map(
    [...deletionRecords.list(records, `${namespace}/`)].map(([path, { uids }]) => [
      `/${path}`,
      uids,
    ]),
  );

/** The write that makes the record list these uids; none if it does. */
export function updateDeletionRecord(
  records: Records,
  key: ObjectKey,
  uids: readonly string[],
): readonly Operation[] {
  const latest = [...new Set(uids)].slice(-UIDS_LIMIT);
  return deletionRecordOf(key).update(records, latest.length === 0 ? undefined : { uids: latest });
}

/** Whether the write takes a mirrored object away from the other zones. Only its deletion does that to a claim. */
function endsMirroring({ type, kind, object }: ObjectWrite): boolean {
  if (type === 'delete' || isEnding(object)) return true;
  return kind !== 'PersistentVolumeClaim' && !isMirrorable(kind, object);
}

/** Whether the writer speaks for a user. A duty that deletes a claim for a reason of its own does not. */
const mayDeleteEverywhere = (kind: KindId, behalf: Behalf | undefined): boolean =>
  kind !== 'PersistentVolumeClaim' ||
  behalf?.type !== 'duty' ||
  CASCADING_DUTIES.includes(behalf.duty);

/** The records that accompany these writes in the home zone. */
export function recordDeletions(
  view: Pick<ObjectView, 'get'>,
  records: Records,
  writes: readonly ObjectWrite[],
  behalf: Behalf | undefined,
): readonly Operation[] {
  if (charterOf(records) === undefined) return [];
  return writes.flatMap((write) => {
    const { type, kind } = write;
    if (type === 'create' || !canBeMirrored(kind) || !endsMirroring(write)) return [];
    const key = objectKey(kind, write.object);
    const namespace = namespaceOf(key);
    const isPublished =
      spreadOf(records, namespace)?.isHome === true &&
      mirrorModeIn(records, kind, namespace) !== 'own';
    if (!isPublished || !mayDeleteEverywhere(kind, behalf)) return [];
    const before: KubernetesObject | undefined = view.get(kind, key.namespace, key.name);
    if (before === undefined || !isMirrorable(kind, before)) return [];
    const uids = [...deletedUids(records, key), before.metadata?.uid ?? ''];
    return updateDeletionRecord(records, key, uids);
  });
}
