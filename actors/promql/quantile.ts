// The quantile of a set of values, interpolated between two neighbours.

/** NaN sorts before all numbers, as PromQL requires. */
export function quantileOf(quantile: number, values: Float64Array): number {
  if (values.length === 0 || Number.isNaN(quantile)) return NaN;
  if (quantile < 0) return -Infinity;
  if (quantile > 1) return Infinity;
  // `Float64Array.sort` moves NaN to the end.
  const sorted = values.slice().sort();
  const numbers = sorted.findIndex(Number.isNaN);
  const missing = numbers === -1 ? 0 : sorted.length - numbers;
  const at = (position: number): number => (position < missing ? NaN : sorted[position - missing]!);
  const rank = quantile * (sorted.length - 1);
  const lower = Math.floor(rank);
  const weight = rank - lower;
  return weight === 0 ? at(lower) : at(lower) * (1 - weight) + at(lower + 1) * weight;
}
