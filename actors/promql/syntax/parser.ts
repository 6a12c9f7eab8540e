// The PromQL parser: turns the text of a query into its syntax tree.

import { aggregation, call, negation, operation } from './construction.ts';
import { Cursor } from './cursor.ts';
import { durationMs } from './durations.ts';
import type { Expression, Grouping, Matching } from './expression.ts';
import { withModifiers } from './modifiers.ts';
import type { Steps } from '../leaf.ts';
import { isNumberWord, numberOf } from '../numbers.ts';
import { readSelector } from './selectors.ts';
import { isAggregation } from './signatures.ts';
import { TEXT_LIMIT } from './tokens.ts';
import { matcherSize, type Matcher } from '../matchers.ts';
import { QueryError } from '../query-error.ts';

const SELECTORS_LIMIT = 500;

/** Operator precedence. Operators are left-associative, except for `^`. */
const strengths: Readonly<Record<string, number>> = {
  or: 1,
  and: 2,
  unless: 2,
  '==': 3,
  '!=': 3,
  '<=': 3,
  '<': 3,
  '>=': 3,
  '>': 3,
  '+': 4,
  '-': 4,
  '*': 5,
  '/': 5,
  '%': 5,
  atan2: 5,
  '^': 6,
};

const strengthOf = (operator: string): number =>
  Object.hasOwn(strengths, operator) ? strengths[operator]! : 0;

function readLabels(cursor: Cursor): string[] {
  const labels: string[] = [];
  cursor.expectSign('(', 'before the label names');
  while (!cursor.takeSign(')')) {
    const { kind, text } = cursor.next;
    if (text === '' || (kind !== 'name' && kind !== 'string')) {
      cursor.refuse(`expected the name of a label, found ${cursor.found}`);
    }
    cursor.requireRoom(labels, 'labels in one list');
    labels.push(cursor.take().text);
    if (!cursor.takeSign(',') && !cursor.isSign(')')) {
      cursor.refuse(`expected "," or ")" after a label, found ${cursor.found}`);
    }
  }
  return labels;
}

/** Consumes a keyword only if a parenthesis follows, because the keyword is otherwise a valid metric name. */
function takeModifier(cursor: Cursor, word: string): boolean {
  if (!cursor.isWord(word) || !cursor.isSign('(', 1)) return false;
  cursor.take();
  return true;
}

function readFill(cursor: Cursor): number {
  cursor.expectSign('(', 'before the fill value');
  const sign = cursor.takeSign('-') ? '-' : '';
  cursor.takeSign('+');
  const { text, at } = cursor.take();
  const value = numberOf(sign + text);
  if (Number.isNaN(value) && !isNumberWord(text)) cursor.refuse('expected a number', at);
  cursor.expectSign(')', 'after the fill value');
  return value;
}

function readMatching(cursor: Cursor): Matching {
  const on = takeModifier(cursor, 'on');
  const isGiven = on || takeModifier(cursor, 'ignoring');
  const labels = isGiven ? readLabels(cursor) : [];
  const many = !isGiven
    ? undefined
    : cursor.takeWord('group_left')
      ? 'left'
      : cursor.takeWord('group_right')
        ? 'right'
        : undefined;
  const include = many !== undefined && cursor.isSign('(') ? readLabels(cursor) : [];
  const fills: { fillLeft?: number; fillRight?: number } = {};
  if (takeModifier(cursor, 'fill')) fills.fillLeft = fills.fillRight = readFill(cursor);
  for (;;) {
    if (takeModifier(cursor, 'fill_left')) fills.fillLeft = readFill(cursor);
    else if (takeModifier(cursor, 'fill_right')) fills.fillRight = readFill(cursor);
    else return { on, labels, ...(many === undefined ? {} : { many }), include, ...fills };
  }
}

function readArguments(cursor: Cursor): Expression[] {
  const found: Expression[] = [];
  cursor.expectSign('(', 'before the arguments');
  while (!cursor.takeSign(')')) {
    cursor.requireRoom(found, 'arguments');
    found.push(readExpression(cursor));
    if (cursor.takeSign(',')) {
      if (cursor.isSign(')')) cursor.refuse('expected an argument after ","');
    } else if (!cursor.isSign(')')) {
      cursor.refuse(`expected "," or ")" after an argument, found ${cursor.found}`);
    }
  }
  return found;
}

function readGrouping(cursor: Cursor): Grouping | undefined {
  if (cursor.takeWord('by')) return { labels: readLabels(cursor), without: false };
  if (cursor.takeWord('without')) return { labels: readLabels(cursor), without: true };
  return undefined;
}

