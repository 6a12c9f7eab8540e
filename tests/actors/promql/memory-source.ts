// Series in memory, for tests: the smallest store that answers queries.

import { foldInto } from '../../../actors/promql/groups.ts';
import { labelsOf, labelsKey, shownLabels, type Labels } from '../../../actors/promql/labels.ts';
import { answerLeaf } from '../../../actors/promql/leaf-answer.ts';
import {
  NO_VALUE,
  SERIES_LIMIT,
  stepCount,
  VALUES_LIMIT,
  type LeafSeries,
  type LeafSource,
  type MetricDescription,
  type StoredSeries,
} from '../../../actors/promql/leaf.ts';
import { labelsTest, type Matcher } from '../../../actors/promql/matchers.ts';
import { QueryBudget } from '../../../actors/promql/query-budget.ts';
import { QueryError } from '../../../actors/promql/query-error.ts';
import { sampleLine } from '../../../actors/promql/sample-line.ts';

export const series = (
  labels: Readonly<Record<string, string>>,
  samples: readonly (readonly [atSeconds: number, value: number])[],
): StoredSeries => {
  const times = Float64Array.from(samples, ([at]) => at * 1000);
  const values = Float64Array.from(samples, ([, value]) => value);
  return { labels: labelsOf(Object.entries(labels)), samples: () => ({ times, values }) };
};

export class MemorySource implements LeafSource {
  readonly stored: readonly StoredSeries[];
  readonly metrics: readonly MetricDescription[];
  readonly missing: readonly string[];

  constructor(
    stored: readonly StoredSeries[],
    metrics: readonly MetricDescription[] = [],
    missing: readonly string[] = [],
  ) {
    this.stored = stored;
    this.metrics = metrics;
    this.missing = missing;
  }

  #chosen(selectors: readonly (readonly Matcher[])[]): readonly StoredSeries[] {
    const tests = selectors.map((matchers) => labelsTest(matchers));
    const chosen = this.stored.filter(({ labels }) => tests.some((test) => test(labels)));
    if (chosen.length > SERIES_LIMIT) {
      throw new QueryError(`more than ${SERIES_LIMIT} series answer: add labels to the selector`);
    }
    return chosen.map((one) => ({ ...one, labels: shownLabels(one.labels) }));
  }

  readonly openBudget: LeafSource['openBudget'] = (workLimit) => new QueryBudget({ workLimit });

  readonly answer: LeafSource['answer'] = async (questions) => {
    const answers = questions.map(({ leaf, steps }) => {
      const chosen = this.#chosen([leaf.matchers]);
      if (chosen.length * stepCount(steps) > VALUES_LIMIT) throw new QueryError('too many values');
      const answered = answerLeaf(leaf, steps, chosen);
      if (leaf.fold === undefined) return answered;
      const groups = new Map<string, LeafSeries>();
      foldInto(groups, leaf.fold, answered);
      return [...groups.values()];
    });
    return { series: answers, missing: this.missing };
  };

  readonly find: LeafSource['find'] = async (selectors, fromMs, untilMs) => {
    const found = new Map<string, Labels>();
    for (const { labels, samples } of this.#chosen(selectors)) {
      const { times, values } = samples(fromMs, untilMs);
      const inside = times.some(
        (time, at) => time >= fromMs && time <= untilMs && values[at] !== NO_VALUE,
      );
      if (inside) found.set(labelsKey(labels), labels);
    }
    return { series: [...found.values()], missing: this.missing };
  };

  readonly describe: LeafSource['describe'] = async () => ({
    metrics: this.metrics,
    missing: this.missing,
  });

  async *newest(selectors: readonly (readonly Matcher[])[]): AsyncGenerator<string> {
    for (const { labels, samples } of this.#chosen(selectors)) {
      const { times, values } = samples(-Infinity, Infinity);
      yield sampleLine(labels, values.at(-1)!, times.at(-1)!);
    }
  }
}
