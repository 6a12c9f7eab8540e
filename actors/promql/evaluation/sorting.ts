// A stable merge sort that can pause, which `Array.prototype.sort` cannot.

import { compareLabels, type Labels } from '../labels.ts';
import { labelWork, type QueryBudget } from '../query-budget.ts';

/** `work` is the cost of one comparison, charged to the query's budget. */
export async function sorted<T>(
  budget: QueryBudget,
  items: readonly T[],
  work: number,
  order: (a: T, b: T) => number,
): Promise<readonly T[]> {
  let from = items;
  for (let width = 1; width < items.length; width *= 2) {
    const into: T[] = [];
    for (let first = 0; first < items.length; first += 2 * width) {
      const middle = Math.min(first + width, items.length);
      const end = Math.min(middle + width, items.length);
      for (let left = first, right = middle; into.length < end;) {
        const rest = budget.spend(work);
        if (rest !== undefined) await rest;
        const isLeft = right === end || (left < middle && order(from[left]!, from[right]!) <= 0);
        into.push(from[isLeft ? left++ : right++]!);
      }
    }
    from = into;
  }
  return from;
}

export const meanLabelWork = (series: readonly { readonly labels: Labels }[]): number =>
  series.reduce((sum, { labels }) => sum + labelWork(labels), 0) / Math.max(1, series.length);

export const sortedByLabels = <T extends { readonly labels: Labels }>(
  budget: QueryBudget,
  series: readonly T[],
): Promise<readonly T[]> =>
  sorted(budget, series, meanLabelWork(series) / 16, (a, b) => compareLabels(a.labels, b.labels));
