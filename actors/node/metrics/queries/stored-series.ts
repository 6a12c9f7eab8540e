// Finds series in all parts of the store, and yields their samples in small batches so that the event loop stays
// responsive.

import { createHash } from 'node:crypto';
import { labelsKey, labelValue, METRIC_NAME, shownLabels } from '../../../promql/labels.ts';
import type { Labels } from '../../../promql/labels.ts';
import type { LeafFunction, Samples, StoredSeries } from '../../../promql/leaf.ts';
import { labelsTest, nameTest, type Matcher } from '../../../promql/matchers.ts';
import { labelWork, MIB, textBytes, type QueryBudget } from '../../../promql/query-budget.ts';
import { QueryError } from '../../../promql/query-error.ts';
import { DOWNSAMPLE_STEP_MS } from '../store/downsampling.ts';
import { COLUMN, type ColumnKind } from '../store/sealed-file.ts';
import type { PartSeries, SeriesPart } from '../store/series-part.ts';
import { labelsOfSeries, parseWork } from '../store/series-text.ts';
import { joinSamples, rowsBetween } from './joined-samples.ts';
import { readValues } from '../store/value-columns.ts';

/** How many samples one query may read on a peer: about two seconds of work. */
const SAMPLES_LIMIT = 20_000_000;
/** How many samples are read without yielding to the event loop. */
const BATCH_SAMPLES = 50_000;
/** The work to decode one sample, to visit one series in one part, to read a list of series, and to open a part. */
const SAMPLE_WORK = 4;
const VISIT_WORK = 50;
const LIST_WORK = 300;
const PART_WORK = 10_000;
/** The memory of a `SeriesChunk` without its text. */
const CHUNK_BYTES = 200;
/**
 * Query budgets are sized for typed arrays, which lie outside the heap. Found series lie on the heap, so their bytes
 * are multiplied by this factor.
 */
const HEAP_FACTOR = 1.6;
/** Labels are cached from one part to the next, up to this size. */
const CACHE_LIMIT_BYTES = 12 * MIB;
/** Two downsampling steps. */
const DOWNSAMPLED_LOOKBACK_MS = 2 * DOWNSAMPLE_STEP_MS;

/** One series within one part. */
interface SeriesChunk {
  readonly part: SeriesPart;
  readonly times: Float64Array;
  readonly series: PartSeries;
}

export interface FoundSeries {
  readonly labels: Labels;
  readonly chunks: readonly SeriesChunk[];
}

export interface Wanted {
  readonly matchers: readonly Matcher[];
  readonly fromMs: number;
  readonly untilMs: number;
  /** Decides which aggregate is read from downsampled data. Default: the mean. */
  readonly apply?: LeafFunction;
}

const COUNTER = /_(total|count|sum|bucket)$/;
const OF_GROWTH: readonly LeafFunction[] = ['rate', 'increase', 'irate', 'idelta', 'resets'];

/** Counters only grow, so the maximum of a step is their newest value. */
function downsampledColumnFor(name: string, apply: LeafFunction): ColumnKind {
  if (apply === 'min_over_time') return COLUMN.least;
  const isMost = apply === 'max_over_time' || OF_GROWTH.includes(apply) || COUNTER.test(name);
  return isMost ? COLUMN.most : COLUMN.mean;
}

/** Downsampled files are used only for the time before the first raw part. */
function partsFor(parts: readonly SeriesPart[], fromMs: number, untilMs: number) {
  const full = parts.filter(
    ({ isDownsampled, fromMs: from }) => !isDownsampled && from !== Infinity,
  );
  const fullFromMs = Math.min(Infinity, ...full.map((part) => part.fromMs));
  return {
    fullFromMs,
    chosen: parts.filter(
      (part) =>
        part.fromMs <= untilMs &&
        part.untilMs >= fromMs &&
        (!part.isDownsampled || (part.fromMs < fullFromMs && fromMs < fullFromMs)),
    ),
  };
}

/** Returns the labels of a series if they match. The same series is in many parts, so results are cached. */
function createLabelReader(
  matchers: readonly Matcher[],
  budget: QueryBudget,
  cacheBytes: number,
): (series: PartSeries) => Labels | undefined {
  const fits = labelsTest(matchers, budget);
  const tableKeys = new WeakMap<PartSeries['table'], string>();
  const cache = new Map<string, Map<string, Labels | undefined>>();
  let cachedBytes = 0;
  return ({ text, table }) => {
    const tableKey = tableKeys.getOrInsertComputed(table, () => labelsKey(table.labels));
    const known = cache.get(tableKey) ?? new Map<string, Labels | undefined>();
    if (known.has(text)) return known.get(text);
    budget.charge(parseWork(text));
    const labels = labelsOfSeries(text, table.labels, table.isOwn);
    const fitting = fits(labels) ? shownLabels(labels) : undefined;
    const bytes =
      64 +
      2 * (text.length + (known.size === 0 ? tableKey.length : 0)) +
      24 * (fitting?.length ?? 0);
    if (cachedBytes + bytes > cacheBytes) return fitting;
    budget.hold(HEAP_FACTOR * bytes);
    cachedBytes += bytes;
    cache.set(tableKey, known.set(text, fitting));
    return fitting;
  };
}

/**
 * Visits each matching series, once for each part in the time range that has it. `visit` returns the bytes that it
 * retains besides the text of the series, or 0 if it retains nothing.
 */
