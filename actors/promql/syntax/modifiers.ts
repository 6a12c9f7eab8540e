// The modifiers after a selector: `[5m]`, `[1h:5m]`, `offset 1d`, `@ 1700000000`.

import type { Cursor } from './cursor.ts';
import { readOffset, readRange } from './duration-expressions.ts';
import { durationMs } from './durations.ts';
import { typeWords, type Expression, type Moment } from './expression.ts';
import { numberOf } from '../numbers.ts';

/** The default step of a subquery. */
const SUBQUERY_STEP_MS = 60_000;

function readSign(cursor: Cursor): 1 | -1 {
  if (cursor.takeSign('-')) return -1;
  cursor.takeSign('+');
  return 1;
}

/** Parses `[5m]` or `[1h:5m]`, after the opening bracket has been consumed. */
function ranged(cursor: Cursor, node: Expression, isBare: boolean, at: number): Expression {
  const rangeMs = readRange(cursor);
  if (cursor.takeSign(':')) {
    const stepMs = cursor.isSign(']') ? SUBQUERY_STEP_MS : readRange(cursor);
    cursor.expectSign(']', 'after the step');
    if (node.type !== 'vector') {
      cursor.refuse(`a subquery needs an instant vector, not ${typeWords[node.type]}`, at);
    }
    const moment = { offsetMs: 0 };
    return { kind: 'subquery', type: 'range', at: node.at, inner: node, rangeMs, stepMs, moment };
  }
  cursor.expectSign(']', 'after the range');
  if (node.kind !== 'selector' || node.type === 'range' || !isBare) {
    cursor.refuse(
      'a range is only allowed after a selector: after anything else, write a subquery such as [5m:1m]',
      at,
    );
  }
  if (node.moment.offsetMs !== 0 || node.moment.fixed !== undefined) {
    cursor.refuse('the range comes first: x[5m] offset 1h, x[5m] @ 1700000000', at);
  }
  return { ...node, type: 'range', rangeMs };
}

function readFixed(cursor: Cursor): number | 'start' | 'end' {
  for (const word of ['start', 'end'] as const) {
    if (!cursor.takeWord(word)) continue;
    cursor.expectSign('(', `after ${word}`);
    cursor.expectSign(')', `after ${word}(`);
    return word;
  }
  const sign = readSign(cursor);
  const { kind, text, at } = cursor.take();
  const ms = kind === 'duration' ? (durationMs(text) ?? NaN) : Math.round(numberOf(text) * 1000);
  if (!Number.isSafeInteger(ms)) {
    cursor.refuse('expected a time in seconds, start() or end() after @', at);
  }
  return sign * ms;
}

/**
 * Reads all modifiers after an expression. `isBare` is false for a parenthesised expression, which accepts only
 * subqueries.
 */
export function withModifiers(cursor: Cursor, start: Expression, isBare: boolean): Expression {
  let node = start;
  const moved = (change: (moment: Moment) => Moment, at: number): void => {
    if ((node.kind !== 'selector' && node.kind !== 'subquery') || !isBare) {
      cursor.refuse('offset and @ are only allowed after a selector or a subquery', at);
    }
    node = { ...node, moment: change(node.moment) };
  };
  for (;;) {
    const { at } = cursor.next;
    if (cursor.takeSign('[')) {
      cursor.deeper();
      node = ranged(cursor, node, isBare, at);
      isBare = true;
    } else if (cursor.takeWord('offset')) {
      const offsetMs = readOffset(cursor);
      moved((moment) => {
        if (moment.offsetMs !== 0) cursor.refuse('offset may be given only once', at);
        return { ...moment, offsetMs };
      }, at);
    } else if (cursor.takeSign('@')) {
      const fixed = readFixed(cursor);
      moved((moment) => {
        if (moment.fixed !== undefined) cursor.refuse('@ may be given only once', at);
        return { ...moment, fixed };
      }, at);
    } else return node;
  }
}
