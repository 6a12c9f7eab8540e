// PodTemplate: a stored pod template for controllers to use.

import { required } from '../rules/field-errors.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import {
  ageColumn,
  column,
  containerImages,
  containerNames,
  labelsText,
  nameColumn,
} from '../columns.ts';
import { setPodSpecDefaults } from '../pod/pod-spec-defaults.ts';
import { validatePodTemplate } from '../apps/workload-validation.ts';

export const podTemplateKind: KindDefinition<'PodTemplate'> = {
  names: {
    kind: 'PodTemplate',
    group: '',
    version: 'v1',
    plural: 'podtemplates',
    singular: 'podtemplate',
    shortNames: [],
    categories: [],
    namespaced: true,
  },
  schema: 'core.v1.PodTemplate',
  subresources: [],
  columns: [
    nameColumn(),
    column('Containers', 'Names of the containers.', ({ template }) =>
      containerNames(template?.spec?.containers),
    ),
    column('Images', 'Images of the containers.', ({ template }) =>
      containerImages(template?.spec?.containers),
    ),
    column('Pod Labels', 'Labels of its pods.', ({ template }) =>
      labelsText(template?.metadata?.labels),
    ),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ template }) => {
      if (template !== undefined) template.metadata ??= {};
      if (template?.spec !== undefined) setPodSpecDefaults(template.spec);
    },
    validate: ({ template }) =>
      template === undefined
        ? [required('template.spec.containers')]
        : validatePodTemplate(template, undefined, 'template'),
    validateUpdate: () => [],
    hasStatus: false,
    countsGenerations: true,
  },
};
