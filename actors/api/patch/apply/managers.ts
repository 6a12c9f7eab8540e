// Reads and writes metadata.managedFields: which manager owns which fields.

import type { ManagedFieldsEntry } from 'kubernetes-types/meta/v1.d.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { FieldSet } from './field-set.ts';
import { equalSets, fromFieldsV1, isEmpty, toFieldsV1, unionOf } from './field-set.ts';

export interface Manager {
  readonly name: string;
  readonly operation: 'Apply' | 'Update';
  readonly apiVersion: string;
  /** Empty for the object itself. */
  readonly subresource: string;
  /** In RFC 3339; '' when it is unknown. */
  readonly time: string;
  readonly fields: FieldSet;
}

/** A manager without its fields. */
export type Writer = Omit<Manager, 'time' | 'fields'>;

/** The most managedFields entries for updates; older entries are merged into one. */
const UPDATERS_LIMIT = 10;
const OLD_UPDATERS = 'ancient-changes';

/** The most entries that are read; valid objects have fewer. */
const ENTRIES_LIMIT = 1_000;

/** Whether a managedFields entry belongs to this writer. For an apply, the API version is not compared. */
export const isBy = (manager: Writer, writer: Writer): boolean =>
  manager.name === writer.name &&
  manager.operation === writer.operation &&
  manager.subresource === writer.subresource &&
  (writer.operation === 'Apply' || manager.apiVersion === writer.apiVersion);

/** Clients may write managedFields entries, so the types of their fields are checked. */
const isSaid = (entry: ManagedFieldsEntry): boolean => {
  const { manager, apiVersion, time, subresource } = entry as Readonly<Record<string, unknown>>;
  const fields = [manager, apiVersion, time, subresource];
  return fields.every((field) => field === undefined || typeof field === 'string');
};

/** Parses the managedFields of the versions that are known; undefined when an entry is invalid. */
export function readManagers(
  entries: readonly ManagedFieldsEntry[] | undefined,
  isKnown: (apiVersion: string) => boolean,
): readonly Manager[] | undefined {
  if ((entries?.length ?? 0) > ENTRIES_LIMIT) return undefined;
  const managers: Manager[] = [];
  for (const entry of entries ?? []) {
    const fields = fromFieldsV1(entry.fieldsV1 ?? {});
    const { operation } = entry;
    if (fields === undefined || !isSaid(entry)) return undefined;
    if (operation !== 'Apply' && operation !== 'Update') return undefined;
    const { apiVersion = '' } = entry;
    if (!isKnown(apiVersion)) continue;
    managers.push({
      name: entry.manager ?? '',
      operation,
      apiVersion,
      subresource: (entry as { subresource?: string }).subresource ?? '',
      time: entry.time ?? '',
      fields,
    });
  }
  return managers;
}

/** Formats managedFields in Kubernetes' order: appliers first, then by time. */
export const writeManagers = (managers: readonly Manager[]): ManagedFieldsEntry[] =>
  [...managers].sort(inOrder).map((manager) => ({
    ...(manager.name === '' ? {} : { manager: manager.name }),
    operation: manager.operation,
    apiVersion: manager.apiVersion,
    ...(manager.time === '' ? {} : { time: manager.time }),
    fieldsType: 'FieldsV1',
    fieldsV1: toFieldsV1(manager.fields),
    ...(manager.subresource === '' ? {} : { subresource: manager.subresource }),
  }));

const secondsOf = ({ time }: Manager): number => parseTimestamp(time) ?? 0;

function inOrder(left: Manager, right: Manager): number {
  if (left.operation !== right.operation) return left.operation < right.operation ? -1 : 1;
  if (secondsOf(left) !== secondsOf(right)) return secondsOf(left) - secondsOf(right);
  for (const by of ['name', 'apiVersion', 'subresource'] as const) {
    if (left[by] !== right[by]) return left[by] < right[by] ? -1 : 1;
  }
  return 0;
}

/** Whether both lists of managers own the same fields, ignoring timestamps. */
export const sameManagers = (left: readonly Manager[], right: readonly Manager[]): boolean =>
  left.length === right.length &&
  left.every((one) =>
    right.some((other) => isBy(one, other) && equalSets(one.fields, other.fields)),
  );

/** Drops the managers that own nothing, and merges the oldest updates into one entry. */
export function pruneManagers(managers: readonly Manager[]): readonly Manager[] {
  const some = managers.filter(({ fields }) => !isEmpty(fields));
  const updaters = some.filter(({ operation }) => operation === 'Update').sort(inOrder);
  const excess = updaters.length - UPDATERS_LIMIT;
  if (excess <= 0) return some;
  const old = updaters.slice(0, excess + 1);
  const last = old.at(-1)!;
  const bucket: Manager = {
    ...last,
    name: OLD_UPDATERS,
    subresource: '',
    fields: unionOf(old.map(({ fields }) => fields)),
  };
  return [...some.filter((manager) => !old.includes(manager)), bucket];
}
