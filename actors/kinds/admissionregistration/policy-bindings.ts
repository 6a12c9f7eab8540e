// ValidatingAdmissionPolicyBinding and MutatingAdmissionPolicyBinding: where a policy applies, and with which
// parameters.

import { ageColumn, column, nameColumn, selectorText } from '../columns.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { duplicate, forbidden, invalid, required, type FieldError } from '../rules/field-errors.ts';
import {
  invalidBecause,
  oneOf,
  requiredName,
  validateLabelSelector,
} from '../rules/field-rules.ts';
import { pathSegmentProblems, subdomainProblems } from '../../values/name-rules.ts';
import { isNonEmpty, type ParamRef, type PolicyBinding } from './admission-kinds.ts';
import { validateMatchResources, validateMutatedOperations } from './match-validation.ts';
import { setResourceDefaults } from './policies.ts';
import { admissionNames } from './webhook-configurations.ts';
import { firstIndex } from '../values/first-index.ts';

type Errors = readonly FieldError[];
type Kind = 'MutatingAdmissionPolicyBinding' | 'ValidatingAdmissionPolicyBinding';

const ACTIONS = ['Deny', 'Warn', 'Audit'];

function validateParamRef(reference: ParamRef | undefined): Errors {
  if (reference === undefined) return [];
  const { name = '', selector, parameterNotFoundAction: action } = reference;
  const path = 'spec.paramRef';
  const exclusive = 'name and selector are mutually exclusive';
  const isBoth = name !== '' && selector !== undefined;
  return [
    ...(name === '' ? [] : invalidBecause(`${path}.name`, name, pathSegmentProblems(name))),
    ...(isBoth
      ? [forbidden(`${path}.name`, exclusive), forbidden(`${path}.selector`, exclusive)]
      : []),
    ...validateLabelSelector(`${path}.selector`, selector),
    ...(name === '' && selector === undefined
      ? [required(path, 'one of name or selector must be specified')]
      : []),
    ...(isNonEmpty(action)
      ? oneOf(`${path}.parameterNotFoundAction`, action, ['Deny', 'Allow'])
      : [required(`${path}.parameterNotFoundAction`)]),
  ];
}

function validateActions(actions: readonly string[]): Errors {
  const path = 'spec.validationActions';
  const twice =
    'must not contain both Deny and Warn (repeating the same validation failure information in the API response and ' +
    'headers serves no purpose)';
  return [
    ...actions.flatMap((action, i) => [
      ...oneOf(`${path}[${i}]`, action, ACTIONS),
      ...(firstIndex(actions, action) < i ? [duplicate(`${path}[${i}]`, action)] : []),
    ]),
    ...(actions.includes('Deny') && actions.includes('Warn')
      ? [invalid(path, actions, twice)]
      : []),
    ...(actions.length === 0 ? [required(path, 'at least one validation action is required')] : []),
  ];
}

const validateBinding = ({ kind, spec = {} }: Readonly<PolicyBinding>): Errors => [
  ...requiredName('spec.policyName', spec.policyName, subdomainProblems),
  ...validateParamRef(spec.paramRef),
  ...validateMatchResources('spec.matchResources', spec.matchResources),
  ...(kind === 'ValidatingAdmissionPolicyBinding'
    ? validateActions(spec.validationActions ?? [])
    : validateMutatedOperations('spec.matchResources', spec.matchResources?.resourceRules)),
];

function paramText({ spec }: PolicyBinding): string {
  const { name = '', namespace = '', selector } = spec?.paramRef ?? {};
  if (name !== '') return `${namespace === '' ? '*' : namespace}/${name}`;
  return selector === undefined ? '<unset>' : selectorText(selector);
}

const bindingKind = (kind: Kind): KindDefinition<Kind> => ({
  names: admissionNames(kind),
  schema: `admissionregistration.v1.${kind}`,
  subresources: [],
  columns: [
    nameColumn(),
    column('PolicyName', 'The policy that is bound.', ({ spec }) => spec?.policyName ?? ''),
    column('ParamRef', 'The parameters of the policy.', paramText),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ spec }) => setResourceDefaults(spec?.matchResources),
    validate: validateBinding,
    validateUpdate: () => [],
    hasStatus: false,
    countsGenerations: true,
    needsRevision: true,
  },
});

export const validatingAdmissionPolicyBindingKind = bindingKind(
  'ValidatingAdmissionPolicyBinding',
) as KindDefinition<'ValidatingAdmissionPolicyBinding'>;
export const mutatingAdmissionPolicyBindingKind = bindingKind(
  'MutatingAdmissionPolicyBinding',
) as KindDefinition<'MutatingAdmissionPolicyBinding'>;
