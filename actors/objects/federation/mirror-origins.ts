// Which version of the home's object a copy shows, so that a write elsewhere can say what it was decided from.
//
//   /skein/zones/origins/registry/services/shop/web    41 paris        its modRevision in the home paris
//                                                      41 paris UID    and its uid, where the copy has another one
//
// Written in the same transaction as the copy, and deleted with it. A zone that has become the home deletes the
// object first and the origin later (0.2.0 never did), so an origin that is older than its object is ignored.

import type { StoreView } from '../../../consensus/index.ts';
import type { ObjectKey } from '../../kinds/kinds.ts';
import { storeKey } from '../store/object-keys.ts';
import { partOf } from './mirrored-kinds.ts';
import { zonesPrefix } from './charter.ts';

export const originsPrefix = `${zonesPrefix}origins`;

/** The key for the copy with this key in the store, such as `/registry/services/shop/web`. */
export const originKey = (at: string): string => `${originsPrefix}${at}`;

type Records = Pick<StoreView, 'get'>;

export interface Origin {
  readonly revision: number;
  /** The zone that told it. */
  readonly home: string;
  /** Absent when it is that of the copy. */
  readonly uid?: string | undefined;
  /** This was the home before, and what it started stays here. */
  readonly isActedOnHere?: boolean | undefined;
}

const HERE = 'here';

export const formatOrigin = ({ revision, home, uid, isActedOnHere = false }: Origin): string =>
  [revision, home, uid ?? '-', ...(isActedOnHere ? [HERE] : [])].join(' ').replace(/ -$/, '');

/** Undefined when it is no copy. */
export function readOrigin(view: Records, at: string): Origin | undefined {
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

/** The home's modRevision of the object that this is a copy of; undefined when it is no copy. */
export const originOf = (view: Records, at: string): number | undefined =>
  readOrigin(view, at)?.revision;

/** Whether another zone runs this object, which runs once: controllers here leave it alone. */
export function runsElsewhere(view: Records, key: ObjectKey): boolean {
  if (partOf(key.kind) !== 'home') return false;
  const origin = readOrigin(view, storeKey(key));
  return origin !== undefined && origin.isActedOnHere !== true;
}
