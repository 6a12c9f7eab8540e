// The CEL standard library: operators, conversions, sizes, strings and times.

import type { Budget } from '../budget.ts';
import { lengthOf } from '../characters.ts';
import { PATTERN_COST, perCharacter } from '../cost/prices.ts';
import { areEqual, compareValues } from '../equality.ts';
import { ExpressionError } from '../expression-error.ts';
import { MACROS } from '../syntax/macros.ts';
import { userPattern, type UserPattern } from '../../values/user-pattern.ts';
import type { List, MapValue, Value } from '../values.ts';
import { ARITHMETIC } from './arithmetic.ts';
import { CALENDAR } from './calendar.ts';
import { CONVERSIONS } from './conversions.ts';
import type { Library } from './library.ts';
import { compiledInPlace, overloadsOf, type Implementation } from './signature.ts';

/** The cost of a comparison, which stops at the end of the shorter value. */
const perPair = (one: number, two: number): number => perCharacter(Math.min(one, two));
export const perPattern = (text: number, pattern: number): number =>
  perCharacter(text + 1) * Math.ceil(pattern * PATTERN_COST);

export function patternOf(text: string): UserPattern {
  const pattern = userPattern(text);
  if (!pattern.ok) throw new ExpressionError(pattern.problem);
  return pattern;
}

const matches = {
  run: (text: string, pattern: string) => patternOf(pattern).test(text),
  cost: perPattern,
};

const ORDERED = ['bool', 'string', 'bytes', 'duration', 'timestamp'];
const NUMBERS = ['int', 'uint', 'double'];
const PAIRS = [
  ...ORDERED.map((type) => [type, type]),
  ...NUMBERS.flatMap((one) => NUMBERS.map((two) => [one, two])),
];

/** Declares an ordering operator for all pairs of comparable types. */
const order = (
  operator: string,
  holds: (order: number) => boolean,
): Readonly<Record<string, Implementation>> =>
  Object.fromEntries(
    PAIRS.map(([one, two]) => [
      `_${operator}_(${one}, ${two}): bool`,
      {
        run: (a: Value, b: Value) => holds(compareValues(a, b)),
        ...((one === 'string' || one === 'bytes') && { cost: perPair }),
      },
    ]),
  );

const SIZES = { string: lengthOf, bytes: ({ length }: Uint8Array) => length };
const sizeOfWhole = ({ size }: List | MapValue): number => size;

const isIn = (budget: Budget, value: Value, list: List): boolean => {
  for (let i = 0; i < list.size; i++) if (areEqual(budget, value, list.at(i))) return true;
  return false;
};

export const standard: Library = {
  macros: MACROS.standard,
  overloads: overloadsOf({
    ...ARITHMETIC,
    ...CONVERSIONS,
    ...CALENDAR,
    ...order('<', (found) => found < 0),
    ...order('<=', (found) => found <= 0),
    ...order('>', (found) => found > 0),
    ...order('>=', (found) => found >= 0),
    '_==_(A, A): bool': { spend: areEqual, cost: perPair },
    '_!=_(A, A): bool': {
      spend: (budget: Budget, one: Value, two: Value) => !areEqual(budget, one, two),
      cost: perPair,
    },
    '!_(bool): bool': (value: boolean) => !value,
    '_&&_(bool, bool): bool': compiledInPlace,
    '_||_(bool, bool): bool': compiledInPlace,
    '_?_:_(bool, A, A): A': compiledInPlace,
    '_[_](list(A), int): A': compiledInPlace,
    '_[_](map(A, B), A): B': compiledInPlace,
    '@in(A, list(A)): bool': { spend: isIn, cost: (_, size) => size },
    '@in(A, map(A, B)): bool': (key: Value, map: MapValue) => map.has(key),
    'size(string): int': SIZES.string,
    'size(bytes): int': SIZES.bytes,
    'size(list(A)): int': sizeOfWhole,
    'size(map(A, B)): int': sizeOfWhole,
    'string.size(): int': SIZES.string,
    'bytes.size(): int': SIZES.bytes,
    'list(A).size(): int': sizeOfWhole,
    'map(A, B).size(): int': sizeOfWhole,
    'string.contains(string): bool': {
      run: (text: string, part: string) => text.includes(part),
      cost: (text, part) => perCharacter(text) * perCharacter(part),
    },
    'string.startsWith(string): bool': {
      run: (text: string, start: string) => text.startsWith(start),
      cost: (_, start) => perCharacter(start),
    },
    'string.endsWith(string): bool': {
      run: (text: string, end: string) => text.endsWith(end),
      cost: (_, end) => perCharacter(end),
    },
    'matches(string, string): bool': matches,
    'string.matches(string): bool': matches,
  }),
};
