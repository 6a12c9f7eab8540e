// Sample CustomResourceDefinitions, as users write them.

import type {
  CustomResourceDefinition,
  CustomResourceDefinitionVersion,
} from 'kubernetes-types/apiextensions/v1.d.ts';

type Names = CustomResourceDefinition['spec']['names'];

/** The published types lack the fields with a prefix. */
const OPEN = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } as const;

/** A version that takes any field. */
export const openVersion = (
  name: string,
  more: Partial<CustomResourceDefinitionVersion> = {},
): CustomResourceDefinitionVersion => ({
  name,
  served: true,
  storage: true,
  schema: { openAPIV3Schema: OPEN },
  subresources: { status: {} },
  ...more,
});

export const definitionOf = (
  group: string,
  names: Names,
  versions: readonly CustomResourceDefinitionVersion[] = [openVersion('v1')],
  scope = 'Namespaced',
): CustomResourceDefinition => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${names.plural}.${group}` },
  spec: { group, scope, names, versions: [...versions] },
});

/** Geese, with a status of their own. */
export const GEESE = definitionOf('birds.example.com', {
  plural: 'geese',
  singular: 'goose',
  kind: 'Goose',
  shortNames: ['gs'],
  categories: ['birds'],
});
