// The stored change stream cursors: how far this zone has mirrored each other zone.

import type { Operation, StoreView } from '../../../../consensus/index.ts';
import { syncedNamespacesPrefix, cursorsPrefix } from '../../../objects/federation/home-zone.ts';
import type { SyncedNamespaces, StreamCursor } from './change-stream.ts';

type Records = Pick<StoreView, 'get'>;

const read = (view: Records, key: string): unknown => {
  const kv = view.get(key);
  return kv === undefined ? undefined : JSON.parse(kv.value);
};

export const cursorOf = (view: Records, zone: string): StreamCursor | undefined =>
  read(view, cursorsPrefix + zone) as StreamCursor | undefined;

export const cursorPut = (zone: string, cursor: StreamCursor): Operation => ({
  type: 'put',
  key: cursorsPrefix + zone,
  value: JSON.stringify(cursor),
});

/** The namespaces of the other zone that this zone has mirrored completely. */
export const syncedNamespacesOf = (view: Records, zone: string): SyncedNamespaces =>
  (read(view, syncedNamespacesPrefix + zone) as SyncedNamespaces | undefined) ?? {};

/** Returns no operation if the record is unchanged. */
export function syncedNamespacesPut(
  view: Records,
  zone: string,
  synced: SyncedNamespaces,
): readonly Operation[] {
  const key = syncedNamespacesPrefix + zone;
  const value = JSON.stringify(synced);
  return (view.get(key)?.value ?? '{}') === value ? [] : [{ type: 'put', key, value }];
}
