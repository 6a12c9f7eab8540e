// NetworkPolicy: which traffic pods accept and send.

import type { NetworkPolicy } from 'kubernetes-types/networking/v1.d.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn, selectorText } from '../columns.ts';
import { validateNetworkPolicy, validatePolicySize } from './network-policy-validation.ts';

export const networkPolicyKind: KindDefinition<'NetworkPolicy'> = {
  names: {
    kind: 'NetworkPolicy',
    group: 'networking.k8s.io',
    version: 'v1',
    plural: 'networkpolicies',
    singular: 'networkpolicy',
    shortNames: ['netpol'],
    categories: [],
    namespaced: true,
  },
  schema: 'networking.v1.NetworkPolicy',
  subresources: [],
  columns: [
    nameColumn(),
    column('Pod-Selector', 'Labels of the pods to which it applies.', ({ spec }) =>
      selectorText(spec?.podSelector),
    ),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults,
    validate: validateNetworkPolicy,
    validateCreate: (policy) => validatePolicySize(policy),
    validateUpdate: validatePolicySize,
    hasStatus: false,
    countsGenerations: true,
  },
};

function setDefaults(policy: NetworkPolicy): void {
  const spec = (policy.spec ??= { podSelector: {} });
  spec.podSelector ??= {};
  if ((spec.policyTypes ?? []).length === 0) {
    spec.policyTypes = (spec.egress ?? []).length > 0 ? ['Ingress', 'Egress'] : ['Ingress'];
  }
  for (const rule of [...(spec.ingress ?? []), ...(spec.egress ?? [])]) {
    for (const port of rule.ports ?? []) port.protocol ??= 'TCP';
  }
}
