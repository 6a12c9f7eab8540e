// Duration expressions in a query: `[5m]`, `[4 * step()]`, `offset (1d - 5m)`.

import type { Cursor } from './cursor.ts';
import { durationMs } from './durations.ts';
import { numberOf } from '../numbers.ts';

interface Operator {
  readonly strength: number;
  readonly work: (a: number, b: number) => number;
}

const operators: ReadonlyMap<string, Operator> = new Map([
  ['+', { strength: 1, work: (a, b) => a + b }],
  ['-', { strength: 1, work: (a, b) => a - b }],
  ['*', { strength: 2, work: (a, b) => a * b }],
  ['/', { strength: 2, work: (a, b) => a / b }],
  ['%', { strength: 2, work: (a, b) => a % b }],
  ['^', { strength: 3, work: (a, b) => a ** b }],
]);
const POWER = 3;

/** `step()` and `range()` refer to the whole query. */
function readCall(cursor: Cursor): number | undefined {
  const { startMs, endMs, stepMs } = cursor.steps;
  for (const [word, ms] of [
    ['step', stepMs],
    ['range', endMs - startMs],
  ] as const) {
    if (!cursor.takeWord(word)) continue;
    cursor.expectSign('(', `after ${word}`);
    cursor.expectSign(')', `after ${word}(`);
    return ms / 1000;
  }
  for (const [word, best] of [
    ['min_of', Math.min],
    ['max_of', Math.max],
  ] as const) {
    if (!cursor.takeWord(word)) continue;
    cursor.expectSign('(', `after ${word}`);
    const first = readAny(cursor);
    cursor.expectSign(',', 'between two durations');
    const second = readAny(cursor);
    cursor.expectSign(')', 'after two durations');
    return best(first, second);
  }
  return undefined;
}

/** One duration or number of seconds, a call, or anything in parentheses. */
function readSingle(cursor: Cursor): number {
  cursor.deeper();
  if (cursor.takeSign('(')) {
    const inner = readAny(cursor);
    cursor.expectSign(')', 'after a duration');
    return inner;
  }
  const called = readCall(cursor);
  if (called !== undefined) return called;
  const { kind, text } = cursor.next;
  const ms = kind === 'duration' ? durationMs(text) : undefined;
  const seconds = kind === 'number' ? numberOf(text) : ms === undefined ? NaN : ms / 1000;
  if (!Number.isFinite(seconds)) {
    cursor.refuse(`expected a duration such as 5m or 1h30m, found ${cursor.found}`);
  }
  cursor.take();
  return seconds;
}

function readSigned(cursor: Cursor, readNext: () => number): number {
  if (cursor.takeSign('-')) return -readNext();
  cursor.takeSign('+');
  return readNext();
}

function readAny(cursor: Cursor, least = 1): number {
  const isSigned = cursor.isSign('-') || cursor.isSign('+');
  if (isSigned) cursor.deeper();
  let left = isSigned ? readSigned(cursor, () => readAny(cursor, POWER)) : readSingle(cursor);
  for (;;) {
    const { kind, text } = cursor.next;
    const operator = kind === 'sign' ? operators.get(text) : undefined;
    if (operator === undefined || operator.strength < least) return left;
    cursor.take();
    const { strength, work } = operator;
    left = work(left, readAny(cursor, strength === POWER ? strength : strength + 1));
  }
}

function inMs(cursor: Cursor, seconds: number, at: number): number {
  const ms = Math.round(seconds * 1000);
  if (!Number.isSafeInteger(ms)) cursor.refuse(`${seconds} seconds is not a valid duration`, at);
  return ms;
}

/** Reads the duration of a range or of a subquery's step, in milliseconds. */
export function readRange(cursor: Cursor): number {
  const { at } = cursor.next;
  const ms = inMs(cursor, readAny(cursor), at);
  if (ms <= 0) cursor.refuse('a range and its step must be longer than 0', at);
  return ms;
}

/**
 * Reads the duration after `offset`, in milliseconds. A following operator applies to the expression before `offset`.
 */
export function readOffset(cursor: Cursor): number {
  const { at } = cursor.next;
  return inMs(
    cursor,
    readSigned(cursor, () => readSingle(cursor)),
    at,
  );
}
