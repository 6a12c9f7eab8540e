// A histogram of durations: counts below fixed bounds.

import type { Labels, Sample } from './metric-family.ts';

export interface Histogram {
  readonly observe: (value: number) => void;
  readonly samples: (labels?: Labels) => readonly Sample[];
}

/** `bounds` must be ascending; values above the last one are counted too. */
export function createHistogram(bounds: readonly number[]): Histogram {
  const counts = [...bounds, Infinity].map(() => 0);
  let sum = 0;
  return {
    observe: (value) => {
      const at = bounds.findIndex((bound) => value <= bound);
      counts[at < 0 ? bounds.length : at]! += 1;
      sum += value;
    },
    samples: (labels = {}) => {
      let count = 0;
      const buckets = counts.map((own, index): Sample => {
        count += own;
        const le = index < bounds.length ? String(bounds[index]) : '+Inf';
        return { suffix: '_bucket', labels: { ...labels, le }, value: count };
      });
      return [
        ...buckets,
        { suffix: '_sum', labels, value: sum },
        { suffix: '_count', labels, value: count },
      ];
    },
  };
}