function readAggregation(cursor: Cursor): Expression {
  const { text, at } = cursor.take();
  const before = readGrouping(cursor);
  const given = readArguments(cursor);
  const grouping = before ?? readGrouping(cursor) ?? { labels: [], without: false };
  return aggregation(cursor, at, text.toLowerCase(), grouping, given);
}

/** Whether the next token shows that the current name is an aggregation rather than a metric. */
const isAggregationHere = (cursor: Cursor): boolean => {
  const name = cursor.next.text.toLowerCase();
  return isAggregation(name) && (cursor.isSign('(', 1) || cursor.isWordAhead('by', 'without'));
};

function readPrimary(cursor: Cursor): Expression {
  const { kind, text, at } = cursor.next;
  if (cursor.takeSign('(')) {
    cursor.deeper();
    const inner = readExpression(cursor);
    cursor.expectSign(')', 'after an expression');
    return withModifiers(cursor, inner, false);
  }
  if (kind === 'string') return { kind, type: 'string', at, value: cursor.take().text };
  if (kind === 'number' || (kind === 'name' && isNumberWord(text))) {
    cursor.take();
    return withModifiers(
      cursor,
      { kind: 'number', type: 'scalar', at, value: numberOf(text) },
      true,
    );
  }
  if (kind === 'duration') {
    const ms = durationMs(text) ?? cursor.refuse(`${text} has its units in the wrong order`);
    cursor.take();
    return { kind: 'number', type: 'scalar', at, value: ms / 1000 };
  }
  if (kind === 'name' && isAggregationHere(cursor)) {
    cursor.deeper();
    return withModifiers(cursor, readAggregation(cursor), true);
  }
  if (kind === 'name' && cursor.isSign('(', 1)) {
    cursor.deeper();
    cursor.take();
    return withModifiers(cursor, call(cursor, at, text, readArguments(cursor)), true);
  }
  if (kind === 'name' || cursor.isSign('{'))
    return withModifiers(cursor, readSelector(cursor), true);
  return cursor.refuse(`expected a metric, a number or a function, found ${cursor.found}`);
}

function readUnary(cursor: Cursor): Expression {
  const { at } = cursor.next;
  const isNegative = cursor.isSign('-');
  if (!isNegative && !cursor.isSign('+')) return readPrimary(cursor);
  cursor.take();
  cursor.deeper();
  // A power binds tighter than the sign before it.
  return negation(cursor, at, isNegative, readExpression(cursor, strengths['^']));
}

function readExpression(cursor: Cursor, least = 1): Expression {
  let left = readUnary(cursor);
  for (;;) {
    const { text, at, kind } = cursor.next;
    const operator = kind === 'sign' ? text : kind === 'name' ? text.toLowerCase() : '';
    const strength = strengthOf(operator);
    if (strength < least || strength === 0) return left;
    cursor.take();
    cursor.deeper();
    const returnsBool = cursor.takeWord('bool');
    const matching = readMatching(cursor);
    const right = readExpression(cursor, operator === '^' ? strength : strength + 1);
    left = operation(cursor, at, { operator, returnsBool, matching, left, right });
  }
}

/** Throws a `QueryError` that names the position. */
export function parseQuery(text: string, steps: Steps): Expression {
  const cursor = new Cursor(text, steps);
  if (cursor.next.kind === 'end') cursor.refuse('the query is empty: specify a metric, such as up');
  const expression = readExpression(cursor);
  if (cursor.next.kind !== 'end') {
    cursor.refuse(`expected an operator or the end, found ${cursor.found}`);
  }
  return expression;
}

/** Selectors such as `up{job="web"}`, as `match[]` gives them. Together they have the limits of one query. */
export function parseSelectors(texts: readonly string[]): readonly (readonly Matcher[])[] {
  const length = texts.reduce((sum, text) => sum + text.length, 0);
  if (texts.length > SELECTORS_LIMIT || length > TEXT_LIMIT) {
    throw new QueryError(
      `match[] is too long, the limit is ${SELECTORS_LIMIT} selectors with ${TEXT_LIMIT} characters together`,
    );
  }
  let patterns = 0;
  return texts.map((text) => {
    const cursor = new Cursor(text, { startMs: 0, endMs: 0, stepMs: 0 });
    cursor.countPattern(patterns, 0);
    const { matchers } = readSelector(cursor);
    if (cursor.next.kind !== 'end') cursor.refuse(`expected the end, found ${cursor.found}`);
    for (const matcher of matchers) patterns += matcherSize(matcher);
    return matchers;
  });
}
