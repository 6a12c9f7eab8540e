// The signatures of PromQL functions and aggregations.

import type { RangeFunction } from '../leaf.ts';
import type { ValueType } from './expression.ts';

export interface Signature {
  readonly takes: readonly ValueType[];
  /** The minimum number of arguments. */
  readonly least: number;
  /** Whether the last argument may be repeated. */
  readonly repeats: boolean;
  readonly gives: ValueType;
}

const gives =
  (result: ValueType) =>
  (
    takes: readonly ValueType[],
    names: string,
    { optional = 0, repeats = false } = {},
  ): readonly (readonly [string, Signature])[] =>
    names
      .split(' ')
      .map((name) => [name, { takes, least: takes.length - optional, repeats, gives: result }]);

const vector = gives('vector');
const scalar = gives('scalar');

/** `satisfies` makes the compiler check that these range functions are the same as those of leaf queries. */
const overRange = Object.keys({
  rate: 1,
  increase: 1,
  delta: 1,
  irate: 1,
  idelta: 1,
  avg_over_time: 1,
  min_over_time: 1,
  max_over_time: 1,
  sum_over_time: 1,
  count_over_time: 1,
  last_over_time: 1,
  first_over_time: 1,
  present_over_time: 1,
  stddev_over_time: 1,
  stdvar_over_time: 1,
  mad_over_time: 1,
  ts_of_min_over_time: 1,
  ts_of_max_over_time: 1,
  ts_of_first_over_time: 1,
  ts_of_last_over_time: 1,
  changes: 1,
  resets: 1,
  deriv: 1,
} satisfies Partial<Record<RangeFunction, 1>>);

const table = new Map<string, Signature>([
  ...vector(['range'], [...overRange, 'absent_over_time'].join(' ')),
  ...vector(['scalar', 'range'], 'quantile_over_time'),
  ...vector(['range', 'scalar'], 'predict_linear'),
  ...vector(['range', 'scalar', 'scalar'], 'double_exponential_smoothing'),
  ...vector(['range', 'scalar'], 'integral', { optional: 1 }),
  ...vector(
    ['vector'],
    'abs acos acosh asin asinh atan atanh ceil cos cosh deg exp floor ln log10 log2 rad sgn sin sinh sqrt tan tanh',
  ),
  ...vector(['vector'], 'absent sort sort_desc timestamp'),
  ...vector(
    ['vector'],
    'day_of_month day_of_week day_of_year days_in_month hour minute month year',
    { optional: 1 },
  ),
  ...vector(['vector', 'scalar'], 'clamp_max clamp_min'),
  ...vector(['vector', 'scalar', 'scalar'], 'clamp'),
  ...vector(['vector', 'scalar'], 'round', { optional: 1 }),
  ...vector(['vector', 'string'], 'sort_by_label sort_by_label_desc', {
    optional: 1,
    repeats: true,
  }),
  ...vector(['scalar', 'vector'], 'histogram_quantile'),
  ...vector(['scalar', 'scalar', 'vector'], 'histogram_fraction'),
  ...vector(['vector', 'string', 'scalar'], 'histogram_quantiles', { repeats: true }),
  ...vector(['vector', 'string', 'string', 'string', 'string'], 'label_replace'),
  ...vector(['vector', 'string', 'string', 'string'], 'label_join', { optional: 1, repeats: true }),
  ...vector(['scalar'], 'vector'),
  ...scalar(['vector'], 'scalar'),
  ...scalar([], 'time pi start end range step'),
  ...scalar(['scalar', 'scalar'], 'max_of min_of'),
]);

export const signatureOf = (name: string): Signature | undefined => table.get(name);
export const functionNames = (): readonly string[] => [...table.keys()].sort();

/** The type of each aggregation's parameter before the vector, if it has a parameter. */
const parameters = new Map<string, ValueType | undefined>([
  ...'sum avg count min max group stddev stdvar'
    .split(' ')
    .map((name) => [name, undefined] as const),
  ...'topk bottomk quantile limitk limit_ratio'.split(' ').map((name) => [name, 'scalar'] as const),
  ['count_values', 'string'],
]);

export const isAggregation = (name: string): boolean => parameters.has(name);
export const parameterOf = (name: string): ValueType | undefined => parameters.get(name);
