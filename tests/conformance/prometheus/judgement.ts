// Runs Prometheus' test cases against Skein's PromQL, and reports why each failing case fails.

import { labelsKey, labelsText, type Labels } from '../../../actors/promql/labels.ts';
import { NO_VALUE, type LeafSource, type StoredSeries } from '../../../actors/promql/leaf.ts';
import { labelsTest, type Matcher } from '../../../actors/promql/matchers.ts';
import { numberText } from '../../../actors/promql/numbers.ts';
import { evaluateQuery, type QueryResult, type ResultRow } from '../../../actors/promql/query.ts';
import { QueryError } from '../../../actors/promql/query-error.ts';
import { MemorySource } from '../../actors/promql/memory-source.ts';
import { reasonFor } from './known-differences.ts';
import { readScript, type Case, type Line, type Load } from './script.ts';

export interface Judged {
  /** `functions.test:17`. */
  readonly place: string;
  readonly text: string;
  /** Undefined if it passes. */
  readonly problem?: string;
  /** The reason, if the failure is a known difference. */
  readonly reason?: string;
}

/** How far two numbers may be apart, as a share of their sum. */
const TOLERANCE = 1e-6;

function isSame(a: number, b: number): boolean {
  if (a === b || (Number.isNaN(a) && Number.isNaN(b))) return true;
  return Math.abs(a - b) / (Math.abs(a) + Math.abs(b)) < TOLERANCE;
}

interface Stored {
  readonly labels: Labels;
  readonly samples: Map<number, number>;
}

/** What the script has loaded so far. */
class Store {
  readonly #series = new Map<string, Stored>();
  /** Native histograms, which are not stored. */
  readonly #histograms: Labels[] = [];
  /** What the last case asked for. */
  #asked: (readonly Matcher[])[] = [];
  hasStartTimes = false;

  load({ stepMs, lines, hasStartTimes }: Load): void {
    this.hasStartTimes ||= hasStartTimes;
    for (const { labels, values } of lines) {
      if (values.includes('histogram')) this.#histograms.push(labels);
      const key = labelsKey(labels);
      const known = this.#series.get(key) ?? { labels, samples: new Map<number, number>() };
      this.#series.set(key, known);
      for (const [index, value] of values.entries()) {
        if (typeof value === 'number') known.samples.set(index * stepMs, value);
      }
    }
  }

  /** Whether the last case asked for native histograms. */
  get isAboutHistograms(): boolean {
    return this.#asked.some((matchers) => this.#histograms.some(labelsTest(matchers)));
  }

  get source(): Pick<LeafSource, 'answer'> {
    this.#asked = [];
    const stored = [...this.#series.values()].map(({ labels, samples }): StoredSeries => {
      const times = Float64Array.from(samples.keys()).sort();
      const values = times.map((time) => samples.get(time)!);
      return { labels, samples: () => ({ times, values }) };
    });
    const source = new MemorySource(stored);
    return {
      answer: (questions) => {
        this.#asked.push(...questions.map(({ leaf }) => leaf.matchers));
        return source.answer(questions);
      },
    };
  }
}

const shown = (values: Iterable<number>): string =>
  [...values].map((value) => (value === NO_VALUE ? '_' : numberText(value))).join(' ');

/** What differs between the expected lines and the rows of an answer. */
function difference(
  expected: readonly Line[],
  rows: readonly ResultRow[],
  isOrdered: boolean,
): string | undefined {
  const found = new Map(rows.map((row) => [labelsKey(row.labels), row]));
  for (const [place, { labels, values }] of expected.entries()) {
    const row = found.get(labelsKey(labels));
    if (row === undefined) {
      if (values.every((value) => value === 'none')) continue;
      return `${labelsText(labels)} is missing`;
    }
    found.delete(labelsKey(labels));
    if (isOrdered && rows[place] !== row) return `${labelsText(labels)} is at another place`;
    const wanted = Array.from(row.values, (_, index) => {
      const value = values[index] ?? 'none';
      return typeof value === 'number' ? value : value === 'none' ? NO_VALUE : NaN;
    });
    if (!wanted.every((value, index) => isSame(value, row.values[index]!))) {
      return `${labelsText(labels)} is ${shown(row.values)} instead of ${shown(wanted)}`;
    }
  }
  const [other] = found.values();
  return other && `${labelsText(other.labels)} ${shown(other.values)} is too much`;
}

