// Lease: who holds a role and since when. Clients elect their leaders with it.

import type { Lease } from 'kubernetes-types/coordination/v1.d.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { atLeast, notNegative } from '../rules/field-rules.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';

/** Has the Lease of each node. */
export const LEASES_NAMESPACE = 'kube-node-lease';

export const leaseKind: KindDefinition<'Lease'> = {
  names: {
    kind: 'Lease',
    group: 'coordination.k8s.io',
    version: 'v1',
    plural: 'leases',
    singular: 'lease',
    shortNames: [],
    categories: [],
    namespaced: true,
  },
  schema: 'coordination.v1.Lease',
  subresources: [],
  columns: [
    nameColumn(),
    column('Holder', 'The holder of the lease.', ({ spec }) => spec?.holderIdentity ?? ''),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ spec }) => {
      // These fields belong to coordinated leader election, which is off by default in Kubernetes. Kubernetes drops
      // them too.
      for (const field of ['strategy', 'preferredHolder']) {
        if (spec !== undefined) delete (spec as Record<string, unknown>)[field];
      }
    },
    validate: validateLease,
    validateUpdate: () => [],
    hasStatus: false,
    countsGenerations: false,
    needsRevision: true,
  },
};

function validateLease({ spec }: Readonly<Lease>): readonly FieldError[] {
  return [
    ...atLeast('spec.leaseDurationSeconds', spec?.leaseDurationSeconds, 1),
    ...notNegative('spec.leaseTransitions', spec?.leaseTransitions),
  ];
}
