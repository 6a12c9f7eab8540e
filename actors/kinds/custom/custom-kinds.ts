// The custom kinds of a CustomResourceDefinition: one for each version that it serves.

import type {
  CustomResourceDefinition,
  CustomResourceDefinitionVersion,
  CustomResourceSubresourceScale,
} from 'kubernetes-types/apiextensions/v1.d.ts';
import type { ObjectSchema, Strategy } from '../kind-definition.ts';
import { CLIENT_METADATA } from '../kind-definition.ts';
import type { CustomKind, KindNames } from '../kinds.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import type { ScalePaths } from '../scale-paths.ts';
import type { ServedKind } from '../served-kinds.ts';
import { isEstablished } from './accepted-names.ts';
import { customColumns } from './custom-columns.ts';
import { compileSchema } from './custom-schema.ts';
import type { CustomSchema, VersionSchema } from './custom-schema.ts';
import { scaleProblems } from './scale-problems.ts';
import { plainPath, selectablePaths } from './selectable-paths.ts';
import { deprecationOfVersion } from './version-deprecation.ts';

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
