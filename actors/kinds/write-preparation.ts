// Prepares an object for a write: validates it, fills in defaults, and sets the fields that only the server decides.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { formatFieldError, withErrorLimit, type FieldError } from './rules/field-errors.ts';
import { kindDefinition } from './kind-table.ts';
import {
  CLIENT_METADATA,
  type NamedKind,
  type PartName,
  type Requester,
  type StatusSubresource,
  type Strategy,
} from './kind-definition.ts';
import type { KindId, KindName, KubernetesObject, ObjectTypes } from './kinds.ts';
import { generatedName, timestamp } from './meta/meta.ts';
import {
  validateBareFinalizers,
  validateMetadata,
  validateMetadataUpdate,
} from './rules/meta-validation.ts';
import { samenessOf } from './sameness.ts';
import { invalidObject, readObject, stillMissing, withoutRepeats } from './object-reading.ts';
import type { FieldValidation, Prepared, Read } from './object-reading.ts';
import { cloneJson } from './values/canonical-json.ts';

/** Values for a new object that the caller provides. */
export interface Creation {
  /** Milliseconds since the epoch; becomes metadata.creationTimestamp. */
  readonly nowMs: number;
  readonly uid: string;
  /** The suffix for generateName; see randomNameSuffix. */
  readonly nameSuffix?: string;
  /** The user who creates the object, for kinds that store it. */
  readonly user?: Requester;
}

/** Returns a new object as it will be stored. The given object is not changed. */
export const prepareCreate = <K extends KindName>(
  kind: K,
  given: unknown,
  creation: Creation,
  fieldValidation: FieldValidation = 'Strict',
): Prepared<K> => prepareCreateOf<K>(kindDefinition(kind), given, creation, fieldValidation);

/** The variant that takes the kind's definition, and so also works for custom kinds. */
export function prepareCreateOf<K extends KindId>(
  kind: NamedKind<K>,
  given: unknown,
  creation: Creation,
  fieldValidation: FieldValidation,
): Prepared<K> {
  const read = readObject<K>(kind, given, fieldValidation);
  if (!read.ok) return read;
  const { object } = read;
  const { strategy, names } = kind;

  const metadata = metadataOf(object);
  if ((metadata.name ?? '') === '' && (metadata.generateName ?? '') !== '') {
    metadata.name = generatedName(metadata.generateName!, creation.nameSuffix ?? '');
  }
  metadata.uid = creation.uid;
  metadata.creationTimestamp = timestamp(creation.nowMs);
  if (strategy.countsGenerations !== false) metadata.generation = 1;
  else delete metadata.generation;
  delete metadata.resourceVersion;
  delete metadata.deletionTimestamp;
  delete metadata.deletionGracePeriodSeconds;
  delete metadata.selfLink;
  if (!names.namespaced) delete metadata.namespace;

  if (strategy.hasStatus && strategy.keepsStatusOnCreate !== true) clearStatus(object);
  strategy.setDefaults(object);
  strategy.prepareCreate?.(object, creation);
  return verdict<K>(kind, object, read, () => [
    ...stillMissing(read, object),
    ...metadataErrors(kind, metadata),
    ...strategy.validate(object),
    ...(strategy.validateCreate?.(object) ?? []),
  ]);
}

/**
 * Returns the new state of an object as it will be stored; neither argument is changed. The result has the given
 * object's resourceVersion, which makes the write conditional, or else the resourceVersion of `existing`. `nowMs` is
 * needed when a client writes, as some objects have times that the server sets.
 */
export const prepareUpdate = <K extends KindName>(
  kind: K,
  existing: Readonly<ObjectTypes[K]>,
  given: unknown,
  subresource?: StatusSubresource | PartName,
  fieldValidation: FieldValidation = 'Strict',
  nowMs?: number,
): Prepared<K> =>
  prepareUpdateOf<K>(kindDefinition(kind), existing, given, subresource, fieldValidation, nowMs);

