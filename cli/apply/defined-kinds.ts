// The kinds that the CustomResourceDefinitions among the manifests define, so that one file may hold a kind and its
// objects.

import type { Resource } from '../client/resources.ts';
import type { Manifest } from './manifests.ts';

interface Definition {
  readonly spec?: {
    readonly group?: string;
    readonly scope?: string;
    readonly names?: {
      readonly kind?: string;
      readonly plural?: string;
      readonly singular?: string;
    };
    readonly versions?: readonly { readonly name?: string }[];
  };
}

/** The resources that the server serves once it has these definitions. Validating them is left to the server. */
export const definedKinds = (manifests: readonly Manifest[]): readonly Resource[] =>
  manifests
    .filter(({ kind }) => kind === 'CustomResourceDefinition')
    .flatMap(({ object }) => {
      const { group = '', scope, names = {}, versions = [] } = (object as Definition).spec ?? {};
      return versions.map(({ name = '' }) => ({
        group,
        version: name,
        plural: names.plural ?? '',
        singular: names.singular ?? (names.kind ?? '').toLowerCase(),
        kind: names.kind ?? '',
        shortNames: [],
        categories: [],
        namespaced: scope === 'Namespaced',
        verbs: ['create', 'delete', 'get', 'patch'],
      }));
    });
