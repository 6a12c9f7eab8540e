// The stored change stream cursors: how far this zone has mirrored each other zone.

import type { Operation, StoreView } from '../../../../consensus/index.ts';
import { coveredPrefix, followedPrefix } from '../../../objects/federation/home-zone.ts';
import type { Covered, Place } from './change-stream.ts';

type Records = Pick<StoreView, 'get'>;

const read = (view: Records, key: string): unknown => {
  const kv = view.get(key);
  return kv === undefined ? undefined : JSON.parse(kv.value);
};

export const placeOf = (view: Records, zone: string): Place | undefined =>
  read(view, followedPrefix + zone) as Place | undefined;

export const placePut = (zone: string, place: Place): Operation => ({
  type: 'put',
  key: followedPrefix + zone,
  value: JSON.stringify(place),
});

/** The namespaces of the other zone that this zone has mirrored completely. */
export const coveredOf = (view: Records, zone: string): Covered =>
  (read(view, coveredPrefix + zone) as Covered | undefined) ?? {};

/** Returns no operation if the record is unchanged. */
export function coveredPut(view: Records, zone: string, covered: Covered): readonly Operation[] {
  const key = coveredPrefix + zone;
  const value = JSON.stringify(covered);
  return (view.get(key)?.value ?? '{}') === value ? [] : [{ type: 'put', key, value }];
}