/** The variant that takes the kind's definition, and so also works for custom kinds. */
export function prepareUpdateOf<K extends KindId>(
  kind: NamedKind<K>,
  existing: Readonly<ObjectTypes[K]>,
  given: unknown,
  subresource: StatusSubresource | PartName | undefined,
  fieldValidation: FieldValidation,
  nowMs: number | undefined,
): Prepared<K> {
  const read = readObject<K>(kind, given, fieldValidation);
  if (!read.ok) return read;
  const { strategy } = kind;
  const part =
    subresource === undefined || isOfStatus(subresource)
      ? undefined
      : strategy.parts?.[subresource];
  const object =
    subresource === undefined
      ? read.object
      : withIdentityOf(
          read.object,
          part === undefined
            ? withStatusOf(existing, read.object, strategy)
            : cloneJson(part.take(withDefaults(kind, part.take(read.object, existing)), existing)),
        );
  if (subresource === undefined && strategy.hasStatus) keepStatus(object, existing);

  const metadata = metadataOf(object);
  const old: ObjectMeta = existing.metadata ?? {};
  carryOver(metadata, old);
  // Objects stored by controllers or an earlier release may lack defaults. A write of one part must not add defaults to
  // the rest, and for all other writes the added defaults do not count as a change.
  if (part === undefined) strategy.setDefaults(object);
  const before =
    part === undefined ? (withDefaults(kind, existing) as Readonly<ObjectTypes[K]>) : existing;
  if (subresource === undefined) strategy.prepareUpdate?.(object, before, nowMs);
  else if (isOfStatus(subresource))
    strategy.prepareStatus?.(object, before, { subresource, nowMs });
  if (strategy.countsGenerations === true) {
    const grown = !samenessOf(kind)(
      withoutServerParts(object, strategy),
      withoutServerParts(before, strategy),
    );
    metadata.generation = (old.generation ?? 1) + (grown ? 1 : 0);
  }
  const rules = (): readonly FieldError[] =>
    subresource !== undefined && isOfStatus(subresource)
      ? (strategy.validateStatus?.(object, before) ?? [])
      : [
          ...newErrors(strategy, object, before),
          ...(part ?? { validate: strategy.validateUpdate }).validate(object, before),
        ];
  return verdict<K>(kind, object, read, () => [
    ...stillMissing(read, object),
    ...metadataErrors(kind, metadata),
    ...validateMetadataUpdate(metadata, old),
    ...rules(),
  ]);
}

/**
 * The validation errors of the new state that the old state did not have. Rules get stricter from release to release,
 * and objects stored earlier must still be scaled, labelled and freed of their finalizers.
 */
function newErrors<K extends KindId>(
  { validate }: Strategy<K>,
  next: ObjectTypes[K],
  old: Readonly<ObjectTypes[K]>,
): readonly FieldError[] {
  const errors = validate(next);
  if (errors.length === 0) return errors;
  const known = new Set(validate(old as ObjectTypes[K]).map(formatFieldError));
  return errors.filter((error) => !known.has(formatFieldError(error)));
}

/** Completes a new object that the cluster builds from already validated parts. The argument is not changed. */
export function completed<K extends KindName>(
  kind: K,
  given: Readonly<ObjectTypes[K]>,
): ObjectTypes[K] {
  const object = defaulted(kind, given);
  const { strategy } = kindDefinition(kind);
  if (strategy.countsGenerations !== false) metadataOf(object).generation = 1;
  strategy.prepareCreate?.(object, {});
  return object;
}

/** Returns a copy with all defaults filled in, without validating it. */
export const defaulted = <K extends KindName>(
  kind: K,
  object: Readonly<ObjectTypes[K]>,
): ObjectTypes[K] => withDefaults<K>(kindDefinition(kind), object);

function withDefaults<K extends KindId>(
  { strategy }: NamedKind<K>,
  object: Readonly<ObjectTypes[K]>,
): ObjectTypes[K] {
  const copy = cloneJson(object) as ObjectTypes[K];
  strategy.setDefaults(copy);
  return copy;
}

const metadataErrors = <K extends KindId>(
  { names, strategy }: NamedKind<K>,
  metadata: Readonly<ObjectMeta>,
): readonly FieldError[] =>
  validateMetadata(
    metadata,
    names.namespaced,
    strategy.nameProblems,
    strategy.bareFinalizers === true ? validateBareFinalizers : undefined,
  );

/** Whether the subresource writes the status; the other subresources change a part of the spec. */
const isOfStatus = (subresource: StatusSubresource | PartName): subresource is StatusSubresource =>
  subresource === 'status' || subresource === 'approval';

