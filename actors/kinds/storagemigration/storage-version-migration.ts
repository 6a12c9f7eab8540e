// StorageVersionMigration: writes all objects of a resource again, in the version in which new ones are stored.

import { ageColumn, column, nameColumn } from '../columns.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { isConditionTrue } from '../meta/conditions.ts';
import { required, type FieldError } from '../rules/field-errors.ts';
import { unchanged } from '../rules/field-rules.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import type { StorageVersionMigration } from './migration-fields.ts';

const STATES = ['Succeeded', 'Failed', 'Running'] as const;

const stateOf = ({ status }: Readonly<StorageVersionMigration>): string =>
  STATES.find((type) => isConditionTrue(status?.conditions, type)) ?? 'Pending';

/** Whether the migration has succeeded or failed permanently. */
export const isMigrated = (migration: Readonly<StorageVersionMigration>): boolean =>
  ['Succeeded', 'Failed'].includes(stateOf(migration));

const resourceText = ({ spec }: Readonly<StorageVersionMigration>): string => {
  const { group = '', resource } = spec?.resource ?? { resource: '' };
  return group === '' ? resource : `${resource}.${group}`;
};

export const storageVersionMigrationKind: KindDefinition<'StorageVersionMigration'> = {
  names: {
    kind: 'StorageVersionMigration',
    group: 'storagemigration.k8s.io',
    version: 'v1',
    plural: 'storageversionmigrations',
    singular: 'storageversionmigration',
    shortNames: [],
    categories: [],
    namespaced: false,
  },
  schema: 'storagemigration.v1.StorageVersionMigration',
  subresources: ['status'],
  columns: [
    nameColumn(),
    column('Resource', 'The resource that is migrated.', resourceText),
    column('Status', 'The status of the migration.', stateOf),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: () => undefined,
    validate: ({ spec }): readonly FieldError[] =>
      (spec?.resource?.resource ?? '') === '' ? [required('spec.resource.resource')] : [],
    validateUpdate: (next, old) => unchanged('spec', next.spec, old.spec),
    hasStatus: true,
    countsGenerations: true,
  },
};
