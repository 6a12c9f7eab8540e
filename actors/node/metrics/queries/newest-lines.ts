// Prints the newest sample of each series, for federation. These are in memory, so no column is decoded and no file is
// read.

import type { Clock } from '../../../../runtime/index.ts';
import { shownLabels, type Labels } from '../../../promql/labels.ts';
import { LOOKBACK_MS, NO_VALUE } from '../../../promql/leaf.ts';
import { labelsTest, nameTest, type Matcher } from '../../../promql/matchers.ts';
import type { QueryBudget } from '../../../promql/query-budget.ts';
import { sampleLine } from '../../../promql/sample-line.ts';
import type { SeriesHead } from '../store/series-head.ts';
import { labelsOfSeries, metricNameOf, parseWork } from '../store/series-text.ts';

/** The approximate length of a message. */
const MESSAGE_LENGTH = 128 * 1024;

export async function* newestLines(
  { times, tables, tableOf, texts, columns }: SeriesHead,
  selectors: readonly (readonly Matcher[])[],
  clock: Clock,
  budget: QueryBudget,
): AsyncGenerator<string> {
  const atMs = times.at(-1) ?? -Infinity;
  if (clock.wallMs() - atMs >= LOOKBACK_MS) return;
  // Copied, since the next row may be added during a pause.
  const row = Float64Array.from(texts, (_, series) => columns.last(series));
  budget.hold(row.byteLength);
  const tests = await budget.each(selectors, 1, (matchers) => ({
    fitsName: nameTest(matchers, budget),
    fits: labelsTest(matchers, budget),
  }));
  let lines = '';
  for (const [series, value] of row.entries()) {
    if (value === NO_VALUE) continue;
    const text = texts[series]!;
    const name = metricNameOf(text);
    const table = tables[tableOf[series]!]!;
    let labels: Labels | undefined;
    for (const { fitsName, fits } of tests) {
      const rest = budget.spend(4);
      if (rest !== undefined) await rest;
      if (!fitsName(name)) continue;
      if (labels === undefined) budget.charge(2 * parseWork(text));
      labels ??= labelsOfSeries(text, table.labels, table.isOwn);
      if (!fits(labels)) continue;
      lines += sampleLine(shownLabels(labels), value, atMs);
      break;
    }
    if (lines.length < MESSAGE_LENGTH) continue;
    yield lines;
    lines = '';
  }
  if (lines !== '') yield lines;
}
