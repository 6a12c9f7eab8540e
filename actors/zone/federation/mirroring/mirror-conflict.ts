// What a zone found in the way when it followed a namespace. It writes this into its log, and tells the home.

import type { StoreView } from '../../../../consensus/index.ts';
import { formatObjectKey, parseStoreKey } from '../../../objects/store/object-keys.ts';
import { zonesPrefix } from '../../../objects/federation/charter.ts';
import type { Change } from './change-stream.ts';

/** Names for people, at most `NAMES_LIMIT` of them. */
export interface Named {
  readonly names: readonly string[];
  readonly count: number;
}

export interface Finding {
  /** The zone has its own objects with these names, and follows nothing until somebody decides. */
  readonly conflicts?: Named | undefined;
  /** The home's list lacks these. They stay until somebody accepts that. */
  readonly lacking?: Named | undefined;
  /** The home zone was restored or recovered, and `lacking` names what it would roll back. Nothing is mirrored. */
  readonly isRollback?: true | undefined;
  /** Why some could not be written. */
  readonly refused?: Named | undefined;
  /** Kinds that the zone's program does not know. */
  readonly unknown?: Named | undefined;
}

const NAMES_LIMIT = 5;

export const named = (names: readonly string[]): Named | undefined =>
  names.length === 0
    ? undefined
    : { names: [...names].sort().slice(0, NAMES_LIMIT), count: names.length };

export const listed = ({ names, count }: Named): string =>
  names.join(', ') + (count > names.length ? ` and ${count - names.length} more` : '');

/** The objects with these keys in the store, without their namespace. */
const namesOf = (keys: readonly string[]): readonly string[] =>
  keys.flatMap((at) => {
    const key = parseStoreKey(at);
    return key === undefined ? [] : [formatObjectKey({ ...key, namespace: '' })];
  });

export const findingsPrefix = `${zonesPrefix}findings/`;
export const findingKey = (zone: string, namespace: string): string =>
  `${findingsPrefix}${zone}/${namespace}`;
/** What copies in a zone need there and do not find. */
export const needsPrefix = `${zonesPrefix}needs/`;
export const needsKey = (zone: string, namespace: string): string =>
  `${needsPrefix}${zone}/${namespace}`;
/** A person has decided that what the home lacks may go. */
export const acceptedPrefix = `${zonesPrefix}accepted/`;
export const acceptedKey = (namespace: string): string => `${acceptedPrefix}${namespace}`;

export function findingOf(
  view: Pick<StoreView, 'get'>,
  zone: string,
  namespace: string,
): Finding | undefined {
  const kv = view.get(findingKey(zone, namespace));
  return kv === undefined ? undefined : (JSON.parse(kv.value) as Finding);
}

export interface Found {
  /** Keys in the store. */
  readonly conflicts?: readonly string[];
  readonly lacking?: readonly string[];
  readonly isRollback?: true;
  readonly unknown?: readonly string[];
  readonly refused?: ReadonlyMap<string, string>;
}

/** The record, which is gone when nothing is in the way. */
export function findingChange(zone: string, namespace: string, found: Found): Change {
  const finding: Finding = {
    conflicts: named(namesOf(found.conflicts ?? [])),
    lacking: named(namesOf(found.lacking ?? [])),
    isRollback: found.isRollback,
    refused: named([...(found.refused ?? new Map<string, string>()).values()]),
    unknown: named(found.unknown ?? []),
  };
  const value = JSON.stringify(finding);
  return { key: findingKey(zone, namespace), revision: 0, ...(value === '{}' ? {} : { value }) };
}
