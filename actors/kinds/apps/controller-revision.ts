// ControllerRevision: an earlier template of a StatefulSet or DaemonSet, kept for rollbacks.

import { required } from '../rules/field-errors.ts';
import { notNegative, unchanged } from '../rules/field-rules.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { controllerOf } from '../meta/meta.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';

export const controllerRevisionKind: KindDefinition<'ControllerRevision'> = {
  names: {
    kind: 'ControllerRevision',
    group: 'apps',
    version: 'v1',
    plural: 'controllerrevisions',
    singular: 'controllerrevision',
    shortNames: [],
    categories: [],
    namespaced: true,
  },
  schema: 'apps.v1.ControllerRevision',
  subresources: [],
  columns: [
    nameColumn(),
    column('Controller', 'The owner of the revision.', (revision) => {
      const owner = controllerOf(revision);
      if (owner === undefined) return '<none>';
      const [group, version] = owner.apiVersion.split('/');
      const kind = owner.kind.toLowerCase();
      return `${version === undefined ? kind : `${kind}.${group}`}/${owner.name}`;
    }),
    column('Revision', 'The revision number.', ({ revision }) => revision ?? 0, 'integer'),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: () => undefined,
    validate: ({ data, revision }) => [
      ...(data === undefined ? [required('data', 'data is mandatory')] : []),
      ...notNegative('revision', revision),
    ],
    validateUpdate: (next, old) => unchanged('data', next.data, old.data),
    hasStatus: false,
    countsGenerations: false,
  },
};
