// ResourceClaimTemplate: from which each pod that names it gets a claim of its own.

import type { KindDefinition } from '../kind-definition.ts';
import { unchanged, validateLabels } from '../rules/field-rules.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, nameColumn } from '../columns.ts';
import { setClaimDefaults, validateClaimSpec } from './claim-validation.ts';

export const resourceClaimTemplateKind: KindDefinition<'ResourceClaimTemplate'> = {
  names: {
    kind: 'ResourceClaimTemplate',
    group: 'resource.k8s.io',
    version: 'v1',
    plural: 'resourceclaimtemplates',
    singular: 'resourceclaimtemplate',
    shortNames: [],
    categories: [],
    namespaced: true,
  },
  schema: 'resource.v1.ResourceClaimTemplate',
  subresources: [],
  columns: [nameColumn(), ageColumn()],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ spec }) => setClaimDefaults(spec?.spec),
    validate: () => [],
    validateCreate: ({ spec }) => [
      ...validateLabels('spec.metadata.labels', spec?.metadata?.labels),
      ...validateClaimSpec(spec?.spec, 'spec.spec'),
    ],
    validateUpdate: (next, old) => unchanged('spec', next.spec, old.spec),
    hasStatus: false,
    countsGenerations: false,
  },
};
