// The records of how far this zone has mirrored each other zone, by the name of that zone.

import { z } from 'zod';
import {
  defineRecords,
  type Operation,
  type RecordValue,
  type StoreView,
} from '../../../consensus/index.ts';
import { zonesPrefix } from './record-prefixes.ts';

export const cursorsPrefix = `${zonesPrefix}followed/`;
export const syncedNamespacesPrefix = `${zonesPrefix}covered/`;

export const streamCursorSchema = z.object({
  /** The epoch of the other zone's Raft log. Revisions from before and after a recovery are not comparable. */
  epoch: z.number(),
  revision: z.number(),
});
export type StreamCursor = RecordValue<typeof streamCursorSchema>;
export const cursorRecords = defineRecords<StreamCursor>(cursorsPrefix, streamCursorSchema);

/**
 * For each namespace that is mirrored completely: the term of the home zone that sent it (or 0), and the epoch of that
 * zone's Raft log.
 */
export type SyncedNamespaces = Record<string, [term: number, epoch: number]>;
export const syncedNamespacesSchema = z.record(z.string(), z.tuple([z.number(), z.number()]));
export const syncedNamespacesRecords = defineRecords<Readonly<SyncedNamespaces>>(
  syncedNamespacesPrefix,
  syncedNamespacesSchema,
);

export const syncedNamespacesOf = (
  view: Pick<StoreView, 'get'>,
  zone: string,
): Readonly<SyncedNamespaces> => syncedNamespacesRecords.at(zone).read(view) ?? {};

/** Returns no operation if the record is unchanged. An empty record is not created. */
export function updateSyncedNamespaces(
  view: Pick<StoreView, 'get'>,
  zone: string,
  synced: SyncedNamespaces,
): readonly Operation[] {
  const record = syncedNamespacesRecords.at(zone);
  const isEmpty = Object.keys(synced).length === 0 && record.read(view) === undefined;
  return isEmpty ? [] : record.update(view, synced);
}
