// The evaluation of one PromQL query: its requests to the peers, its budget, and its warnings and infos.

import { labelsKey } from '../labels.ts';
import {
  NO_VALUE,
  stepCount,
  type Leaf,
  type LeafQuery,
  type LeafSeries,
  type LeafSource,
  type Missing,
  type Steps,
} from '../leaf.ts';
import type { Matcher } from '../matchers.ts';
import { labelBytes, seriesWork, type QueryBudget } from '../query-budget.ts';
import { positionIn, QueryError, shortened } from '../query-error.ts';
import type { Row } from './rows.ts';
import { sortedByLabels } from './sorting.ts';

/** A value that is available only after the peers have responded. */
export type Later<T> = () => Promise<T>;

/** The maximum number of steps of a query, and of its subqueries. */
export const STEPS_LIMIT = 11_000;
/** How many series an operator or function may return. */
const ROWS_LIMIT = 30_000;
/** How many warnings a result has at most, and how many infos. */
const NOTES_LIMIT = 20;
/** The memory of a row without its labels and values. */
const ROW_BYTES = 200;

export interface EvaluationOptions {
  readonly text: string;
  /** The steps of the query itself, not of its subqueries. */
  readonly steps: Steps;
  /** The user may read series that match all matchers of one of these lists. */
  readonly readable: readonly (readonly Matcher[])[];
  /** The lookback delta: how long a series' last sample counts as its current value. */
  readonly lookbackMs: number;
  readonly budget: QueryBudget;
}

export interface Notes {
  /** Reasons why the result may be wrong. */
  readonly warnings: readonly string[];
  /** Possible mistakes in the query. */
  readonly infos: readonly string[];
}

/** Merges several peers' results for one series: the first that has a value wins. */
function joinedAnswers(results: readonly LeafSeries[]): LeafSeries {
  const [first] = results;
  if (results.length === 1) return first!;
  if (first!.times === undefined) {
    const values = first!.values.map(
      (_, step) => results.find((one) => one.values[step] !== NO_VALUE)?.values[step] ?? NO_VALUE,
    );
    return { labels: first!.labels, values };
  }
  const samples = new Map<number, number>();
  for (const { times, values } of results) {
    for (const [at, time] of times!.entries()) {
      if (!samples.has(time)) samples.set(time, values[at]!);
    }
  }
  const times = Float64Array.from(samples.keys()).sort();
  return { labels: first!.labels, times, values: times.map((time) => samples.get(time)!) };
}

export function requireRows(count: number): void {
  if (count <= ROWS_LIMIT) return;
  throw new QueryError(
    `an operator or function returns too many series, the limit is ${ROWS_LIMIT}: aggregate earlier`,
  );
}

export class Evaluation {
  readonly steps: Steps;
  readonly lookbackMs: number;
  readonly budget: QueryBudget;
  readonly #options: EvaluationOptions;
  readonly #questions = new Map<string, LeafQuery>();
  readonly #answers = new Map<string, readonly LeafSeries[]>();
  /** The labels and values in `#answers`. Rows that share them need no memory of their own. */
  readonly #stored = new Set<object>();
  /** The query's warnings, keyed by their position in the query and their message. */
  readonly #warnings = new Map<string, string>();
  readonly #infos = new Map<string, string>();

  constructor(options: EvaluationOptions) {
    this.#options = options;
    this.budget = options.budget;
    this.steps = options.steps;
    this.lookbackMs = options.lookbackMs;
  }

  /** Sends a leaf query to the peers. Identical leaves are sent once. */
  ask(leaf: Leaf, steps: Steps): Later<readonly LeafSeries[]> {
    const keys = this.#options.readable.map((readable) => {
      const query = { leaf: { ...leaf, matchers: [...leaf.matchers, ...readable] }, steps };
      // JSON cannot represent NaN or infinite numbers.
      const key = JSON.stringify(query, (_, value: unknown) =>
        typeof value === 'number' ? String(value) : value,
      );
      this.budget.hold(2 * key.length);
      this.#questions.set(key, query);
      return key;
    });
    return async () => {
      const results = keys.flatMap((key) => this.#answers.get(key)!);
      // Each peer's result for a group counts, although all have the same labels.
      const series = leaf.fold === undefined ? await this.#joined(results) : results;
      return sortedByLabels(this.budget, series);
    };
  }

  /** Merges the peers' results so that each series appears once. */
  async #joined(results: readonly LeafSeries[]): Promise<readonly LeafSeries[]> {
    const known = new Map<string, LeafSeries[]>();
    await this.budget.each(results, seriesWork, (series) => {
      const key = labelsKey(series.labels);
      known.getOrInsert(key, []).push(series);
    });
    const joinWork = (same: readonly LeafSeries[]): number =>
      same.length === 1 ? 1 : 10 * same.reduce((sum, { values }) => sum + values.length, 0);
    return this.budget.each(known.values(), joinWork, joinedAnswers);
  }

  async answer(source: Pick<LeafSource, 'answer'>, user: string | undefined): Promise<Missing> {
    if (this.#questions.size === 0) return [];
    const { series, missing } = await source.answer([...this.#questions.values()], user);
    for (const [index, key] of [...this.#questions.keys()].entries()) {
      this.#answers.set(key, series[index]!);
    }
    await this.budget.each(series.flat(), seriesWork, ({ labels, values, times }) => {
      this.budget.hold(labelBytes(labels) + values.byteLength + (times?.byteLength ?? 0));
      this.#stored.add(labels).add(values);
    });
    return missing;
  }

  /** Evaluates one expression. Afterwards only its result counts as memory, and no longer its operands. */
  async retaining(evaluate: Later<readonly Row[]>): Promise<readonly Row[]> {
    const { budget } = this;
    let bytes = budget.heldBytes;
    const rows = await evaluate();
    requireRows(rows.length);
    await budget.each(rows, 10, ({ labels, values }) => {
      budget.charge(labels.length / 2);
      bytes += ROW_BYTES;
      if (!this.#stored.has(labels)) bytes += labelBytes(labels);
      if (!this.#stored.has(values)) bytes += values.byteLength;
    });
    budget.holdOnly(bytes);
    return rows;
  }

  requireSteps(steps: Steps): number {
    const count = stepCount(steps);
    if (count > STEPS_LIMIT) {
      throw new QueryError(
        `${count} steps are too many, the limit is ${STEPS_LIMIT}: use a larger step or a shorter time range`,
      );
    }
    return count;
  }

  warn(at: number, sentence: string): void {
    this.#note(this.#warnings, at, sentence);
  }

  inform(at: number, sentence: string): void {
    this.#note(this.#infos, at, sentence);
  }

  #note(notes: Map<string, string>, at: number, sentence: string): void {
    const key = `${at} ${sentence}`;
    if (notes.size >= NOTES_LIMIT || notes.has(key)) return;
    notes.set(key, shortened(`${positionIn(this.#options.text, at)}: ${sentence}`));
  }

  get notes(): Notes {
    return { warnings: [...this.#warnings.values()], infos: [...this.#infos.values()] };
  }
}
