// CEL's type conversions: int(), string(), timestamp() and similar functions.

import { perCharacter } from '../cost/prices.ts';
import { ExpressionError } from '../expression-error.ts';
import {
  durationText,
  notReadable,
  parseDuration,
  parseTimestamp,
  timestampOf,
  timestampText,
} from '../times.ts';
import { checkedInt, Double, intOf, typeNameOf, TypeValue, Uint } from '../values.ts';
import type { Duration, Timestamp, Value } from '../values.ts';
import { uintOf } from './arithmetic.ts';
import type { Implementation } from './signature.ts';

type Int = number | bigint;

const SECOND = 1_000_000_000n;

/** Formats a double as Go does: with an exponent for very small and very large numbers. */
export function doubleText(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  if (Object.is(value, -0)) return '-0';
  const size = Math.abs(value);
  if (size !== 0 && (size < 1e-4 || size >= 1e21)) {
    return value.toExponential().replace(/e([+-])(\d)$/, 'e$10$2');
  }
  return String(value);
}

const TRUE = /^(1|t|T|TRUE|true|True)$/;
const FALSE = /^(0|f|F|FALSE|false|False)$/;
const DOUBLE = /^[+-]?(\d+(?:\.\d*)?|\.\d+)([eE][+-]?\d+)?$/;
const INFINITE = /^([+-]?)inf(inity)?$/i;

function parseBool(text: string): boolean {
  if (TRUE.test(text)) return true;
  if (FALSE.test(text)) return false;
  throw notReadable('bool');
}

function parseDouble(text: string): Double {
  const infinite = INFINITE.exec(text);
  if (infinite !== null) return new Double(infinite[1] === '-' ? -Infinity : Infinity);
  if (/^nan$/i.test(text)) return new Double(Number.NaN);
  if (DOUBLE.test(text)) return new Double(Number(text));
  throw notReadable('double');
}

function whole(text: string, type: 'int' | 'uint'): bigint {
  const [least, most] = type === 'int' ? [-(2n ** 63n), 2n ** 63n] : [0n, 2n ** 64n];
  // Longer strings would not fit in 64 bits either, and are slow to parse.
  const value = /^[+-]?\d{1,64}$/.test(text) ? BigInt(text.replace(/^\+/, '')) : most;
  if (value < least || value >= most) throw notReadable(type);
  return value;
}

/** Truncates a double to an integer. The bounds themselves count as overflow, since a double only approximates them. */
function truncated({ value }: Double, least: number, most: number, overflow: string): bigint {
  if (!(value > least && value < most)) throw new ExpressionError(overflow);
  return BigInt(Math.trunc(value));
}

const reader = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function textOfBytes(bytes: Uint8Array): string {
  try {
    return reader.decode(bytes);
  } catch {
    throw new ExpressionError('invalid UTF-8 in bytes, cannot convert to string');
  }
}

const same = (value: Value): Value => value;

export const CONVERSIONS: Readonly<Record<string, Implementation>> = {
  'bool(bool): bool': same,
  'bool(string): bool': parseBool,
  'bytes(bytes): bytes': same,
  'bytes(string): bytes': {
    run: (text: string) => new Uint8Array(Buffer.from(text)),
    cost: perCharacter,
    size: ({ size }) => ({ least: size.least, most: size.most * 4 }),
  },
  'double(double): double': same,
  'double(int): double': (value: Int) => new Double(Number(value)),
  'double(uint): double': ({ value }: Uint) => new Double(Number(value)),
  'double(string): double': parseDouble,
  'duration(duration): duration': same,
  'duration(string): duration': parseDuration,
  'dyn(A): dyn': same,
  'int(int): int': same,
  'int(double): int': (value: Double) =>
    checkedInt(truncated(value, -(2 ** 63), 2 ** 63, 'integer overflow')),
  'int(uint): int': ({ value }: Uint) => checkedInt(value),
  'int(string): int': (text: string) => intOf(whole(text, 'int')),
  'int(duration): int': ({ nanos }: Duration) => checkedInt(nanos),
  'int(timestamp): int': ({ nanos }: Timestamp) =>
    checkedInt((nanos - (((nanos % SECOND) + SECOND) % SECOND)) / SECOND),
  'string(string): string': same,
  'string(bool): string': String,
  'string(int): string': String,
  'string(uint): string': ({ value }: Uint) => String(value),
  'string(double): string': ({ value }: Double) => doubleText(value),
  'string(bytes): string': {
    run: textOfBytes,
    cost: perCharacter,
    size: ({ size }) => ({ least: Math.floor(size.least / 4), most: size.most }),
  },
  'string(duration): string': durationText,
  'string(timestamp): string': timestampText,
  'timestamp(timestamp): timestamp': same,
  'timestamp(string): timestamp': parseTimestamp,
  'timestamp(int): timestamp': (seconds: Int) => timestampOf(BigInt(seconds) * SECOND),
  'type(A): type(A)': (value: Value) => new TypeValue(typeNameOf(value)),
  'uint(uint): uint': same,
  'uint(int): uint': (value: Int) => uintOf(BigInt(value)),
  'uint(double): uint': (value: Double) =>
    uintOf(truncated(value, -1, 2 ** 64, 'unsigned integer overflow')),
  'uint(string): uint': (text: string) => new Uint(whole(text, 'uint')),
};