export async function visitSeries(
  parts: readonly SeriesPart[],
  { matchers, fromMs, untilMs, apply = 'newest' }: Wanted,
  budget: QueryBudget,
  visit: (labels: Labels, chunk: SeriesChunk) => number,
): Promise<void> {
  const { chosen, fullFromMs } = partsFor(parts, fromMs, untilMs);
  // Most queries read the head and at most one file, and gain little from a cache.
  const labelsOf = createLabelReader(matchers, budget, chosen.length > 2 ? CACHE_LIMIT_BYTES : 0);
  await budget.spend(0);
  const fitsName = nameTest(matchers, budget);
  let retainedBytes = budget.heldBytes;
  const visitList = async (
    part: SeriesPart,
    times: Float64Array,
    series: readonly PartSeries[],
  ): Promise<void> => {
    let listBytes = series.reduce((sum, { text }) => sum + CHUNK_BYTES / 2 + textBytes(text), 0);
    budget.charge(LIST_WORK);
    budget.hold(HEAP_FACTOR * listBytes);
    for (const one of series) {
      const rest = budget.spend(VISIT_WORK + one.text.length / 16);
      if (rest !== undefined) await rest;
      const labels = labelsOf(one);
      if (labels === undefined) continue;
      if (
        part.isDownsampled &&
        one.kind !== downsampledColumnFor(labelValue(labels, METRIC_NAME), apply)
      ) {
        continue;
      }
      budget.charge(labelWork(labels) / 2);
      const bytes = visit(labels, { part, times, series: one });
      if (bytes === 0) continue;
      // The series' text is already charged to the budget, and is now retained beyond its list.
      listBytes -= textBytes(one.text);
      retainedBytes += HEAP_FACTOR * (textBytes(one.text) + bytes);
      budget.hold(HEAP_FACTOR * bytes);
    }
    budget.hold(-HEAP_FACTOR * listBytes);
  };
  for (const part of chosen) {
    await budget.spend(PART_WORK);
    let names = 0;
    let rows: Float64Array | undefined;
    const isAsked = (name: string): boolean => {
      names++;
      return fitsName(name);
    };
    for await (const { times, series } of part.find(isAsked)) {
      rows ??= part.isDownsampled ? times.filter((atMs) => atMs < fullFromMs) : times;
      await visitList(part, rows, series);
    }
    budget.charge(5 * names);
  }
  budget.holdOnly(retainedBytes);
}

/** All matching series with data in the time range. `check` is called with their number as it grows. */
export async function findSeries(
  parts: readonly SeriesPart[],
  wanted: Wanted,
  budget: QueryBudget,
  check: (count: number) => void,
): Promise<readonly FoundSeries[]> {
  const found = new Map<string, { readonly labels: Labels; readonly chunks: SeriesChunk[] }>();
  await visitSeries(parts, wanted, budget, (labels, chunk) => {
    // A digest, because the key itself would be a second copy of all labels.
    const key = createHash('sha256').update(labelsKey(labels)).digest('base64');
    const known = found.get(key);
    if (known !== undefined) {
      known.chunks.push(chunk);
      return CHUNK_BYTES;
    }
    check(found.size + 1);
    found.set(key, { labels, chunks: [chunk] });
    // The labels are slices of the text.
    return CHUNK_BYTES + 100 + 24 * labels.length;
  });
  return [...found.values()];
}

const samplesIn = ({ chunks }: FoundSeries): number =>
  chunks.reduce((sum, { times, series }) => sum + Math.max(0, times.length - series.firstRow), 0);

/** Yields batches that are each short work. The caller processes one before the next is read. */
export async function* storedSeries(
  found: readonly FoundSeries[],
  steps: number,
  budget: QueryBudget,
): AsyncGenerator<readonly StoredSeries[]> {
  const total = found.reduce((sum, series) => sum + samplesIn(series), 0);
  if (total > SAMPLES_LIMIT) {
    throw new QueryError(
      `the query reads ${total} samples on one peer, and the limit is ${SAMPLES_LIMIT}: use a shorter time range, or add label matchers`,
    );
  }
  for (let first = 0; first < found.length;) {
    let next = first;
    for (let samples = 0; next < found.length && samples < BATCH_SAMPLES; next++) {
      const size = Math.max(samplesIn(found[next]!), steps, labelWork(found[next]!.labels));
      budget.charge(SAMPLE_WORK * size);
      samples += size;
    }
    await budget.spend(0);
    yield await readBatch(found.slice(first, next));
    first = next;
  }
}

async function readBatch(found: readonly FoundSeries[]): Promise<readonly StoredSeries[]> {
  const byPart = new Map<SeriesPart, PartSeries[]>();
  for (const { part, series } of found.flatMap(({ chunks }) => chunks)) {
    byPart.getOrInsert(part, []).push(series);
  }
  const packed = new Map<PartSeries, Uint8Array>();
  for (const [part, series] of byPart) {
    const columns = await part.load(series);
    series.forEach((one, at) => packed.set(one, columns[at]!));
  }
  return found.map(({ labels, chunks }) => ({
    labels,
    samples: (afterMs, untilMs) =>
      joinSamples(
        chunks.map(({ times, series }): Samples => {
          const { firstRow } = series;
          const [from, until] = rowsBetween(times, afterMs, untilMs);
          if (until <= firstRow || until <= from) return NO_SAMPLES;
          const values = readValues(packed.get(series)!, until - firstRow);
          const begin = Math.max(from, firstRow);
          return { times: times.subarray(begin, until), values: values.subarray(begin - firstRow) };
        }),
      ),
    ...(chunks.some(({ part }) => part.isDownsampled) && { lookbackMs: DOWNSAMPLED_LOOKBACK_MS }),
  }));
}

const NO_SAMPLES: Samples = { times: new Float64Array(0), values: new Float64Array(0) };
