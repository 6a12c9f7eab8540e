// DeviceClass: a name for devices with common properties, which claims ask for.

import type { KindDefinition } from '../kind-definition.ts';
import { invalidBecause } from '../rules/field-rules.ts';
import { qualifiedNameProblems, subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, nameColumn } from '../columns.ts';
import type { DeviceClass } from './device-kinds.ts';
import { validateList, validateSelectors, validateSettings, type Errors } from './device-rules.ts';

const SETTINGS_LIMIT = 32;

export const deviceClassKind: KindDefinition<'DeviceClass'> = {
  names: {
    kind: 'DeviceClass',
    group: 'resource.k8s.io',
    version: 'v1',
    plural: 'deviceclasses',
    singular: 'deviceclass',
    shortNames: [],
    categories: [],
    namespaced: false,
  },
  schema: 'resource.v1.DeviceClass',
  subresources: [],
  columns: [nameColumn(), ageColumn()],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: () => undefined,
    validate: validateClass,
    validateUpdate: () => [],
    hasStatus: false,
    countsGenerations: true,
  },
};

function validateClass({ spec }: Readonly<DeviceClass>): Errors {
  const name = spec?.extendedResourceName;
  const problems =
    name === undefined
      ? []
      : name.includes('/') && !name.includes('kubernetes.io/') && !name.startsWith('requests.')
        ? qualifiedNameProblems(name)
        : ['must be a valid extended resource name'];
  return [
    ...validateSelectors('spec.selectors', spec?.selectors),
    ...validateList('spec.config', spec?.config, SETTINGS_LIMIT, ({ opaque }, path) =>
      validateSettings(path, opaque),
    ),
    ...invalidBecause('spec.extendedResourceName', name, problems),
  ];
}
