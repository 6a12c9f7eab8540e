// ValidatingAdmissionPolicy and MutatingAdmissionPolicy: rules in CEL that a write must fulfil, or that change it.

import { ageColumn, column, nameColumn } from '../columns.ts';
import { CLIENT_METADATA, type KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import type { MatchResources, PolicySpec } from './admission-kinds.ts';
import { validateMutatingPolicy, validateValidatingPolicy } from './policy-validation.ts';
import { admissionNames, setMatchDefaults, setRuleDefaults } from './webhook-configurations.ts';

export function setResourceDefaults(match: MatchResources | undefined): void {
  if (match === undefined) return;
  setMatchDefaults(match);
  setRuleDefaults(match.resourceRules);
  setRuleDefaults(match.excludeResourceRules);
}

function setPolicyDefaults({ spec }: { readonly spec?: PolicySpec }): void {
  if (spec === undefined) return;
  spec.failurePolicy ??= 'Fail';
  setResourceDefaults(spec.matchConstraints);
}

const paramText = ({ spec }: { readonly spec?: PolicySpec }): string =>
  spec?.paramKind === undefined
    ? '<unset>'
    : `${spec.paramKind.apiVersion ?? ''}/${spec.paramKind.kind ?? ''}`;

export const validatingAdmissionPolicyKind: KindDefinition<'ValidatingAdmissionPolicy'> = {
  names: admissionNames('ValidatingAdmissionPolicy'),
  schema: 'admissionregistration.v1.ValidatingAdmissionPolicy',
  subresources: ['status'],
  columns: [
    nameColumn(),
    column(
      'Validations',
      'The number of validations.',
      ({ spec }) => spec?.validations?.length ?? 0,
      'integer',
    ),
    column('ParamKind', 'The kind of its parameters.', paramText),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: setPolicyDefaults,
    validate: validateValidatingPolicy,
    validateUpdate: () => [],
    hasStatus: true,
    countsGenerations: true,
    needsRevision: true,
    keptByStatus: CLIENT_METADATA,
  },
};

export const mutatingAdmissionPolicyKind: KindDefinition<'MutatingAdmissionPolicy'> = {
  names: admissionNames('MutatingAdmissionPolicy'),
  schema: 'admissionregistration.v1.MutatingAdmissionPolicy',
  subresources: [],
  columns: [
    nameColumn(),
    column(
      'Mutations',
      'The number of mutations.',
      ({ spec }) => spec?.mutations?.length ?? 0,
      'integer',
    ),
    column('ParamKind', 'The kind of its parameters.', paramText),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: setPolicyDefaults,
    validate: validateMutatingPolicy,
    validateUpdate: () => [],
    hasStatus: false,
    countsGenerations: true,
    needsRevision: true,
  },
};
