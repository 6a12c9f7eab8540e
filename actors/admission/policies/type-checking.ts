// Finds mistakes in a policy that show only when the types of the objects are known, such as a misspelt field.

import type {
  ExpressionWarning,
  ValidatingPolicySpec,
} from '../../kinds/admissionregistration/admission-kinds.ts';
import {
  compileAdmission,
  nameVariables,
  withVariables,
} from '../../kinds/admissionregistration/admission-scope.ts';
import type { ServedKind, ServedKinds } from '../../kinds/served-kinds.ts';
import { objectTypeOf } from './object-type.ts';

/** The maximum number of kinds that a policy is type-checked against. */
const KINDS_LIMIT = 10;

/** The kinds that the policy's rules name explicitly. Rules with a wildcard group or version are skipped. */
function namedKinds(spec: ValidatingPolicySpec, kinds: ServedKinds): readonly ServedKind[] {
  const found = new Map<string, ServedKind>();
  for (const rule of spec.matchConstraints?.resourceRules ?? []) {
    for (const group of rule.apiGroups ?? []) {
      for (const version of rule.apiVersions ?? []) {
        for (const plural of rule.resources ?? []) {
          const kind = kinds.at(group, version, plural);
          if (kind !== undefined) found.set(nameOf(kind), kind);
        }
      }
    }
  }
  return [...found.keys()]
    .toSorted()
    .slice(0, KINDS_LIMIT)
    .map((name) => found.get(name)!);
}

const nameOf = ({ names: { group, version, kind } }: ServedKind): string =>
  `${group}/${version}, Kind=${kind}`;

/** Returns type-checking warnings for the policy's expressions. They do not affect how the policy is enforced. */
export function expressionWarnings(
  spec: ValidatingPolicySpec,
  kinds: ServedKinds,
): readonly ExpressionWarning[] {
  const { paramKind, variables = [], validations = [] } = spec;
  const param = paramKind && kinds.ofReference(paramKind.apiVersion ?? '', paramKind.kind ?? '');
  const stored = param && kinds.stored(param);
  const scopes = namedKinds(spec, kinds).map((kind) => {
    const scope = {
      hasParams: paramKind !== undefined,
      hasAuthorizer: true,
      object: objectTypeOf(kind),
      ...(stored !== undefined && { params: objectTypeOf(stored) }),
    };
    return [nameOf(kind), withVariables(scope, nameVariables(variables, scope))] as const;
  });
  const check = (fieldRef: string, text: string): readonly ExpressionWarning[] => {
    const problems = scopes.flatMap(([name, scope]) => {
      const compiled = compileAdmission(text, scope);
      return compiled.ok ? [] : [`${name}: ${compiled.problem}\n`];
    });
    return problems.length === 0 ? [] : [{ fieldRef, warning: problems.join('\n') }];
  };
  return validations.flatMap(({ expression, messageExpression = '' }, i) => [
    ...check(`spec.validations[${i}].expression`, expression),
    ...(messageExpression === ''
      ? []
      : check(`spec.validations[${i}].messageExpression`, messageExpression)),
  ]);
}
