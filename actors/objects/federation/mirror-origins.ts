// Origin records: which revision of the home zone's object a mirrored object shows, so that a write from another zone
// can state its precondition.
//
//   /skein/zones/origins/registry/services/shop/web    41 paris        its modRevision in the home zone paris
//                                                      41 paris UID    and its uid, if the mirror has another one
//
// An origin is written in the same transaction as the mirrored object, and deleted with it. A zone that has become the
// home zone deletes the object first and the origin later (0.2.0 never did), so an origin that is older than its object
// is ignored.

import type { StoreView } from '../../../consensus/index.ts';
import type { ObjectKey } from '../../kinds/kinds.ts';
import { storeKey } from '../store/object-keys.ts';
import { mirrorModeOf } from './mirrored-kinds.ts';
import { spreadOf } from './charter.ts';
import { isWritingZone, primaryOfWorkload } from './primary-record.ts';
import { deletedStatefulSets } from './writer-status.ts';
import { originsPrefix } from './record-prefixes.ts';

/** The origin key of the mirrored object with this store key, such as `/registry/services/shop/web`. */
export const originKey = (at: string): string => `${originsPrefix}${at}`;

type Records = Pick<StoreView, 'get'>;

export interface MirrorOrigin {
  readonly revision: number;
  /** The zone that published the object. */
  readonly home: string;
  /** The uid of the object in the home zone; absent if the mirrored object has the same uid. */
  readonly uid?: string | undefined;
  /** Set if this zone is a former home zone and keeps running the workload that it started. */
  readonly isActedOnHere?: boolean | undefined;
}

const HERE = 'here';

export const formatOrigin = ({
  revision,
  home,
  uid,
  isActedOnHere = false,
}: MirrorOrigin): string =>
  [revision, home, uid ?? '-', ...(isActedOnHere ? [HERE] : [])].join(' ').replace(/ -$/, '');

/** Undefined if the object is not mirrored. */
export function readOrigin(view: Records, at: string): MirrorOrigin | undefined {
  const record = view.get(originKey(at));
  if (record === undefined || record.modRevision < (view.get(at)?.createRevision ?? 0))
    return undefined;
  const [revision, home = '', uid = '-', here] = record.value.split(' ');
  return {
    revision: Number(revision),
    home,
    uid: uid === '-' ? undefined : uid,
    isActedOnHere: here === HERE,
  };
}

/** The home zone's modRevision of a mirrored object; undefined if the object is not mirrored. */
export const originOf = (view: Records, at: string): number | undefined =>
  readOrigin(view, at)?.revision;

/** Whether another zone runs this run-once workload, in which case this zone's controllers leave it alone. */
export function runsElsewhere(view: Records, key: ObjectKey): boolean {
  if (mirrorModeOf(key.kind) !== 'home') return false;
  const primary = primaryOfWorkload(view, key);
  const origin = readOrigin(view, storeKey(key));
  if (primary !== undefined) {
    const isBeingUnlisted = deletedStatefulSets(view, key.namespace).includes(key.name);
    return !isWritingZone(view, primary) || (isBeingUnlisted && origin !== undefined);
  }
  if (origin === undefined) return false;
  // The mirror of a namespace that this zone has left is about to be removed.
  return origin.isActedOnHere !== true || spreadOf(view, key.namespace) === undefined;
}
