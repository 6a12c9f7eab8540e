// Finds series in all parts of a store, and hands over their samples a few series at a time, so that a peer stays awake.

import type { Clock } from '../../../../runtime/index.ts';
import { wait } from '../../../../runtime/index.ts';
import { labelsKey, labelValue, METRIC_NAME, shownLabels } from '../../../series/labels.ts';
import type { Labels } from '../../../series/labels.ts';
import type { LeafFunction, Samples, StoredSeries } from '../../../series/leaf.ts';
import { labelsTest, nameTest } from '../../../series/matchers.ts';
import type { Matcher } from '../../../series/matchers.ts';
import { QuestionError } from '../../../series/question-error.ts';
import { OUTLINE_STEP_MS } from '../store/outline.ts';
import { COLUMN } from '../store/sealed-file.ts';
import type { ColumnKind } from '../store/sealed-file.ts';
import type { PartSeries, SeriesPart } from '../store/series-part.ts';
import { labelsOfSeries } from '../store/series-text.ts';
import { joinSamples, rowsBetween } from './joined-samples.ts';
import { readValues } from '../store/value-columns.ts';

/** How many samples one question may read at a peer: some two seconds of work. */
const SAMPLES_LIMIT = 20_000_000;
/** How many are read without a pause. */
const BATCH_SAMPLES = 50_000;
/** The labels of so many series are read without a pause. */
const BATCH_SERIES = 1_000;
/** Two steps of an outline. */
const OUTLINE_LOOKBACK_MS = 2 * OUTLINE_STEP_MS;

/** What one part has of a series. */
interface Piece {
  readonly part: SeriesPart;
  readonly times: Float64Array;
  readonly series: PartSeries;
}

export interface FoundSeries {
  readonly labels: Labels;
  readonly pieces: readonly Piece[];
}

export interface Wanted {
  readonly matchers: readonly Matcher[];
  readonly fromMs: number;
  readonly untilMs: number;
  /** Decides what an outline answers. Default: the mean. */
  readonly apply?: LeafFunction;
}

const COUNTER = /_(total|count|sum|bucket)$/;
const OF_GROWTH: readonly LeafFunction[] = ['rate', 'increase', 'irate', 'idelta', 'resets'];

/** Counters grow, so the most of a step is their newest value. */
function kindInOutline(name: string, apply: LeafFunction): ColumnKind {
  if (apply === 'min_over_time') return COLUMN.least;
  const isMost = apply === 'max_over_time' || OF_GROWTH.includes(apply) || COUNTER.test(name);
  return isMost ? COLUMN.most : COLUMN.mean;
}

/** Outlines are asked only for the time before the first part that has everything. */
function partsFor(parts: readonly SeriesPart[], fromMs: number, untilMs: number) {
  const full = parts.filter(({ isOutline, fromMs: from }) => !isOutline && from !== Infinity);
  const fullFromMs = Math.min(Infinity, ...full.map((part) => part.fromMs));
  return {
    fullFromMs,
    chosen: parts.filter(
      (part) =>
        part.fromMs <= untilMs &&
        part.untilMs >= fromMs &&
        (!part.isOutline || (part.fromMs < fullFromMs && fromMs < fullFromMs)),
    ),
  };
}

/** All series that fit and have a part of this time. */
export async function findSeries(
  parts: readonly SeriesPart[],
  { matchers, fromMs, untilMs, apply = 'newest' }: Wanted,
  clock: Clock,
): Promise<readonly FoundSeries[]> {
  const fits = labelsTest(matchers);
  const fitsName = nameTest(matchers);
  /** The same series is in many parts. */
  const judged = new Map<string, Labels | undefined>();
  const labelsOf = ({ text, table }: PartSeries, tableKey: string): Labels | undefined => {
    const key = `${tableKey}\n${text}`;
    if (judged.has(key)) return judged.get(key);
    const labels = labelsOfSeries(text, table.labels, table.isOwn);
    const fitting = fits(labels) ? shownLabels(labels) : undefined;
    judged.set(key, fitting);
    return fitting;
  };
  const found = new Map<string, { readonly labels: Labels; readonly pieces: Piece[] }>();
  const { chosen, fullFromMs } = partsFor(parts, fromMs, untilMs);
  for (const part of chosen) {
    const { times, series } = await part.find(fitsName);
    const tableKeys = new Map<unknown, string>();
    for (const [at, one] of series.entries()) {
      if ((at + 1) % BATCH_SERIES === 0) await wait(clock, 0);
      const tableKey = tableKeys.get(one.table) ?? labelsKey(one.table.labels);
      tableKeys.set(one.table, tableKey);
      const labels = labelsOf(one, tableKey);
      if (labels === undefined) continue;
      if (part.isOutline && one.kind !== kindInOutline(labelValue(labels, METRIC_NAME), apply)) {
        continue;
      }
      const rows = part.isOutline ? times.filter((atMs) => atMs < fullFromMs) : times;
      const piece = { part, times: rows, series: one };
      const key = labelsKey(labels);
      const known = found.get(key);
      if (known === undefined) found.set(key, { labels, pieces: [piece] });
      else known.pieces.push(piece);
    }
  }
  return [...found.values()];
}

const samplesIn = ({ pieces }: FoundSeries): number =>
  pieces.reduce((sum, { times, series }) => sum + Math.max(0, times.length - series.firstRow), 0);

/** In groups that are short work each. What follows each of them is done before the next is read. */
export async function* storedSeries(
  found: readonly FoundSeries[],
  steps: number,
  clock: Clock,
): AsyncGenerator<readonly StoredSeries[]> {
  const total = found.reduce((sum, series) => sum + samplesIn(series), 0);
  if (total > SAMPLES_LIMIT) {
    throw new QuestionError(
      `this reads ${total} samples of one peer, and ${SAMPLES_LIMIT} is the most: ask for a shorter time, or name more labels`,
    );
  }
  for (let first = 0; first < found.length;) {
    let next = first;
    for (let samples = 0; next < found.length; next++) {
      samples += Math.max(samplesIn(found[next]!), steps, BATCH_SAMPLES / BATCH_SERIES);
      if (next > first && samples > BATCH_SAMPLES) break;
    }
    yield await readBatch(found.slice(first, next));
    first = next;
    if (first < found.length) await wait(clock, 0);
  }
}

async function readBatch(found: readonly FoundSeries[]): Promise<readonly StoredSeries[]> {
  const byPart = new Map<SeriesPart, PartSeries[]>();
  for (const { part, series } of found.flatMap(({ pieces }) => pieces)) {
    const its = byPart.get(part);
    if (its === undefined) byPart.set(part, [series]);
    else its.push(series);
  }
  const packed = new Map<PartSeries, Uint8Array>();
  for (const [part, series] of byPart) {
    const columns = await part.load(series);
    series.forEach((one, at) => packed.set(one, columns[at]!));
  }
  return found.map(({ labels, pieces }) => ({
    labels,
    samples: (afterMs, untilMs) =>
      joinSamples(
        pieces.map(({ times, series }): Samples => {
          const { firstRow } = series;
          const [from, until] = rowsBetween(times, afterMs, untilMs);
          if (until <= firstRow || until <= from) return NO_SAMPLES;
          const values = readValues(packed.get(series)!, until - firstRow);
          const begin = Math.max(from, firstRow);
          return { times: times.subarray(begin, until), values: values.subarray(begin - firstRow) };
        }),
      ),
    ...(pieces.some(({ part }) => part.isOutline) && { lookbackMs: OUTLINE_LOOKBACK_MS }),
  }));
}

const NO_SAMPLES: Samples = { times: new Float64Array(0), values: new Float64Array(0) };
