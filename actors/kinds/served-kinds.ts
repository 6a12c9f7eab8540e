// All served API versions: each kind's storage version, and the versions to which the kind is converted.

import type { WebhookConversion } from 'kubernetes-types/apiextensions/v1.d.ts';
import type { FieldError } from './rules/field-errors.ts';
import type { NamedKind, OtherForm } from './kind-definition.ts';
import { apiVersionOf, kindDefinition, kindNames } from './kind-table.ts';
import type { KindId, KindName, KubernetesObject, ObjectTypes } from './kinds.ts';
import { invalidObject, readObject } from './object-reading.ts';
import type { FieldValidation, Prepared } from './object-reading.ts';

/**
 * A kind in one of the groups and versions that serve it, with the names, schema and selectable fields that it has
 * there.
 */
export interface ServedKind extends NamedKind {
  /** Identifies the kind uniquely; the same `names.kind` may exist in several groups. */
  readonly id: KindId;
  /**
   * The form in which the kind's objects are stored. For the stored form itself, and for custom kinds, it is this
   * entry.
   */
  readonly stored: ServedKind;
  /** Absent when objects are served in their stored form. */
  readonly form?: OtherForm<KindId>;
  /** False for a stored form that is not served; default yes. */
  readonly isServed?: boolean;
  /** The deprecation warning for every request in this version. */
  readonly deprecation?: string;
  /** The revision of the kind's CustomResourceDefinition. Older objects may lack its defaults. */
  readonly definedAt?: number;
  /** The conversion webhook. Without one, versions differ only by their name. */
  readonly converter?: WebhookConversion | undefined;
  /** True while the CustomResourceDefinition is being deleted, so that no new objects can be created. */
  readonly isEnding?: boolean;
}

/** The kinds that a peer serves. The table is immutable: a new table is built when custom kinds change. */
export interface ServedKinds {
  /** All served forms, in the same order on each peer: the stored forms first, then the converted forms. */
  readonly all: readonly ServedKind[];
  /** Each kind once, in the order of `all`. */
  readonly ids: readonly KindId[];
  /** The kind at this path of the API; undefined when nothing is served there. */
  readonly at: (group: string, version: string, plural: string) => ServedKind | undefined;
  /** The form in which objects of a kind are stored; undefined when nobody defines the kind any more. */
  readonly stored: (id: KindId) => ServedKind | undefined;
  /** The kind that a reference names, in any version of its group. */
  readonly ofReference: (apiVersion: string, kind: string) => KindId | undefined;
}

const apiPathOf = (group: string, version: string, plural: string): string =>
  `${group}/${version}/${plural}`;

const groupOf = (apiVersion: string): string => apiVersion.split('/').slice(0, -1).join('/');

/** The table of these kinds. If two have the same path or name, the first wins. */
export function servedKindsOf(forms: readonly ServedKind[]): ServedKinds {
  const byPath = new Map<string, ServedKind>();
  const byName = new Map<string, KindId>();
  const byId = new Map<KindId, ServedKind>();
  for (const form of forms) {
    const { id, stored, isServed = true } = form;
    const { group, version, plural, kind } = form.names;
    const path = apiPathOf(group, version, plural);
    if (isServed && !byPath.has(path)) byPath.set(path, form);
    if (!byName.has(`${group}/${kind}`)) byName.set(`${group}/${kind}`, id);
    if (!byId.has(id)) byId.set(id, stored);
  }
  return {
    all: [...byPath.values()],
    ids: [...byId.keys()],
    at: (group, version, plural) => byPath.get(apiPathOf(group, version, plural)),
    stored: (id) => byId.get(id),
    ofReference: (apiVersion, kind) => byName.get(`${groupOf(apiVersion)}/${kind}`),
  };
}

/** A built-in kind in all its forms. */
function formsOf(kind: KindName): readonly ServedKind[] {
  const definition = kindDefinition(kind) as unknown as NamedKind;
  const stored: ServedKind = {
    ...definition,
    id: kind,
    get stored() {
      return stored;
    },
  };
  const others = (definition.otherForms ?? []).map((form): ServedKind => {
    const { group, version, schema, selectableFields } = form;
    const names = { ...definition.names, group, version };
    return { ...definition, id: kind, stored, names, schema, selectableFields, form };
  });
  return [stored, ...others];
}

const builtIn = kindNames.map(formsOf);

/** The built-in kinds. */
export const builtInKinds: ServedKinds = servedKindsOf([
  ...builtIn.flatMap(([stored]) => [stored!]),
  ...builtIn.flatMap(([, ...others]) => others),
]);

/** Converts a stored object into the served form. */
export function asServed(served: ServedKind, object: KubernetesObject): KubernetesObject {
  const { form, names, definedAt } = served;
  if (form === undefined && definedAt === undefined) return object;
  const shown = form?.fromStored(object) ?? object;
  const named = { ...shown, kind: names.kind, apiVersion: apiVersionOf(names) };
  const isOld = Number(object.metadata?.resourceVersion) < (definedAt ?? 0);
  return isOld ? asDefined(served, named) : named;
}

/** A custom resource as if it were written now: pruned, and with all current defaults. */
export function asDefined(
  { schema, strategy }: ServedKind,
  object: KubernetesObject,
): KubernetesObject {
  const copy =
    typeof schema === 'string'
      ? structuredClone(object)
      : (schema.read(object).value as KubernetesObject);
  strategy.setDefaults(copy);
  return copy;
}

/** Converts a client's object from the served form into the stored form. */
export function readServed(
  served: ServedKind,
  given: unknown,
  fieldValidation: FieldValidation,
  isNew: boolean,
): Prepared<KindId> {
  const { form } = served;
  const read = readObject(served, given, fieldValidation);
  if (!read.ok || form === undefined) return read;
  const converted = form.toStored(read.object as Readonly<Record<string, unknown>>);
  const { names } = served.stored;
  const object = { ...converted, kind: names.kind, apiVersion: apiVersionOf(names) };
  const errors: readonly FieldError[] = isNew ? (form.validateCreate?.(converted) ?? []) : [];
  return errors.length > 0
    ? invalidObject(served.names, converted, errors)
    : { ok: true, object: object as ObjectTypes[KindId], warnings: read.warnings };
}
