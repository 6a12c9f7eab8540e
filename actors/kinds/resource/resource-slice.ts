// ResourceSlice: devices that a driver offers, as a part of a pool.

import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { validateSlice, validateSliceUpdate } from './slice-validation.ts';

export const resourceSliceKind: KindDefinition<'ResourceSlice'> = {
  names: {
    kind: 'ResourceSlice',
    group: 'resource.k8s.io',
    version: 'v1',
    plural: 'resourceslices',
    singular: 'resourceslice',
    shortNames: [],
    categories: [],
    namespaced: false,
  },
  schema: 'resource.v1.ResourceSlice',
  subresources: [],
  columns: [
    nameColumn(),
    column('Node', 'The node that has the devices.', ({ spec }) => spec?.nodeName ?? ''),
    column('Driver', 'The driver that offers them.', ({ spec }) => spec?.driver ?? ''),
    column('Pool', 'The pool that they belong to.', ({ spec }) => spec?.pool.name ?? ''),
    ageColumn(),
  ],
  selectableFields: {
    'spec.driver': ({ spec }) => spec?.driver ?? '',
    'spec.nodeName': ({ spec }) => spec?.nodeName ?? '',
  },
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: () => undefined,
    validate: validateSlice,
    validateUpdate: validateSliceUpdate,
    hasStatus: false,
    countsGenerations: true,
  },
};
