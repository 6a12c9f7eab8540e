// CustomResourceDefinition: defines a custom kind. The handling of its objects is in kinds/custom/.

import type { CustomResourceDefinition } from 'kubernetes-types/apiextensions/v1.d.ts';
import { createdAtColumn, nameColumn } from '../columns.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { definitionErrors } from './definition-validation.ts';

/** Keeps a definition until the objects of its kind are deleted. */
export const CLEANUP_FINALIZER = 'customresourcecleanup.apiextensions.k8s.io';

export const customResourceDefinitionKind: KindDefinition<'CustomResourceDefinition'> = {
  names: {
    kind: 'CustomResourceDefinition',
    group: 'apiextensions.k8s.io',
    version: 'v1',
    plural: 'customresourcedefinitions',
    singular: 'customresourcedefinition',
    shortNames: ['crd', 'crds'],
    categories: ['api-extensions'],
    namespaced: false,
  },
  schema: 'apiextensions.v1.CustomResourceDefinition',
  subresources: ['status'],
  columns: [nameColumn(), createdAtColumn()],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    bareFinalizers: true,
    setDefaults: completeNames,
    validate: () => [],
    validateCreate: (next) => definitionErrors(next, undefined),
    validateUpdate: definitionErrors,
    hasStatus: true,
    countsGenerations: true,
    needsRevision: true,
    prepareCreate: ({ metadata }) => {
      const finalizers = metadata!.finalizers ?? [];
      if (!finalizers.includes(CLEANUP_FINALIZER)) {
        metadata!.finalizers = [...finalizers, CLEANUP_FINALIZER];
      }
    },
  },
};

function completeNames({ spec }: CustomResourceDefinition): void {
  // Missing required fields are reported after defaulting, so they may be absent here.
  const { names } = (spec ?? {}) as Partial<typeof spec>;
  if (names === undefined) return;
  if ((names.singular ?? '') === '') names.singular = (names.kind ?? '').toLowerCase();
  if ((names.listKind ?? '') === '') names.listKind = `${names.kind}List`;
  spec.conversion ??= { strategy: 'None' };
}