/** Only the server may write these fields. */
type WritableMeta = { -readonly [F in keyof ObjectMeta]: ObjectMeta[F] };

function metadataOf(object: KubernetesObject): WritableMeta {
  object.metadata ??= {};
  return object.metadata;
}

/** Copies the fields that an update cannot change from the old object. */
function carryOver(metadata: WritableMeta, old: ObjectMeta): void {
  metadata.name ??= old.name ?? '';
  // Manifests often name a namespace for cluster-scoped objects, too.
  if (old.namespace === undefined) delete metadata.namespace;
  else metadata.namespace ??= old.namespace;
  for (const field of ['uid', 'resourceVersion'] as const) {
    if ((metadata[field] ?? '') === '' && old[field] !== undefined) metadata[field] = old[field];
  }
  for (const field of FROM_OLD) {
    if (old[field] === undefined) delete metadata[field];
    else Object.assign(metadata, { [field]: old[field] });
  }
}

const FROM_OLD = [
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'generateName',
  'generation',
  'selfLink',
] as const;

const clearStatus = (object: object): void => {
  delete (object as { status?: unknown }).status;
};

function keepStatus(object: object, existing: object): void {
  const { status } = existing as { status?: unknown };
  if (status === undefined) clearStatus(object);
  else Object.assign(object, { status: cloneJson(status) });
}

/** The existing object with the new status, and with the other fields that a write of the status may change. */
function withStatusOf<K extends KindId>(
  existing: Readonly<ObjectTypes[K]>,
  given: ObjectTypes[K],
  strategy: Strategy<K>,
): ObjectTypes[K] {
  const object = cloneJson(existing) as ObjectTypes[K];
  keepStatus(object, given);
  object.metadata = metadataByStatus(strategy, given.metadata ?? {}, existing.metadata ?? {});
  return object;
}

/** The metadata after a write of the status, where `next` is the metadata that the client sent. */
export function metadataByStatus(
  { keptByStatus = [] }: Pick<Strategy<KindId>, 'keptByStatus'>,
  next: Readonly<ObjectMeta>,
  old: Readonly<ObjectMeta>,
): ObjectMeta {
  const metadata: Record<string, unknown> = { ...old };
  for (const field of CLIENT_METADATA) {
    if (keptByStatus.includes(field)) continue;
    if (next[field] === undefined) delete metadata[field];
    else metadata[field] = next[field];
  }
  return metadata;
}

/** `object` with the uid, name, namespace, resourceVersion and managedFields of `given`. */
function withIdentityOf<K extends KindId>(
  given: ObjectTypes[K],
  object: ObjectTypes[K],
): ObjectTypes[K] {
  const { uid, resourceVersion, name, namespace, managedFields } = given.metadata ?? {};
  const fields = { uid, resourceVersion, name, namespace, managedFields };
  for (const [field, value] of Object.entries(fields)) {
    if (value !== undefined && value !== '') Object.assign(metadataOf(object), { [field]: value });
  }
  return object;
}

/**
 * The part of an object whose changes raise its generation: everything but metadata, apiVersion and kind, and a status
 * with a subresource of its own.
 */
function withoutServerParts(
  object: object,
  { hasStatus }: Pick<Strategy<KindId>, 'hasStatus'>,
): object {
  const { metadata: _m, apiVersion: _a, kind: _k, ...rest } = object as KubernetesObject;
  const { status: _s, ...spec } = rest as { readonly status?: unknown };
  return hasStatus ? spec : rest;
}

/** The most validation errors that are collected; already more than a Status can list. */
const ERRORS_LIMIT = 2_000;

function verdict<K extends KindId>(
  { names, schema }: NamedKind<K>,
  object: ObjectTypes[K],
  { warnings }: Read<K>,
  validate: () => readonly FieldError[],
): Prepared<K> {
  // Custom schemas limit their errors themselves: even valid objects produce errors, in the branches of `anyOf`.
  const found = typeof schema === 'string' ? withErrorLimit(validate) : validate();
  const errors = withoutRepeats(found.slice(0, ERRORS_LIMIT));
  if (errors.length === 0) return { ok: true, object, warnings };
  return invalidObject(names, object, errors);
}
