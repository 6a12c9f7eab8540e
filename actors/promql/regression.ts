// Linear regression: the straight line that fits samples best.

import { ExactSum } from './exact-sum.ts';

export interface Line {
  /** Per second. */
  readonly slope: number;
  /** The value at the requested time. */
  readonly height: number;
}

export function lineThrough(
  samples: {
    readonly times: Float64Array;
    readonly values: Float64Array;
    readonly first: number;
    readonly end: number;
  },
  momentMs: number,
): Line {
  const { times, values, first, end } = samples;
  const count = end - first;
  const x = new ExactSum();
  const y = new ExactSum();
  const xy = new ExactSum();
  const xx = new ExactSum();
  let level = true;
  for (let at = first; at < end; at++) {
    const time = (times[at]! - momentMs) / 1000;
    const value = values[at]!;
    level &&= value === values[first]!;
    x.add(time);
    y.add(value);
    xy.add(time * value);
    xx.add(time * time);
  }
  // If all values are equal, return the exact flat line to avoid rounding errors.
  if (level) {
    return Number.isFinite(values[first]!)
      ? { slope: 0, height: values[first]! }
      : { slope: NaN, height: NaN };
  }
  const slope = (xy.value - (x.value * y.value) / count) / (xx.value - (x.value * x.value) / count);
  return { slope, height: y.value / count - (slope * x.value) / count };
}
