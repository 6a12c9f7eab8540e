// Builds the nodes of a query's syntax tree, and checks their types.

import type { Cursor } from './cursor.ts';
import {
  typeWords,
  type Expression,
  type Grouping,
  type OperationNode,
  type ValueType,
} from './expression.ts';
import { functionNames, parameterOf, signatureOf } from './signatures.ts';
import { patternSize } from '../../values/pattern-size.ts';

const comparisons = ['==', '!=', '<', '<=', '>', '>='];
const setOperators = ['and', 'or', 'unless'];

export const isComparison = (operator: string): boolean => comparisons.includes(operator);
export const isSetOperator = (operator: string): boolean => setOperators.includes(operator);

function requireType(cursor: Cursor, node: Expression, wanted: ValueType, where: string): void {
  if (node.type === wanted) return;
  const remedy =
    wanted === 'range' && node.type === 'vector'
      ? ': add a range, such as [5m]'
      : wanted === 'vector' && node.type === 'range'
        ? ': remove its range, or use a function such as rate'
        : wanted === 'vector' && node.type === 'scalar'
          ? ': write vector(...) around it'
          : '';
  cursor.refuse(
    `${where} takes ${typeWords[wanted]} here, got ${typeWords[node.type]}${remedy}`,
    node.at,
  );
}

const isMath = ({ type }: Expression): boolean => type === 'scalar' || type === 'vector';

const nativeOnly = 'it is for native histograms, which are not stored';

/** Prometheus functions that are not implemented, with what to write instead. */
const otherwise: ReadonlyMap<string, string> = new Map([
  ['histogram_count', `${nativeOnly}: use the series whose name ends in _count`],
  ['histogram_sum', `${nativeOnly}: use the series whose name ends in _sum`],
  ['histogram_avg', `${nativeOnly}: divide the series that ends in _sum by the one in _count`],
  ['holt_winters', 'it is called double_exponential_smoothing now'],
  ['info', 'join the series by on (...) group_left (...) instead'],
]);

/**
 * Suggests a replacement for an unknown function: its entry in `otherwise`, or a function whose name has the same
 * beginning.
 */
function suggestion(name: string): string {
  const known = otherwise.get(name);
  if (known !== undefined) return `: ${known}`;
  const near = functionNames().find((one) => one.startsWith(name.toLowerCase().slice(0, 4)));
  return near === undefined ? '' : `. Did you mean ${near}?`;
}

export function call(
  cursor: Cursor,
  at: number,
  name: string,
  given: readonly Expression[],
): Expression {
  const signature = signatureOf(name);
  if (signature === undefined) cursor.refuse(`there is no function ${name}${suggestion(name)}`, at);
  const { takes, least, repeats, gives } = signature;
  if (given.length < least || (!repeats && given.length > takes.length)) {
    const wanted = repeats
      ? `at least ${least}`
      : least === takes.length
        ? `${least}`
        : `${least} to ${takes.length}`;
    cursor.refuse(`${name} takes ${wanted} arguments, got ${given.length}`, at);
  }
  for (const [index, node] of given.entries()) {
    requireType(cursor, node, takes[Math.min(index, takes.length - 1)]!, name);
  }
  const pattern = name === 'label_replace' ? given.at(-1) : undefined;
  if (pattern?.kind === 'string') cursor.countPattern(patternSize(pattern.value).size, pattern.at);
  return { kind: 'call', type: gives, at, name, arguments: given };
}

export function aggregation(
  cursor: Cursor,
  at: number,
  name: string,
  grouping: Grouping,
  given: readonly Expression[],
): Expression {
  const wanted = parameterOf(name);
  const count = wanted === undefined ? 1 : 2;
  if (given.length !== count) {
    cursor.refuse(`${name} takes ${count} arguments, got ${given.length}`, at);
  }
  const inner = given.at(-1)!;
  requireType(cursor, inner, 'vector', name);
  if (wanted === undefined) {
    return { kind: 'aggregation', type: 'vector', at, name, grouping, inner };
  }
  const parameter = given[0]!;
  requireType(cursor, parameter, wanted, name);
  return { kind: 'aggregation', type: 'vector', at, name, grouping, parameter, inner };
}

export function negation(
  cursor: Cursor,
  at: number,
  isNegative: boolean,
  inner: Expression,
): Expression {
  if (!isMath(inner)) {
    cursor.refuse(`only numbers and instant vectors have a sign, not ${typeWords[inner.type]}`, at);
  }
  if (!isNegative) return inner;
  if (inner.kind === 'number') return { ...inner, at, value: -inner.value };
  return { kind: 'negation', type: inner.type, at, inner };
}

export function operation(
  cursor: Cursor,
  at: number,
  fields: Pick<OperationNode, 'operator' | 'returnsBool' | 'matching' | 'left' | 'right'>,
): Expression {
  const { operator, returnsBool, matching, left, right } = fields;
  for (const side of [left, right]) {
    if (isMath(side)) continue;
    cursor.refuse(
      `"${operator}" works on numbers and instant vectors, not on ${typeWords[side.type]}`,
      side.at,
    );
  }
  if (returnsBool && !isComparison(operator)) {
    cursor.refuse(`bool is only allowed after comparisons, not after "${operator}"`, at);
  }
  const vectors = [left, right].filter(({ type }) => type === 'vector').length;
  if (vectors === 0 && isComparison(operator) && !returnsBool) {
    cursor.refuse(`comparing two numbers needs "${operator} bool"`, at);
  }
  const isFilled = matching.fillLeft !== undefined || matching.fillRight !== undefined;
  if (vectors < 2) {
    if (isSetOperator(operator))
      cursor.refuse(`"${operator}" needs instant vectors on both sides`, at);
    if (matching.labels.length > 0 || isFilled) {
      cursor.refuse('on, ignoring and fill need instant vectors on both sides', at);
    }
  }
  if (isSetOperator(operator) && (matching.many !== undefined || isFilled)) {
    cursor.refuse(`"${operator}" takes neither group_left, group_right nor fill`, at);
  }
  const twice = matching.on && matching.include.find((label) => matching.labels.includes(label));
  if (typeof twice === 'string') {
    cursor.refuse(`the label "${twice}" is in both on and the group: remove it from the group`, at);
  }
  return { kind: 'operation', type: vectors === 0 ? 'scalar' : 'vector', at, ...fields };
}
