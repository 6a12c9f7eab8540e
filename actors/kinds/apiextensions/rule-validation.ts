// Validates `x-kubernetes-validations`: rules in a schema must compile, and their worst-case cost must be within
// limits.

import { leastSize, REQUEST_LIMIT, typeOfSchema } from '../../cel/schema-type.ts';
import type { Expression } from '../../cel/expression.ts';
import { compileRule } from '../custom/compiled-rule.ts';
import { isResource } from '../custom/structural-schema.ts';
import { forbidden, invalid, type FieldError } from '../rules/field-errors.ts';
import type { PlacedSchema } from './schema-position.ts';

/** The worst-case cost limit of one rule, over all values that it is evaluated for, and of all rules of one schema. */
export const RULE_COST_LIMIT = 10_000_000;
export const SCHEMA_COST_LIMIT = 100_000_000;
/** Rules that cost less than this are not listed in the error about the whole schema's cost. */
const BLAMED_COST = SCHEMA_COST_LIMIT / 100;
const BLAMED_LIMIT = 4;

interface RuleCost {
  readonly path: string;
  readonly cost: number;
}

export interface RuleVerdict {
  readonly errors: readonly FieldError[];
  readonly costs: readonly RuleCost[];
}

function factorOf(cost: number, limit: number): string {
  const factor = cost / limit;
  if (factor > 100) return 'more than 100x';
  return `${factor.toFixed(factor < 1.5 ? 6 : 1)}x`;
}

const costText = (what: string, cost: number, limit: number): string =>
  `${what} exceeds budget by factor of ${factorOf(cost, limit)} ` +
  '(try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)';

/** Compiles the CEL rules of one schema, and returns their errors and costs. */
export function ruleVerdict({ schema, position }: PlacedSchema): RuleVerdict {
  const isWhole = position.isRoot || isResource(schema);
  const rules = schema['x-kubernetes-validations'] ?? [];
  const errors: FieldError[] = [];
  const costs: RuleCost[] = [];
  if (rules.length === 0 || position.isNested) return { errors, costs };
  const type = typeOfSchema(schema, 'self', isWhole);
  const all = `${position.path}.x-kubernetes-validations`;
  if (type === undefined) {
    return {
      errors: [forbidden(all, 'rules need a schema that declares the type of its values')],
      costs,
    };
  }
  const times = position.times ?? Math.floor(REQUEST_LIMIT / (leastSize(schema) + 1));

  const charge = (path: string, what: string, { worstCost }: Expression, each: number): void => {
    const cost = worstCost.cost * each;
    costs.push({ path, cost });
    if (cost <= RULE_COST_LIMIT) return;
    const missing = [
      ...worstCost.unlimited,
      ...(each > 1 && position.unlimited !== undefined ? [position.unlimited] : []),
    ];
    const hint = missing.length === 0 ? '' : `; without a limit: ${missing.join(', ')}`;
    errors.push(forbidden(path, costText(what, cost, RULE_COST_LIMIT) + hint));
  };

  for (const [i, rule] of rules.entries()) {
    const at = `${all}[${i}]`;
    const compiled = compileRule(rule, schema, type);
    const { condition, conditionProblem, message, messageProblem, usesOld } = compiled;
    if (condition !== undefined) charge(`${at}.rule`, 'estimated rule cost', condition, times);
    if (message !== undefined) {
      charge(`${at}.messageExpression`, 'estimated messageExpression cost', message, 1);
    }
    if (conditionProblem !== undefined) {
      errors.push(invalid(`${at}.rule`, rule.rule, conditionProblem));
    }
    if (messageProblem !== undefined) {
      errors.push(invalid(`${at}.messageExpression`, rule.messageExpression, messageProblem));
    }
    if (usesOld && position.unorderedList !== undefined) {
      const why = `oldSelf cannot be used on the uncorrelatable portion of the schema within ${position.unorderedList}`;
      errors.push(invalid(`${at}.rule`, rule.rule, why));
    }
    if (!usesOld && rule.optionalOldSelf !== undefined) {
      const why = 'may not be set if oldSelf is not used in rule';
      errors.push(invalid(`${at}.optionalOldSelf`, rule.optionalOldSelf, why));
    }
  }
  return { errors, costs };
}

/** Checks the total cost of all rules of the schema at this path. */
export function totalCostErrors(costs: readonly RuleCost[], path: string): readonly FieldError[] {
  const total = costs.reduce((sum, { cost }) => sum + cost, 0);
  if (total <= SCHEMA_COST_LIMIT) return [];
  const blamed = costs
    .filter(({ cost }) => cost >= BLAMED_COST)
    .toSorted((one, two) => two.cost - one.cost)
    .slice(0, BLAMED_LIMIT);
  const why =
    'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema';
  const what = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema';
  return [
    ...blamed.map((rule) => forbidden(rule.path, why)),
    forbidden(path, costText(what, total, SCHEMA_COST_LIMIT)),
  ];
}
