// Parses PromQL selectors: a metric name and label matchers.

import { METRIC_NAME } from '../labels.ts';
import { labelsTest, matcherSize, type Matcher } from '../matchers.ts';
import { QueryError } from '../query-error.ts';
import type { Cursor } from './cursor.ts';
import type { SelectorNode } from './expression.ts';

const operators = ['=~', '!~', '!=', '='] as const;

function readMatcher(cursor: Cursor): Matcher {
  const { kind, text, at } = cursor.next;
  if (kind !== 'name' && kind !== 'string') {
    cursor.refuse(`expected the name of a label, found ${cursor.found}`);
  }
  cursor.take();
  const operator = operators.find((sign) => cursor.takeSign(sign));
  if (operator === undefined) {
    // `{"http.requests"}` is the metric of that name.
    if (kind === 'string') return { label: METRIC_NAME, operator: '=', value: text };
    cursor.refuse(`expected =, !=, =~ or !~ after the label "${text}", found ${cursor.found}`);
  }
  if (cursor.next.kind !== 'string') {
    cursor.refuse(`the value of "${text}" must be in quotes, found ${cursor.found}`);
  }
  const matcher = { label: text, operator, value: cursor.take().text };
  cursor.countPattern(matcherSize(matcher), at);
  return matcher;
}

/** Whether the matcher accepts a series without its label. Also refuses an invalid regular expression. */
function acceptsEmpty(cursor: Cursor, matcher: Matcher, at: number): boolean {
  try {
    return labelsTest([matcher])([]);
  } catch (error) {
    if (error instanceof QueryError) cursor.refuse(error.message, at);
    throw error;
  }
}

function readMatchers(cursor: Cursor): { matchers: Matcher[]; selectsAll: boolean } {
  const matchers: Matcher[] = [];
  let selectsAll = true;
  if (!cursor.takeSign('{')) return { matchers, selectsAll };
  while (!cursor.takeSign('}')) {
    cursor.requireRoom(matchers, 'matchers in one selector');
    const { at } = cursor.next;
    const matcher = readMatcher(cursor);
    if (!acceptsEmpty(cursor, matcher, at)) selectsAll = false;
    matchers.push(matcher);
    if (!cursor.takeSign(',') && !cursor.isSign('}')) {
      cursor.refuse(`expected "," or "}" after a label, found ${cursor.found}`);
    }
  }
  return { matchers, selectsAll };
}

/** Reads `up`, `up{job="web"}` or `{job="web"}`. */
export function readSelector(cursor: Cursor): SelectorNode {
  const { at } = cursor.next;
  const name = cursor.next.kind === 'name' ? cursor.take().text : undefined;
  const { matchers, selectsAll } = readMatchers(cursor);
  const named = matchers.find(({ label }) => label === METRIC_NAME);
  if (name !== undefined) {
    if (named !== undefined) {
      cursor.refuse(`the metric has two names: "${name}" and "${named.value}"`, at);
    }
    matchers.unshift({ label: METRIC_NAME, operator: '=', value: name });
  }
  if (name === undefined && selectsAll) {
    cursor.refuse('this selects all series: specify a metric, or a label with a value', at);
  }
  return { kind: 'selector', type: 'vector', at, matchers, rangeMs: 0, moment: { offsetMs: 0 } };
}
