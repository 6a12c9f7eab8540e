// One compiled rule of `x-kubernetes-validations`: its condition and its error message.

import type { ValidationRule } from 'kubernetes-types/apiextensions/v1.d.ts';
import { compileExpression, type Compiled, type Expression } from '../../cel/expression.ts';
import { optionalOf, type ValueType } from '../../cel/value-type.ts';
import { findField } from './field-path.ts';
import type { StructuralSchema } from './structural-schema.ts';

export interface CompiledRule {
  readonly rule: ValidationRule;
  readonly type: ValueType;
  /** Absent if the rule does not compile. */
  readonly condition?: Expression;
  readonly conditionProblem?: string;
  readonly message?: Expression;
  readonly messageProblem?: string;
  /** Whether the rule uses `oldSelf`. */
  readonly usesOld: boolean;
  /** The path at which a failure is reported, relative to the validated value; empty for the value itself. */
  readonly fieldPath: string;
}

const problemOf = (compiled: Compiled, kind: 'bool' | 'string'): string | undefined =>
  !compiled.ok
    ? `compilation failed: ${compiled.problem}`
    : compiled.expression.type.kind === kind
      ? undefined
      : `must evaluate to a ${kind}`;

/** A cache of compiled rules. A rule belongs to one schema, and is needed to check defaults, cost and objects. */
const known = new WeakMap<ValidationRule, CompiledRule>();

/** `type` is the CEL type of the schema's values. */
export function compileRule(
  rule: ValidationRule,
  schema: StructuralSchema,
  type: ValueType,
): CompiledRule {
  return known.getOrInsertComputed(rule, () => compile(rule, schema, type));
}

function compile(rule: ValidationRule, schema: StructuralSchema, type: ValueType): CompiledRule {
  const oldSelf = rule.optionalOldSelf === true ? optionalOf(type) : type;
  const scope = { variables: { self: type, oldSelf } };
  const condition = compileExpression(rule.rule, scope);
  const conditionProblem = problemOf(condition, 'bool');
  const field = (rule.fieldPath ?? '') === '' ? undefined : findField(schema, rule.fieldPath!);
  const common = { rule, type, fieldPath: field?.ok === true ? field.path : '' };
  if (!condition.ok || conditionProblem !== undefined) {
    const why = condition.ok ? `cel expression ${conditionProblem}` : conditionProblem!;
    return { ...common, usesOld: false, conditionProblem: why };
  }
  const { expression } = condition;
  const compiledRule = {
    ...common,
    condition: expression,
    usesOld: expression.variables.has('oldSelf'),
  };
  if ((rule.messageExpression ?? '') === '') return compiledRule;
  const message = compileExpression(rule.messageExpression!, scope);
  const messageProblem = problemOf(message, 'string');
  return message.ok && messageProblem === undefined
    ? { ...compiledRule, message: message.expression }
    : { ...compiledRule, messageProblem: `messageExpression ${messageProblem}` };
}
