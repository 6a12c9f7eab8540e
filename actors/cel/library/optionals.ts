// Values that may be missing: optional.of(), a.?b, a[?0], orValue().

import { ExpressionError } from '../expression-error.ts';
import { MACROS } from '../syntax/macros.ts';
import { Double, Duration, List, MapValue, Optional, Uint, type Value } from '../values.ts';
import type { Library } from './library.ts';
import { compiledInPlace, overloadsOf } from './signature.ts';

function isZero(value: Value): boolean {
  if (value instanceof List || value instanceof MapValue) return value.size === 0;
  if (value instanceof Uint8Array) return value.length === 0;
  if (value instanceof Double || value instanceof Uint) return Number(value.value) === 0;
  if (value instanceof Duration) return value.nanos === 0n;
  return value === null || value === false || value === 0 || value === '';
}

const unwrapped = (list: List): List =>
  new List(
    list.toArray().flatMap((item) => {
      if (!(item instanceof Optional)) throw new ExpressionError('no such overload');
      return item.value === undefined ? [] : [item.value];
    }),
  );

export const optionals: Library = {
  macros: MACROS.optionals,
  types: ['optional_type'],
  overloads: overloadsOf({
    'optional.none(): optional(V)': () => Optional.none,
    'optional.of(V): optional(V)': (value: Value) => new Optional(value),
    'optional.ofNonZeroValue(V): optional(V)': (value: Value) =>
      isZero(value) ? Optional.none : new Optional(value),
    'optional.unwrap(list(optional(V))): list(V)': unwrapped,
    'list(optional(V)).unwrapOpt(): list(V)': unwrapped,
    'list(V).first(): optional(V)': (list: List) =>
      list.size === 0 ? Optional.none : new Optional(list.at(0)),
    'list(V).last(): optional(V)': (list: List) =>
      list.size === 0 ? Optional.none : new Optional(list.at(list.size - 1)),
    'optional(V).hasValue(): bool': ({ value }: Optional) => value !== undefined,
    'optional(V).value(): V': ({ value }: Optional) => {
      if (value === undefined) throw new ExpressionError('optional.none() dereference');
      return value;
    },
    'optional(V).or(optional(V)): optional(V)': compiledInPlace,
    'optional(V).orValue(V): V': compiledInPlace,
    '_[_](optional(list(V)), int): optional(V)': compiledInPlace,
    '_[_](optional(map(K, V)), K): optional(V)': compiledInPlace,
    '_[?_](list(V), int): optional(V)': compiledInPlace,
    '_[?_](map(K, V), K): optional(V)': compiledInPlace,
    '_[?_](optional(list(V)), int): optional(V)': compiledInPlace,
    '_[?_](optional(map(K, V)), K): optional(V)': compiledInPlace,
  }),
};
