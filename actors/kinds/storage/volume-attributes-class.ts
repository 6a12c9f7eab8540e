// VolumeAttributesClass: settings of a volume that may change while it is in use.

import { required } from '../rules/field-errors.ts';
import { requiredName, unchanged } from '../rules/field-rules.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { validateParameters } from './parameters.ts';
import { provisionerProblems } from './storage-class.ts';

export const volumeAttributesClassKind: KindDefinition<'VolumeAttributesClass'> = {
  names: {
    kind: 'VolumeAttributesClass',
    group: 'storage.k8s.io',
    version: 'v1',
    plural: 'volumeattributesclasses',
    singular: 'volumeattributesclass',
    shortNames: ['vac'],
    categories: [],
    namespaced: false,
  },
  schema: 'storage.v1.VolumeAttributesClass',
  subresources: [],
  columns: [
    nameColumn(),
    column(
      'DriverName',
      'The driver to which the parameters apply.',
      ({ driverName }) => driverName ?? '',
    ),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: () => undefined,
    validate: ({ driverName, parameters }) => [
      ...requiredName('driverName', driverName, provisionerProblems),
      ...(Object.keys(parameters ?? {}).length === 0
        ? [required('parameters', 'must contain at least one key/value pair')]
        : validateParameters(parameters, 'parameters')),
    ],
    validateUpdate: (next, old) => [
      ...unchanged('driverName', next.driverName, old.driverName),
      ...unchanged('parameters', next.parameters, old.parameters),
    ],
    hasStatus: false,
    countsGenerations: false,
  },
};