function valueProblem(one: Case, { value }: QueryResult): string | undefined {
  if (value.type === 'string')
    return value.value === one.string ? undefined : `says ${value.value}`;
  if (value.type === 'scalar') {
    const [first] = value.values;
    if (one.stepMs === 0 && one.scalar !== undefined) {
      return isSame(one.scalar, first!) ? undefined : `is ${first} instead of ${one.scalar}`;
    }
    return difference(one.expected, [{ labels: [], values: value.values }], false);
  }
  if (one.scalar !== undefined) return `is a ${value.type}, not a scalar`;
  if (value.type === 'vector')
    return difference(one.expected, value.rows, one.expects.has('ordered'));
  const { startMs, stepMs } = one.range!;
  const rows = value.rows.map(({ labels, samples: { times, values } }) => {
    const last = Math.round((times.at(-1)! - startMs) / stepMs);
    const placed = new Float64Array(last + 1).fill(NO_VALUE);
    for (const [index, time] of times.entries()) placed[(time - startMs) / stepMs] = values[index]!;
    return { labels, values: placed };
  });
  return difference(one.expected, rows, false);
}

function noteProblem({ expects }: Case, { warnings, infos }: QueryResult): string | undefined {
  for (const [kind, notes] of [
    ['warn', warnings],
    ['info', infos],
  ] as const) {
    if (expects.has(kind) && notes.length === 0) return `gives no ${kind}`;
    if (expects.has(`no_${kind}`) && notes.length > 0) return `says ${notes.join('; ')}`;
  }
  return undefined;
}

/** An instant query must give the same result as the middle step of a three-step range query. */
async function problemInGraph(
  one: Case,
  source: Pick<LeafSource, 'answer'>,
): Promise<string | undefined> {
  const depends = /(start|end|range|step)\(\)/.test(one.text);
  if (one.stepMs !== 0 || one.range !== undefined || one.string !== undefined || depends)
    return undefined;
  const steps = { startMs: one.startMs - 60_000, endMs: one.startMs + 60_000, stepMs: 60_000 };
  const { value } = await evaluateQuery(source, { text: one.text, steps });
  if (value.type === 'scalar')
    return isSame(value.values[1]!, one.scalar!) ? undefined : 'differs in a graph';
  if (value.type !== 'vector') return 'differs in a graph';
  const rows = value.rows
    .map((row) => ({ ...row, values: row.values.slice(1, 2) }))
    .filter(({ values }) => values[0] !== NO_VALUE);
  const problem = difference(one.expected, rows, false);
  return problem && `in a graph, ${problem}`;
}

async function problemOf(
  one: Case,
  source: Pick<LeafSource, 'answer'>,
): Promise<string | undefined> {
  const { text, startMs, endMs, stepMs } = one;
  try {
    const answer = await evaluateQuery(source, { text, steps: { startMs, endMs, stepMs } });
    if (one.expects.has('fail')) return 'gives an answer instead of an error';
    return (
      valueProblem(one, answer) ?? noteProblem(one, answer) ?? (await problemInGraph(one, source))
    );
  } catch (error) {
    if (!(error instanceof QueryError)) throw error;
    return one.expects.has('fail') ? undefined : error.message;
  }
}

/** Runs all cases of one script. */
export async function judged(name: string, script: string): Promise<readonly Judged[]> {
  const results: Judged[] = [];
  let store = new Store();
  for (const command of readScript(script)) {
    if (command.kind === 'clear') store = new Store();
    else if (command.kind === 'load') store.load(command);
    else {
      const problem = await problemOf(command, store.source);
      const place = `${name}:${command.line}`;
      const reason = problem === undefined ? undefined : reasonFor(command, store);
      results.push({
        place,
        text: command.text,
        ...(problem === undefined ? {} : { problem }),
        ...(reason === undefined ? {} : { reason }),
      });
    }
  }
  return results;
}
