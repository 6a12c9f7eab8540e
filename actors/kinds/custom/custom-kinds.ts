// The custom kinds of a CustomResourceDefinition: one for each version that it serves.

import type {
  CustomResourceDefinition,
  CustomResourceDefinitionVersion,
  CustomResourceSubresourceScale,
  SelectableField,
} from 'kubernetes-types/apiextensions/v1.d.ts';
import {
  CLIENT_METADATA,
  type ObjectSchema,
  type Strategy,
  type KindForm,
} from '../kind-definition.ts';
import type { CustomKind, KindNames } from '../kinds.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import type { ServedKind } from '../served-kinds.ts';
import { isEstablished } from './accepted-names.ts';
import { customColumns } from './custom-columns.ts';
import { compileSchema, type CustomSchema, type VersionSchema } from './custom-schema.ts';
import { invalid, type FieldError } from '../rules/field-errors.ts';
import { fieldAt, textAt, type ScalePaths } from '../scale-paths.ts';
import { compareVersions } from '../rules/version-order.ts';

type Definition = Readonly<CustomResourceDefinition>;
type Version = Readonly<CustomResourceDefinitionVersion>;

/**
 * The kinds that a definition serves, the storage version first. Schemas are large and most are never used, so they are
 * read again with `reload` and compiled for the first object.
 */
export function customKindsOf(
  definition: Definition,
  definedAt: number,
  reload: () => Definition,
): readonly ServedKind[] {
  const storage = definition.spec.versions.find((version) => version.storage);
  if (storage === undefined || !isEstablished(definition)) return [];
  const stored = versionOf(definition, storage, definedAt, reload);
  const others = definition.spec.versions
    .filter((version) => version.served && version !== storage)
    .map((version) => versionOf(definition, version, definedAt, reload));
  return [stored, ...others];
}

type Spec = Readonly<CustomResourceDefinition['spec']>;

/** The warning for users of a version; undefined if it is not deprecated. */
function deprecationOfVersion(
  { group, names, versions }: Spec,
  version: Readonly<Spec['versions'][number]>,
): string | undefined {
  if (version.deprecated !== true) return undefined;
  if (version.deprecationWarning !== undefined) return version.deprecationWarning;
  const [better] = versions
    .filter(({ served, deprecated }) => served && deprecated !== true)
    .map(({ name }) => name)
    .filter((name) => compareVersions(name, version.name) < 0)
    .toSorted(compareVersions);
  const old = `${group}/${version.name} ${names.kind} is deprecated`;
  return better === undefined ? old : `${old}; use ${group}/${better} ${names.kind}`;
}

/** Splits a selectable field's path, which consists only of field names, such as `.spec.colour`. */
const plainPath = (path: string): readonly string[] => path.replace(/^\./, '').split('.');

const selectablePaths = (
  fields: readonly Readonly<SelectableField>[] = [],
): KindForm<CustomKind>['selectableFields'] =>
  Object.fromEntries(
    fields.map(({ jsonPath }) => {
      const path = plainPath(jsonPath);
      return [path.join('.'), (object: object) => textAt(object, path)];
    }),
  );

