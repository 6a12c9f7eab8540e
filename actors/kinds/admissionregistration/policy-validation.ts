// Validates admission policies. Their expressions are compiled, so that an accepted policy can be evaluated.

import { duplicate, invalid, notSupported, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { invalidBecause, oneOf } from '../rules/field-rules.ts';
import {
  label1035Problems,
  qualifiedNameProblems,
  subdomainProblems,
} from '../../values/name-rules.ts';
import {
  isNonEmpty,
  type AuditAnnotation,
  type MutatingAdmissionPolicy,
  type Mutation,
  type ParamKind,
  type PolicySpec,
  type PolicyVariable,
  type ValidatingAdmissionPolicy,
  type Validation,
} from './admission-kinds.ts';
import { nameVariables, withVariables, type AdmissionScope } from './admission-scope.ts';
import {
  expressionErrors,
  FAILURE_POLICIES,
  validateConditions,
  validateMatchResources,
  validateMutatedOperations,
} from './match-validation.ts';
import { REINVOCATION_POLICIES } from './webhook-validation.ts';
import { isReservedWord } from '../../cel/field-names.ts';
import { firstIndex } from '../values/first-index.ts';

type Errors = readonly FieldError[];

const ANNOTATIONS_LIMIT = 20;
const ANNOTATION_LIMIT_BYTES = 5 * 1024;
const REASONS = ['Forbidden', 'Invalid', 'RequestEntityTooLarge'];

function validateParamKind({ apiVersion, kind }: ParamKind): Errors {
  const path = 'spec.paramKind';
  const parts = (apiVersion ?? '').split('/');
  const version = parts.at(-1)!;
  const group = parts.length > 1 ? parts[0]! : '';
  const versionErrors = (): Errors => {
    const at = `${path}.apiVersion`;
    if (!isNonEmpty(apiVersion)) return [required(at)];
    if (parts.length > 2) {
      return [invalid(at, apiVersion, `unexpected GroupVersion string: ${apiVersion}`)];
    }
    return [
      ...(group === '' ? [] : invalidBecause(at, group, subdomainProblems(group))),
      ...(version === ''
        ? [invalid(at, apiVersion, 'version must be specified')]
        : invalidBecause(at, version, label1035Problems(version))),
    ];
  };
  const problems = label1035Problems((kind ?? '').toLowerCase());
  const mixed = `may have mixed case, but should otherwise match: ${problems.join(',')}`;
  return [
    ...versionErrors(),
    ...(isNonEmpty(kind)
      ? problems.length > 0
        ? [invalid(`${path}.kind`, kind, mixed)]
        : []
      : [required(`${path}.kind`)]),
  ];
}

/** Validates the fields that both kinds of policies share, and returns the scope for their remaining expressions. */
function validateShared(
  spec: PolicySpec,
  changes: boolean,
): { readonly errors: Errors; readonly scope: AdmissionScope } {
  const { paramKind, matchConstraints, variables = [] } = spec;
  const given: readonly Partial<PolicyVariable>[] = variables;
  const scope = { hasParams: paramKind !== undefined, hasAuthorizer: true };
  const named = nameVariables(variables, scope);
  const errors = [
    ...oneOf('spec.failurePolicy', spec.failurePolicy, FAILURE_POLICIES),
    ...(paramKind === undefined ? [] : validateParamKind(paramKind)),
    ...(matchConstraints === undefined
      ? [required('spec.matchConstraints')]
      : validateMatchResources('spec.matchConstraints', matchConstraints)),
    ...(matchConstraints !== undefined && (matchConstraints.resourceRules ?? []).length === 0
      ? [required('spec.matchConstraints.resourceRules')]
      : []),
    ...validateConditions('spec.matchConditions', spec.matchConditions, scope),
    ...given.flatMap(({ name = '', expression = '' }, i): Errors => {
      const at = `spec.variables[${i}]`;
      const isName = /^[_a-zA-Z]\w*$/.test(name) && !isReservedWord(name);
      const one = named.compiled[i];
      return [
        ...(name.trim() === ''
          ? [required(`${at}.name`, 'name is not specified')]
          : isName
            ? []
            : [invalid(`${at}.name`, name, 'must be a valid CEL identifier')]),
        ...(expression.trim() === ''
          ? [required(`${at}.expression`, 'expression is not specified')]
          : one?.ok === false
            ? [invalid(`${at}.expression`, expression, `compilation failed: ${one.problem}`)]
            : []),
      ];
    }),
  ];
  return { errors, scope: { ...withVariables(scope, named), changes } };
}

function validateValidation(at: string, one: Partial<Validation>, scope: AdmissionScope): Errors {
  const { expression = '', message = '', messageExpression = '', reason } = one;
  const empty = 'must be non-empty if specified';
  return [
    ...expressionErrors(
      `${at}.expression`,
      expression,
      scope,
      ['bool'],
      'expression is not specified',
    ),
    ...(messageExpression === ''
      ? []
      : messageExpression.trim() === ''
        ? [invalid(`${at}.messageExpression`, messageExpression, empty)]
        : expressionErrors(
            `${at}.messageExpression`,
            messageExpression,
            { ...scope, hasAuthorizer: false },
            ['string'],
          )),
    ...(message !== '' && message.trim() === ''
      ? [invalid(`${at}.message`, message, empty)]
      : /[\n\r]/.test(message.trim())
        ? [invalid(`${at}.message`, message, 'must not contain line breaks')]
        : []),
    ...oneOf(`${at}.reason`, reason, REASONS),
  ];
}

export function validateValidatingPolicy(policy: Readonly<ValidatingAdmissionPolicy>): Errors {
  const { spec = {}, metadata } = policy;
  const { validations = [], auditAnnotations = [] } = spec;
  const { errors, scope } = validateShared(spec, false);
  const path = 'spec.auditAnnotations';
  if (validations.length + auditAnnotations.length === 0) {
    const why = 'validations or auditAnnotations must contain at least one item';
    return [...errors, required('spec.validations', why), required(path, why)];
  }
  const notes: readonly Partial<AuditAnnotation>[] = auditAnnotations;
  const keys = notes.map(({ key }) => key);
  const many = `must not have more than ${ANNOTATIONS_LIMIT} auditAnnotations`;
  return [
    ...errors,
    ...validations.flatMap((one, i) => validateValidation(`spec.validations[${i}]`, one, scope)),
    ...(auditAnnotations.length > ANNOTATIONS_LIMIT ? [invalid(path, auditAnnotations, many)] : []),
    ...notes.flatMap(({ key = '', valueExpression = '' }, i) => {
      const at = `${path}[${i}]`;
      const name = `${metadata?.name ?? ''}/${key}`;
      const isLong = Buffer.byteLength(valueExpression.trim()) > ANNOTATION_LIMIT_BYTES;
      const long = `must not exceed ${ANNOTATION_LIMIT_BYTES} bytes in length`;
      return [
        ...invalidBecause(`${at}.key`, name, qualifiedNameProblems(name)),
        ...(isLong
          ? [required(`${at}.valueExpression`, long)]
          : expressionErrors(
              `${at}.valueExpression`,
              valueExpression,
              scope,
              ['string', 'null'],
              'valueExpression is not specified',
            )),
        ...(firstIndex(keys, key) < i ? [duplicate(`${at}.key`, key)] : []),
      ];
    }),
  ];
}

/** For each patch type: the field that holds the mutation, and the result type of its expression. */
export const PATCH_TYPES = {
  ApplyConfiguration: { field: 'applyConfiguration', gives: 'Object' },
  JSONPatch: { field: 'jsonPatch', gives: 'list(JSONPatch)' },
} as const;

function validateMutation(at: string, mutation: Mutation, scope: AdmissionScope): Errors {
  const { patchType } = mutation;
  if (!isNonEmpty(patchType)) return [required(`${at}.patchType`)];
  if (!Object.hasOwn(PATCH_TYPES, patchType)) {
    return [notSupported(`${at}.patchType`, patchType, Object.keys(PATCH_TYPES))];
  }
  const { field, gives } = PATCH_TYPES[patchType as keyof typeof PATCH_TYPES];
  const other = field === 'jsonPatch' ? 'applyConfiguration' : 'jsonPatch';
  const given = mutation[field];
  return [
    ...(given === undefined
      ? [required(`${at}.${field}`, `must be specified when patchType is ${patchType}`)]
      : expressionErrors(`${at}.${field}.expression`, (given.expression ?? '').trim(), scope, [
          gives,
        ])),
    ...(mutation[other] === undefined
      ? []
      : [
          invalid(
            `${at}.${other}`,
            `{${other}}`,
            `must not be specified when patchType is ${patchType}`,
          ),
        ]),
  ];
}

export function validateMutatingPolicy({ spec = {} }: Readonly<MutatingAdmissionPolicy>): Errors {
  const { mutations = [], reinvocationPolicy, matchConstraints } = spec;
  const { errors, scope } = validateShared(spec, true);
  return [
    ...errors,
    ...validateMutatedOperations('spec.matchConstraints', matchConstraints?.resourceRules),
    ...(mutations.length === 0
      ? [required('spec.mutations', 'mutations must contain at least one item')]
      : mutations.flatMap((one, i) => validateMutation(`spec.mutations[${i}]`, one, scope))),
    ...(isNonEmpty(reinvocationPolicy)
      ? oneOf('spec.reinvocationPolicy', reinvocationPolicy, REINVOCATION_POLICIES)
      : [required('spec.reinvocationPolicy')]),
  ];
}
