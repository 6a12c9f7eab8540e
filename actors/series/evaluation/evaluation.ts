// One question on its way: what it asks of the peers, what it may cost, what it has to say besides the answer.

import { compareLabels, labelsKey } from '../labels.ts';
import {
  NO_VALUE,
  stepCount,
  type Leaf,
  type LeafQuestion,
  type LeafSeries,
  type LeafSource,
  type Missing,
  type Steps,
} from '../leaf.ts';
import type { Matcher } from '../matchers.ts';
import { placeIn, QuestionError } from '../question-error.ts';

/** What is known only after the peers have answered. */
export type Later<T> = () => Promise<T>;

/** How many steps a question has at most, those of subqueries too. */
export const STEPS_LIMIT = 11_000;
/** How many values are read and calculated for one question, together. A million takes some 20 ms. */
const WORK_LIMIT = 50_000_000;
/** After so many values others may have their turn. */
const TURN_VALUES = 10_000;

/** What it takes to look at the labels of a series, in values. */
const SERIES_WORK = 50;

/** Undefined until a pause is due; then a promise that resolves after it. */
export type Rest = () => Promise<void> | undefined;

export interface EvaluationOptions {
  readonly text: string;
  /** The steps of the question itself, not of its subqueries. */
  readonly steps: Steps;
  /** The asker may read series that fit all matchers of one of these lists. */
  readonly readable: readonly (readonly Matcher[])[];
  /** How long a sample counts as the newest one. */
  readonly lookbackMs: number;
  readonly rest: Rest;
}

export interface Notes {
  /** What may make the answer wrong. */
  readonly warnings: readonly string[];
  /** What may be a mistake in the question. */
  readonly infos: readonly string[];
}

/** The answers of several peers about one series as one: the first that has a value counts. */
function joinedAnswers(answers: readonly LeafSeries[]): LeafSeries {
  const [first] = answers;
  if (answers.length === 1) return first!;
  if (first!.times === undefined) {
    const values = first!.values.map(
      (_, step) => answers.find((one) => one.values[step] !== NO_VALUE)?.values[step] ?? NO_VALUE,
    );
    return { labels: first!.labels, values };
  }
  const samples = new Map<number, number>();
  for (const { times, values } of answers) {
    for (const [at, time] of times!.entries()) {
      if (!samples.has(time)) samples.set(time, values[at]!);
    }
  }
  const times = Float64Array.from(samples.keys()).sort();
  return { labels: first!.labels, times, values: times.map((time) => samples.get(time)!) };
}

export class Evaluation {
  readonly steps: Steps;
  readonly lookbackMs: number;
  readonly #options: EvaluationOptions;
  readonly #questions = new Map<string, LeafQuestion>();
  readonly #answers = new Map<string, readonly LeafSeries[]>();
  readonly #warnings = new Set<string>();
  readonly #infos = new Set<string>();
  #work = 0;
  #turnEnds = TURN_VALUES;

  constructor(options: EvaluationOptions) {
    this.#options = options;
    this.steps = options.steps;
    this.lookbackMs = options.lookbackMs;
  }

  /** Puts a question to the peers. The same one is asked once. */
  ask(leaf: Leaf, steps: Steps): Later<readonly LeafSeries[]> {
    const keys = this.#options.readable.map((readable) => {
      const question = { leaf: { ...leaf, matchers: [...leaf.matchers, ...readable] }, steps };
      // JSON knows neither NaN nor infinite numbers.
      const key = JSON.stringify(question, (_, value: unknown) =>
        typeof value === 'number' ? String(value) : value,
      );
      this.#questions.set(key, question);
      return key;
    });
    return async () => {
      const answers = keys.flatMap((key) => this.#answers.get(key)!);
      // Each peer's result for a group counts, although all have the same labels.
      const series = leaf.fold === undefined ? await this.#joined(answers) : answers;
      return series.toSorted((a, b) => compareLabels(a.labels, b.labels));
    };
  }

  /** Each series once. */
  async #joined(answers: readonly LeafSeries[]): Promise<readonly LeafSeries[]> {
    const known = new Map<string, LeafSeries[]>();
    await this.each(answers, SERIES_WORK, (series) => {
      const key = labelsKey(series.labels);
      const same = known.get(key);
      if (same === undefined) known.set(key, [series]);
      else same.push(series);
    });
    return this.each([...known.values()], SERIES_WORK, joinedAnswers);
  }

  async answer(source: Pick<LeafSource, 'answer'>): Promise<Missing> {
    if (this.#questions.size === 0) return [];
    const { series, missing } = await source.answer([...this.#questions.values()]);
    for (const [index, key] of [...this.#questions.keys()].entries()) {
      this.#answers.set(key, series[index]!);
    }
    return missing;
  }

  /** Counts values that are about to be worked on. Gives a promise when others have to have their turn first. */
  spend(values: number): Promise<void> | undefined {
    this.#work += values;
    if (this.#work > WORK_LIMIT) {
      throw new QuestionError(
        'the question takes too much work: ask for fewer series, a shorter time or larger steps',
      );
    }
    if (this.#work < this.#turnEnds) return undefined;
    this.#turnEnds = this.#work + TURN_VALUES;
    return this.#options.rest();
  }

  /** Does the work for one after the other, each with so many values. */
  async each<T, R>(all: readonly T[], values: number, work: (one: T) => R): Promise<R[]> {
    const results: R[] = [];
    for (const one of all) {
      const rest = this.spend(values);
      if (rest !== undefined) await rest;
      results.push(work(one));
    }
    return results;
  }

  requireSteps(steps: Steps): number {
    const count = stepCount(steps);
    if (count > STEPS_LIMIT) {
      throw new QuestionError(
        `${count} steps are too many, ${STEPS_LIMIT} are the limit: take larger steps or a shorter time`,
      );
    }
    return count;
  }

  warn(at: number, sentence: string): void {
    this.#warnings.add(`${placeIn(this.#options.text, at)}: ${sentence}`);
  }

  inform(at: number, sentence: string): void {
    this.#infos.add(`${placeIn(this.#options.text, at)}: ${sentence}`);
  }

  get notes(): Notes {
    return { warnings: [...this.#warnings], infos: [...this.#infos] };
  }
}
