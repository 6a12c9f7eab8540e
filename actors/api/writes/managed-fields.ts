// Updates metadata.managedFields of an object that is about to be written.

import type { ManagedFieldsEntry } from 'kubernetes-types/meta/v1.d.ts';
import { unreachable } from '../../../runtime/index.ts';
import type { PartName, StatusSubresource } from '../../kinds/kind-definition.ts';
import { apiVersionOf } from '../../kinds/kind-table.ts';
import { isCustom, type KubernetesObject } from '../../kinds/kinds.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import { fieldAt, USUAL_SCALE, withFieldAt } from '../../kinds/scale-paths.ts';
import type { AnyDefinition, Exchange } from '../exchange.ts';
import { fieldTypeOf } from '../patch/apply/field-type.ts';
import type { Manager } from '../patch/apply/managers.ts';
import { readManagers, sameManagers, writeManagers } from '../patch/apply/managers.ts';
import { trackUpdate } from '../patch/apply/tracking.ts';
import type { JsonObject } from '../request/json-object.ts';
import { writerOf } from './writer.ts';

/** The part of an object that a write changes; '' is everything except the status. */
export type Written = '' | 'scale' | StatusSubresource | PartName;

const entriesOf = (object: KubernetesObject): readonly ManagedFieldsEntry[] | undefined =>
  object.metadata?.managedFields;

/**
 * The managers in an object's managedFields; none if the entries are invalid. All versions of a custom kind share their
 * managers, since a field is the same in each version that has it.
 */
export function managersOf(
  { id, names }: AnyDefinition,
  object: KubernetesObject,
): readonly Manager[] {
  const isKnown = (apiVersion: string): boolean =>
    isCustom(id) ? apiVersion.startsWith(`${names.group}/`) : apiVersion === apiVersionOf(names);
  return readManagers(entriesOf(object), isKnown) ?? [];
}

/**
 * Sets the managers of an object; keeps the old entries when nothing has changed. `known` are the old managers, if
 * they are parsed already.
 */
export function withManagers(
  definition: AnyDefinition,
  object: KubernetesObject,
  managers: readonly Manager[],
  old: KubernetesObject | undefined,
  known?: readonly Manager[],
): KubernetesObject {
  const { managedFields: _given, ...metadata } = object.metadata ?? {};
  if (managers.length === 0) return { ...object, metadata };
  const before = old === undefined ? [] : (known ?? managersOf(definition, old));
  const isOld =
    old !== undefined &&
    (managers === before || (sameManagers(managers, before) && sameTimes(managers, before)));
  const managedFields = isOld ? [...entriesOf(old)!] : writeManagers(managers);
  return { ...object, metadata: { ...metadata, managedFields } };
}

const sameTimes = (left: readonly Manager[], right: readonly Manager[]): boolean => {
  const times = (of: readonly Manager[]): string =>
    of
      .map(({ time }) => time)
      .sort()
      .join();
  return times(left) === times(right);
};

const resizable = (containers: unknown): unknown =>
  Array.isArray(containers)
    ? containers.map((container: JsonObject) => {
        const { name, resources, resizePolicy } = container;
        return { name, resources, resizePolicy };
      })
    : undefined;

const withoutKept = (metadata: unknown, retained: readonly string[] = []): unknown =>
  Object.fromEntries(Object.entries(metadata ?? {}).filter(([field]) => !retained.includes(field)));

/** The part of an object, or of an applied configuration, that a write concerns. */
export function ownedPart(
  { strategy, scale = USUAL_SCALE }: AnyDefinition,
  object: JsonObject,
  written: Written,
): JsonObject {
  const { status, ...rest } = object;
  const { ephemeralContainers, containers, initContainers } = (object['spec'] ?? {}) as JsonObject;
  switch (written) {
    case 'approval':
    case 'status':
      return { metadata: withoutKept(object['metadata'], strategy.keptByStatus), status };
    case 'scale':
      return withFieldAt({}, scale.wanted, fieldAt(object, scale.wanted)) as JsonObject;
    case 'ephemeralcontainers':
      return { spec: { ephemeralContainers } };
    case 'resize':
      return {
        spec: { containers: resizable(containers), initContainers: resizable(initContainers) },
      };
    case '':
      return strategy.hasStatus ? rest : object;
    default:
      return unreachable(written);
  }
}

/** The part of a stored object that a write concerns, without its managedFields. */
export function ownable(
  definition: AnyDefinition,
  object: KubernetesObject | undefined,
  written: Written,
): JsonObject {
  if (object === undefined) return {};
  const { managedFields: _m, ...metadata } = object.metadata ?? {};
  return ownedPart(definition, { ...object, metadata }, written);
}

/** A list with a single empty entry, or an empty list, asks to remove all managers. */
const isReset = (entries: readonly ManagedFieldsEntry[] | undefined): boolean =>
  entries !== undefined &&
  (entries.length === 0 || (entries.length === 1 && Object.keys(entries[0]!).length === 0));

/** The field managers before this write: the managedFields in the request, or else the stored managedFields. */
function startOf(
  definition: AnyDefinition,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
  written: Written,
): readonly Manager[] {
  const stored = (): readonly Manager[] => (old === undefined ? [] : managersOf(definition, old));
  if (written !== '') return stored();
  const given = entriesOf(next);
  if (isReset(given)) return [];
  if (given === undefined || given === old?.metadata?.managedFields) return stored();
  const managers = managersOf(definition, next);
  return managers.length === 0 ? stored() : managers;
}

/** The new state of an object, with its managers after this create, update or patch. */
export function trackManagers(
  exchange: Exchange,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
  written: Written,
): KubernetesObject {
  const { gateway } = exchange;
  // Fields are tracked in the stored form, regardless of the requested version.
  const definition = exchange.definition.stored;
  const start = startOf(definition, next, old, written);
  // Without known managers, an object is not tracked until its first apply. Otherwise the next writer would seem to
  // own all fields.
  if (old !== undefined && start.length === 0) return withManagers(definition, next, [], old);
  const managers = trackUpdate(
    start,
    ownable(definition, old, written),
    ownable(definition, next, written),
    fieldTypeOf(definition.schema),
    writerOf(exchange, 'Update', written),
    { time: timestamp(gateway.clock.wallMs()) },
  );
  const isStored = entriesOf(next) === old?.metadata?.managedFields || written !== '';
  return withManagers(definition, next, managers, old, isStored ? start : undefined);
}
