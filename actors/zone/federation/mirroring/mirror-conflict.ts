// Conflicts that a zone found while mirroring a namespace. The zone stores them and publishes them to the home zone.

import { z } from 'zod';
import { defineRecords, type RecordValue, type StoreView } from '../../../../consensus/index.ts';
import { formatObjectKey, parseStoreKey } from '../../../objects/store/object-keys.ts';
import type { Change } from './change-stream.ts';
import { zonesPrefix } from '../../../objects/federation/record-prefixes.ts';

/** Names to show to users, at most `NAMES_LIMIT` of them. */
const nameListSchema = z.object({ names: z.array(z.string()), count: z.number() });
export type NameList = RecordValue<typeof nameListSchema>;

const mirrorConflictSchema = z.object({
  /** The zone has its own objects with these names, and mirrors nothing until an operator decides. */
  conflicts: nameListSchema.optional(),
  /** The zone has its own objects of optional kinds with these names, and mirrors everything else. */
  shadowed: nameListSchema.optional(),
  /** Objects that the home zone's list lacks. They stay until an operator accepts their deletion. */
  lacking: nameListSchema.optional(),
  /**
   * The home zone was restored or recovered, and `lacking` names the objects that it would roll back. Nothing is
   * mirrored meanwhile.
   */
  isRollback: z.literal(true).optional(),
  /** Why some objects could not be written. */
  refused: nameListSchema.optional(),
  /** Kinds that the zone's version of Skein does not know. */
  unknown: nameListSchema.optional(),
});
export type MirrorConflict = RecordValue<typeof mirrorConflictSchema>;

const NAMES_LIMIT = 5;

export const named = (names: readonly string[]): NameList | undefined =>
  names.length === 0
    ? undefined
    : { names: [...names].sort().slice(0, NAMES_LIMIT), count: names.length };

export const listed = ({ names, count }: NameList): string =>
  names.join(', ') + (count > names.length ? ` and ${count - names.length} more` : '');

/** The names of the objects with these store keys, without their namespace. */
const namesOf = (keys: readonly string[]): readonly string[] =>
  keys.flatMap((at) => {
    const key = parseStoreKey(at);
    return key === undefined ? [] : [formatObjectKey({ ...key, namespace: '' })];
  });

export const conflictsPrefix = `${zonesPrefix}findings/`;
export const conflictKey = (zone: string, namespace: string): string =>
  `${conflictsPrefix}${zone}/${namespace}`;
/** Records the dependencies that mirrored objects need in a zone and that are missing there. */
export const needsPrefix = `${zonesPrefix}needs/`;
export const needsKey = (zone: string, namespace: string): string =>
  `${needsPrefix}${zone}/${namespace}`;
/** Records that an operator has accepted the deletion of the objects that the home zone lacks. */
export const acceptedPrefix = `${zonesPrefix}accepted/`;
export const acceptedKey = (namespace: string): string => `${acceptedPrefix}${namespace}`;

const conflictRecords = defineRecords<MirrorConflict>(conflictsPrefix, mirrorConflictSchema, {
  ifInvalid: 'absent',
});
export const needsRecords = defineRecords<NameList>(needsPrefix, nameListSchema, {
  ifInvalid: 'absent',
});

export const conflictOf = (
  view: Pick<StoreView, 'get'>,
  zone: string,
  namespace: string,
): MirrorConflict | undefined => conflictRecords.at(`${zone}/${namespace}`).read(view);

export interface Found {
  /** The store keys of this zone's own objects that conflict with the home zone's objects. */
  readonly conflicts?: readonly string[];
  readonly shadowed?: readonly string[];
  readonly lacking?: readonly string[];
  readonly isRollback?: true;
  readonly unknown?: readonly string[];
  readonly refused?: ReadonlyMap<string, string>;
}

/** Writes the conflict record, or deletes it if there is no conflict. */
export function conflictChange(zone: string, namespace: string, found: Found): Change {
  const finding: MirrorConflict = {
    conflicts: named(namesOf(found.conflicts ?? [])),
    shadowed: named(namesOf(found.shadowed ?? [])),
    lacking: named(namesOf(found.lacking ?? [])),
    isRollback: found.isRollback,
    refused: named([...(found.refused ?? new Map<string, string>()).values()]),
    unknown: named(found.unknown ?? []),
  };
  const value = JSON.stringify(finding);
  return { key: conflictKey(zone, namespace), revision: 0, ...(value === '{}' ? {} : { value }) };
}
