// 'a %s'.format([b]): the clauses %s %d %f %e %b %x %X %o, written as Kubernetes writes them.

import type { Budget } from '../budget.ts';
import { CHARACTER_COST } from '../cost/prices.ts';
import { ExpressionError } from '../expression-error.ts';
import { durationText, timestampText } from '../times.ts';
import {
  Double,
  Duration,
  List,
  MapValue,
  Timestamp,
  typeNameOf,
  TypeValue,
  Uint,
  type Value,
} from '../values.ts';
import { doubleText, textOfBytes } from './conversions.ts';

const PRECISION = 6;
/** The highest precision of a formatting clause. More digits add no information. */
const PRECISION_LIMIT = 100;

const ANY =
  'string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps';

const unfit = (clause: string, value: Value): ExpressionError =>
  new ExpressionError(`error during formatting: ${clause}, was given ${typeNameOf(value)}`);

const wholeOf = (value: Value): bigint | undefined => {
  if (typeof value === 'number' || typeof value === 'bigint') return BigInt(value);
  return value instanceof Uint ? value.value : undefined;
};

const quoted = (text: string): string =>
  JSON.stringify(text).replaceAll(/\\u00([0-9a-f]{2})/g, String.raw`\x$1`);

/** Formats a value inside a list or map, where strings are quoted. */
function inner(value: Value): string {
  if (typeof value === 'string') return quoted(value);
  if (value instanceof Uint8Array) return `b${quoted(textOfBytes(value))}`;
  if (value instanceof Duration) return `duration("${durationText(value)}")`;
  if (value instanceof Timestamp) return `timestamp("${timestampText(value)}")`;
  if (value instanceof Double) {
    return Number.isFinite(value.value)
      ? fixed(value.value, PRECISION, false)
      : `"${doubleText(value.value)}"`;
  }
  return textOf(value);
}

function textOf(value: Value): string {
  const whole = wholeOf(value);
  if (whole !== undefined) return String(whole);
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean' || value === null) return String(value);
  if (value instanceof Double) return doubleText(value.value);
  if (value instanceof Uint8Array) return textOfBytes(value);
  if (value instanceof Duration) return durationText(value);
  if (value instanceof Timestamp) return timestampText(value);
  if (value instanceof TypeValue) return value.name;
  if (value instanceof List) return `[${value.toArray().map(inner).join(', ')}]`;
  if (!(value instanceof MapValue)) throw unfit(ANY, value);
  const entries = value.keys().map((key) => `${inner(key)}:${inner(value.find(key)!)}`);
  return `{${entries.toSorted().join(', ')}}`;
}

function fixed(value: number, digits: number, isGrouped: boolean): string {
  const format = new Intl.NumberFormat('en-US', {
    minimumFractionDigits: digits,
    maximumFractionDigits: digits,
    useGrouping: isGrouped,
    roundingMode: 'halfEven',
  });
  return format.format(value);
}

const RAISED = '⁰¹²³⁴⁵⁶⁷⁸⁹';

function scientific(value: number): string {
  if (!Number.isFinite(value)) return fixed(value, 0, false);
  const [number, power] = value.toExponential(PRECISION).split('e');
  const digits = power!
    .slice(1)
    .padStart(2, '0')
    .replaceAll(/\d/g, (digit) => RAISED[Number(digit)]!);
  return `${number}×10${power!.startsWith('-') ? '⁻' : ''}${digits}`;
}

/** `NaN` and `Infinity` may be given as strings. */
function doubleOf(value: Value, clause: string): number {
  if (value instanceof Double) return value.value;
  if (value === 'NaN' || value === 'Infinity' || value === '-Infinity') return Number(value);
  throw unfit(`${clause} clause can only be used on doubles`, value);
}

function hexadecimal(value: Value): string {
  const whole = wholeOf(value);
  if (whole !== undefined) return whole.toString(16);
  if (typeof value === 'string') return Buffer.from(value).toString('hex');
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  throw unfit('only integers, byte buffers, and strings can be formatted as hex', value);
}

function whole(value: Value, base: number, clause: string): string {
  const number = wholeOf(value);
  if (number === undefined) throw unfit(clause, value);
  return number.toString(base);
}

function clauseText(letter: string, digits: number, value: Value): string {
  switch (letter) {
    case 's':
      return textOf(value);
    case 'd':
      return whole(value, 10, 'decimal clause can only be used on integers');
    case 'o':
      return whole(value, 8, 'octal clause can only be used on integers');
    case 'b': {
      if (typeof value === 'boolean') return value ? '1' : '0';
      return whole(value, 2, 'only integers and bools can be formatted as binary');
    }
    case 'x':
      return hexadecimal(value);
    case 'X':
      return hexadecimal(value).toUpperCase();
    case 'f':
      return fixed(doubleOf(value, 'fixed-point'), digits, true);
    case 'e':
      return scientific(doubleOf(value, 'scientific'));
    default: {
      const problem = `unrecognized formatting clause "${letter}"`;
      throw new ExpressionError(`could not parse formatting clause: ${problem}`);
    }
  }
}

const CLAUSE = /%(?:%|(?:\.(\d*))?(.?))/gsu;

export function formatted(budget: Budget, template: string, args: List): string {
  let next = 0;
  return template.replaceAll(CLAUSE, (found, precision: string | undefined, letter: string) => {
    if (found === '%%') return '%';
    if (next >= args.size) throw new ExpressionError(`index ${next} out of range`);
    if (letter === '' && precision === undefined)
      throw new ExpressionError('unexpected end of string');
    const digits = precision === undefined ? PRECISION : Number(precision || Number.NaN);
    if (letter === '' || !(digits <= PRECISION_LIMIT)) {
      const limit = `must be a number of at most ${PRECISION_LIMIT}`;
      throw new ExpressionError(`could not parse formatting clause: precision ${limit}`);
    }
    const text = clauseText(letter, digits, args.at(next++));
    budget.spend(Math.floor(text.length * CHARACTER_COST));
    return text;
  });
}
