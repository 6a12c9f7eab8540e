// Evaluates a schema's CEL rules (`x-kubernetes-validations`) on every value that has any.

import type { ValidationRule } from 'kubernetes-types/apiextensions/v1.d.ts';
import { Budget } from '../../cel/budget.ts';
import { BudgetSpentError, ExpressionError } from '../../cel/expression-error.ts';
import type { Expression } from '../../cel/expression.ts';
import { readJson } from '../../cel/json-values.ts';
import { typeOfSchema } from '../../cel/schema-type.ts';
import { Optional } from '../../cel/values.ts';
import { duplicate, forbidden, invalidWithout, invalid, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { compileRule, type CompiledRule } from './compiled-rule.ts';
import { earlierField, earlierItems, isUnchanged, type Earlier } from './earlier-value.ts';
import { isResource, type StructuralSchema } from './structural-schema.ts';

/** The run-time cost limits of one rule, and of all rules of one object. */
export const CALL_COST_LIMIT = 1_000_000;
export const OBJECT_COST_LIMIT = 10_000_000;
/** No further rules run after so many errors. */
const ERRORS_LIMIT = 100;
/** Longer messages of rules are dropped. */
const MESSAGE_LIMIT_BYTES = 5 * 1024;

/** The CEL rules of a schema and of its nested schemas. */
export interface RuleTree {
  readonly schema: StructuralSchema;
  readonly rules: readonly CompiledRule[];
  readonly fields: ReadonlyMap<string, RuleTree>;
  readonly others?: RuleTree;
  readonly items?: RuleTree;
}

/** Undefined if the schema has no rules. */
export function compileRules(
  schema: StructuralSchema,
  isWhole = isResource(schema),
): RuleTree | undefined {
  const written = schema['x-kubernetes-validations'] ?? [];
  const type = written.length === 0 ? undefined : typeOfSchema(schema, 'self', isWhole);
  const rules = type === undefined ? [] : written.map((rule) => compileRule(rule, schema, type));
  const fields = new Map<string, RuleTree>();
  for (const [name, field] of Object.entries(schema.properties ?? {})) {
    const tree = compileRules(field);
    if (tree !== undefined) fields.set(name, tree);
  }
  const { additionalProperties, items } = schema;
  const others =
    typeof additionalProperties === 'object' ? compileRules(additionalProperties) : undefined;
  const ofItems = items && compileRules(items);
  const isEmpty =
    rules.length === 0 && fields.size === 0 && others === undefined && ofItems === undefined;
  return isEmpty
    ? undefined
    : {
        schema,
        rules,
        fields,
        ...(others && { others }),
        ...(ofItems && { items: ofItems }),
      };
}

interface Run {
  readonly errors: FieldError[];
  readonly budget: Budget;
}

/** Thrown when the cost budget is spent. No further rules run. */
class OutOfBudget extends Error {}

/** A value's old state. `isKept` says whether the value, or else the value that contains it, is unchanged. */
interface Before {
  readonly earlier: Earlier | undefined;
  readonly isKept: () => boolean;
}

function beforeOf(earlier: Earlier | undefined, now: unknown, around: Before | undefined): Before {
  if (earlier === undefined) return { earlier, isKept: around?.isKept ?? (() => false) };
  let isKept: boolean | undefined;
  return { earlier, isKept: () => (isKept ??= isUnchanged(earlier, now)) };
}

const wordsOf = ({ message = '', rule }: ValidationRule): string =>
  message === '' ? rule.trim() : message.trim();

const OUT_OF_BUDGET =
  'validation failed due to running out of cost budget, no further validation rules will be run';

/** Evaluates with the budget of one call. If the budget is spent, reports an error and throws OutOfBudget. */
function evaluated(
  run: Run,
  expression: Expression,
  variables: Readonly<Record<string, unknown>>,
  report: (message: string) => void,
  what: string,
): unknown {
  try {
    return expression.evaluate(variables, new Budget(CALL_COST_LIMIT, run.budget));
  } catch (error) {
    if (!(error instanceof BudgetSpentError)) throw error;
    const isWhole = run.budget.spent >= OBJECT_COST_LIMIT;
    const why = `no further validation rules will be run due to call cost exceeds limit for ${what}`;
    report(isWhole ? OUT_OF_BUDGET : `'${error.message}': ${why}`);
    throw new OutOfBudget();
  }
}

/** A failed rule's message: the result of `messageExpression` if usable, else `message`, else the rule itself. */
function messageOf(
  run: Run,
  { rule, message }: CompiledRule,
  variables: Readonly<Record<string, unknown>>,
  report: (detail: string) => void,
): string {
  const plain = (rule.message ?? '') === '' ? `failed rule: ${wordsOf(rule)}` : wordsOf(rule);
  if (message === undefined) return plain;
  try {
    const what = `messageExpression: ${JSON.stringify(rule.messageExpression)}`;
    const text = String(evaluated(run, message, variables, report, what)).trim();
    const isGood =
      text !== '' && !text.includes('\n') && Buffer.byteLength(text) <= MESSAGE_LIMIT_BYTES;
    return isGood ? text : plain;
  } catch (error) {
    if (error instanceof ExpressionError) return plain;
    throw error;
  }
}

function refusal(
  reason: string | undefined,
  path: string,
  value: unknown,
  message: string,
): FieldError {
  switch (reason) {
    case 'FieldValueForbidden':
      return forbidden(path, message);
    case 'FieldValueRequired':
      return required(path, message);
    case 'FieldValueDuplicate':
      return duplicate(path, value);
    default:
      return typeof value === 'object'
        ? invalidWithout(path, message)
        : invalid(path, value, message);
  }
}

function runRule(
  run: Run,
  compiled: CompiledRule,
  valueType: string,
  value: unknown,
  before: Before,
  path: string,
): void {
  const { rule, type, condition, usesOld, fieldPath } = compiled;
  const at = path === '' ? '<nil>' : path;
  const report = (message: string): void => {
    run.errors.push(invalid(at, valueType, message));
  };
  if (condition === undefined) {
    report(`rule compile error: ${compiled.conditionProblem}`);
    return;
  }
  const old = before.earlier?.value ?? undefined;
  const isOptional = rule.optionalOldSelf === true;
  if (usesOld ? old === undefined && !isOptional : before.isKept()) return;
  const variables = {
    self: value,
    /** Read only when a rule uses it, since an old value may not fit the current type. */
    get oldSelf() {
      if (!isOptional) return old;
      return old === undefined ? Optional.none : new Optional(readJson(old, type));
    },
  };
  try {
    const what = `rule: ${wordsOf(rule)}`;
    if (evaluated(run, condition, variables, report, what) === true) return;
    const message = messageOf(run, compiled, variables, report);
    const location = [path, fieldPath].filter((part) => part !== '').join('.');
    run.errors.push(refusal(rule.reason, location === '' ? '<nil>' : location, value, message));
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    const isUntyped = error.message.startsWith('no such overload');
    const why = 'call arguments did not match a supported operator, function or macro signature';
    report(
      isUntyped
        ? `'${error.message}': ${why} for rule: ${wordsOf(rule)}`
        : `${error.message} evaluating rule: ${wordsOf(rule)}`,
    );
  }
}

function runTree(run: Run, tree: RuleTree, value: unknown, before: Before, path: string): void {
  if (value === null || value === undefined || run.errors.length >= ERRORS_LIMIT) return;
  const { rules, schema } = tree;
  for (const rule of rules) runRule(run, rule, schema.type ?? '', value, before, path);
  if (Array.isArray(value)) {
    if (tree.items === undefined) return;
    const itemBefore = earlierItems(before.earlier);
    for (const [i, item] of value.entries()) {
      const was = beforeOf(itemBefore(item), item, before);
      runTree(run, tree.items, item, was, `${path}[${i}]`);
    }
    return;
  }
  if (typeof value !== 'object') return;
  const object = value as Readonly<Record<string, unknown>>;
  const inner = (name: string): Before =>
    beforeOf(earlierField(before.earlier, name), object[name], before);
  for (const [name, field] of tree.fields) {
    if (!Object.hasOwn(object, name)) continue;
    runTree(run, field, object[name], inner(name), path === '' ? name : `${path}.${name}`);
  }
  if (tree.others === undefined) return;
  for (const name of Object.keys(object)) {
    runTree(run, tree.others, object[name], inner(name), `${path}[${name}]`);
  }
}

/**
 * The rules' errors for a value. Rules without `oldSelf` are not evaluated for values that an update leaves unchanged.
 */
export function ruleErrors(
  tree: RuleTree,
  value: unknown,
  old: unknown,
  path = '',
): readonly FieldError[] {
  const run: Run = { errors: [], budget: new Budget(OBJECT_COST_LIMIT) };
  const earlier = old === undefined ? undefined : { value: old, schema: tree.schema };
  try {
    runTree(run, tree, value, beforeOf(earlier, value, undefined), path);
  } catch (error) {
    if (!(error instanceof OutOfBudget)) throw error;
  }
  return run.errors;
}