function versionOf(
  definition: Definition,
  version: Version,
  definedAt: number,
  reload: () => Definition,
): ServedKind {
  const { spec, status } = definition;
  const names = status?.acceptedNames ?? spec.names;
  const { subresources = {}, name } = version;
  const scale = subresources.scale && scaleOf(subresources.scale);
  const deprecation = deprecationOfVersion(spec, version);
  let compiled: CustomSchema | undefined;
  const written = (): VersionSchema =>
    reload().spec.versions.find((one) => one.name === name) ?? {};
  const schema = (): CustomSchema => (compiled ??= compileSchema(written()));
  const lazy: CustomSchema & ObjectSchema = {
    read: (given) => schema().read(given),
    structure: () => schema().structure(),
    written: () => written().schema?.openAPIV3Schema ?? {},
    setDefaults: (object) => schema().setDefaults(object),
    problems: (next, old) => schema().problems(next, old),
  };
  const id: CustomKind = `${spec.names.plural}.${spec.group}`;
  const served: ServedKind = {
    id,
    // Objects are read and validated in the requested version, and converted when they are written.
    get stored() {
      return served;
    },
    ...(spec.conversion?.strategy === 'Webhook' && { converter: spec.conversion.webhook }),
    isServed: version.served,
    definedAt,
    isEnding: definition.metadata?.deletionTimestamp !== undefined,
    names: namesOf(spec.group, name, names, spec.scope === 'Namespaced'),
    schema: lazy,
    subresources: [
      ...(subresources.status === undefined ? [] : (['status'] as const)),
      ...(subresources.scale === undefined ? [] : (['scale'] as const)),
    ],
    columns: customColumns(version.additionalPrinterColumns),
    selectableFields: selectablePaths(version.selectableFields),
    ...(scale && { scale }),
    ...(deprecation !== undefined && { deprecation }),
    strategy: strategyOf(lazy, subresources.status !== undefined, scale),
  };
  return served;
}

const scaleOf = ({
  specReplicasPath,
  statusReplicasPath,
  labelSelectorPath = '',
}: Readonly<CustomResourceSubresourceScale>): ScalePaths => ({
  wanted: plainPath(specReplicasPath),
  present: plainPath(statusReplicasPath),
  ...(labelSelectorPath !== '' && { selector: plainPath(labelSelectorPath) }),
});

const namesOf = (
  group: string,
  version: string,
  { kind, plural, singular, shortNames, categories }: Definition['spec']['names'],
  namespaced: boolean,
): KindNames => ({
  kind,
  group,
  version,
  plural,
  singular: singular ?? kind.toLowerCase(),
  shortNames: shortNames ?? [],
  categories: categories ?? [],
  namespaced,
});

const REPLICAS_LIMIT = 2 ** 31 - 1;

function replicasError(object: object, path: readonly string[]): readonly FieldError[] {
  const value = fieldAt(object, path);
  if (value === undefined) return [];
  const at = `.${path.join('.')}`;
  if (!Number.isInteger(value)) {
    return [invalid(at, value, `${at} accessor error: it must be a whole number`)];
  }
  if (Number(value) < 0) return [invalid(at, value, 'should be a non-negative integer')];
  return Number(value) > REPLICAS_LIMIT
    ? [invalid(at, value, `should be less than or equal to ${REPLICAS_LIMIT}`)]
    : [];
}

/** Validates that the replica counts in a custom resource are numbers that a Scale can hold. */
function scaleProblems(object: object, scale: ScalePaths | undefined): readonly FieldError[] {
  if (scale === undefined) return [];
  const selector = scale.selector === undefined ? undefined : fieldAt(object, scale.selector);
  const at = `.${(scale.selector ?? []).join('.')}`;
  const isText = selector === undefined || typeof selector === 'string';
  return [
    ...replicasError(object, scale.wanted),
    ...replicasError(object, scale.present),
    ...(isText ? [] : [invalid(at, selector, `${at} accessor error: it must be a string`)]),
  ];
}

function strategyOf(
  schema: CustomSchema,
  hasStatus: boolean,
  scale: ScalePaths | undefined,
): Strategy<CustomKind> {
  const problems: CustomSchema['problems'] = (next, old) => [
    ...schema.problems(next, old),
    ...scaleProblems(next, scale),
  ];
  return {
    nameProblems: subdomainProblems,
    bareFinalizers: true,
    setDefaults: schema.setDefaults,
    validate: () => [],
    validateCreate: (object) => problems(object, undefined),
    validateUpdate: problems,
    validateStatus: problems,
    hasStatus,
    countsGenerations: true,
    needsRevision: true,
    keptByStatus: CLIENT_METADATA,
  };
}
