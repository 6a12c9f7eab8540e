// The newest row as text. It is at hand, so no column is unpacked and no file is read.

import type { Clock } from '../../../../runtime/index.ts';
import { wait } from '../../../../runtime/index.ts';
import { shownLabels } from '../../../series/labels.ts';
import { LOOKBACK_MS, NO_VALUE } from '../../../series/leaf.ts';
import { labelsTest, nameTest } from '../../../series/matchers.ts';
import type { Matcher } from '../../../series/matchers.ts';
import { sampleLine } from '../../../series/sample-line.ts';
import type { SeriesHead } from '../store/series-head.ts';
import { labelsOfSeries, metricNameOf } from '../store/series-text.ts';

/** So many letters of series and their targets are read without a pause: a few milliseconds of work, and a short message. */
const TURN_LETTERS = 128 * 1024;

export async function* newestLines(
  { times, tables, tableOf, texts, columns }: SeriesHead,
  selectors: readonly (readonly Matcher[])[],
  clock: Clock,
): AsyncGenerator<string> {
  const atMs = times.at(-1) ?? -Infinity;
  if (clock.wallMs() - atMs >= LOOKBACK_MS) return;
  const names = selectors.map((matchers) => nameTest(matchers));
  const tests = selectors.map((matchers) => labelsTest(matchers));
  // The next row may come in a pause.
  const row = Float64Array.from(texts, (_, series) => columns.last(series));
  let [lines, letters] = ['', 0];
  for (const [series, value] of row.entries()) {
    const text = texts[series]!;
    const name = metricNameOf(text);
    if (value === NO_VALUE || !names.some((fits) => fits(name))) continue;
    const table = tables[tableOf[series]!]!;
    const labels = labelsOfSeries(text, table.labels, table.isOwn);
    if (tests.some((fits) => fits(labels))) lines += sampleLine(shownLabels(labels), value, atMs);
    letters += text.length + table.key.length;
    if (letters < TURN_LETTERS) continue;
    if (lines !== '') yield lines;
    [lines, letters] = ['', 0];
    await wait(clock, 0);
  }
  if (lines !== '') yield lines;
}
