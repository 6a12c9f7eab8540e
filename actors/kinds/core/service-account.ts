// ServiceAccount: the identity of the programs in pods.

import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';

export const serviceAccountKind: KindDefinition<'ServiceAccount'> = {
  names: {
    kind: 'ServiceAccount',
    group: '',
    version: 'v1',
    plural: 'serviceaccounts',
    singular: 'serviceaccount',
    shortNames: ['sa'],
    categories: [],
    namespaced: true,
  },
  schema: 'core.v1.ServiceAccount',
  subresources: ['token'],
  columns: [
    nameColumn(),
    column(
      'Secrets',
      'Secrets that pods of this account may use.',
      ({ secrets }) => secrets?.length ?? 0,
    ),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    // A referenced Secret is always in the ServiceAccount's namespace, so only the Secret's name is kept.
    setDefaults: (account) => {
      if (account.secrets === undefined) return;
      account.secrets = account.secrets.map(({ name = '' }) => (name === '' ? {} : { name }));
    },
    validate: () => [],
    validateUpdate: () => [],
    hasStatus: false,
    countsGenerations: false,
  },
};
