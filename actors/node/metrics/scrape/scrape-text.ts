// Parses a scrape response in Prometheus' text format or OpenMetrics. Pure.
//
// A target exports the same series in the same order each time. So each line is first compared with the series that
// is expected there, and labels are parsed only once in the life of a series.

import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { NO_VALUE, type MetricDescription } from '../../../promql/leaf.ts';
import type { Reading, SeriesTable } from '../store/series-head.ts';
import { endOfNumber, plainNumber } from './plain-number.ts';
import { readSeriesText, SERIES_TEXT_LIMIT } from '../store/series-text.ts';

const TAB = 9;
const NEWLINE = 10;
const SPACE = 32;
const HASH = 35;
const QUOTE = 34;
const BACKSLASH = 92;
const BEGIN = 123;
const END = 125;

const isBlank = (code: number): boolean => code === SPACE || code === TAB;

const isEnd = (text: string, at: number): boolean =>
  at === text.length || text.charCodeAt(at) === NEWLINE;

/** Where the series that begins at `from` ends: after its closing brace, or at the first blank. */
function endOfSeries(text: string, from: number, end: number): number {
  let at = from;
  while (at < end && !isBlank(text.charCodeAt(at)) && text.charCodeAt(at) !== BEGIN) at++;
  let next = at;
  while (isBlank(text.charCodeAt(next))) next++;
  if (text.charCodeAt(next) !== BEGIN) return at;
  let isQuoted = false;
  for (at = next; at < end; at++) {
    const code = text.charCodeAt(at);
    if (code === BACKSLASH) at++;
    else if (code === QUOTE) isQuoted = !isQuoted;
    else if (code === END && !isQuoted) return at + 1;
  }
  return end;
}

const WORDS: Readonly<Record<string, number>> = {
  nan: NaN,
  inf: Infinity,
  '+inf': Infinity,
  '-inf': -Infinity,
  infinity: Infinity,
  '+infinity': Infinity,
  '-infinity': -Infinity,
};

/** The sample's value; undefined if there is none. A timestamp or exemplar after it is ignored. */
function valueAt(text: string, from: number, end: number): number | undefined {
  let at = from;
  while (isBlank(text.charCodeAt(at))) at++;
  let until = at;
  while (until < end && !isBlank(text.charCodeAt(until))) until++;
  if (at === until) return undefined;
  const token = text.slice(at, until);
  const value = Number(token);
  return Number.isNaN(value) ? WORDS[token.trim().toLowerCase()] : value;
}

/** Copies a substring, which would otherwise keep the whole response in memory. */
const copyString = (text: string): string => Buffer.from(text, 'utf8').toString('utf8');

export interface Exported extends Reading {
  readonly samples: number;
}

/** So many characters are parsed without a pause: at most a few milliseconds. */
const SLICE_LENGTH = 128 * 1024;

/** Yields where the caller may pause. Errors: invalid, with the line; too-large, with more than `samplesLimit` samples. */
export function* readExported(
  text: string,
  table: SeriesTable,
  textOf: (series: number) => string,
  samplesLimit: number,
): Generator<void, Result<Exported>> {
  const { series, places } = table;
  const known = new Float64Array(series.length).fill(NO_VALUE);
  const added = new Map<string, number>();
  let expected = 0;
  let samples = 0;
  let line = 0;
  const invalid = (from: number, end: number, why: string): Result<never> => {
    const shown = JSON.stringify(text.slice(from, Math.min(end, from + 80)));
    return failed(new SkeinError('invalid', `line ${line} is not a metric, ${why}: ${shown}`));
  };
  const tooMany = (): Result<never> =>
    failed(new SkeinError('too-large', `it exports more than ${samplesLimit} samples`));
  let sliceEnds = SLICE_LENGTH;
  for (let at = 0; at < text.length;) {
    if (at > sliceEnds) {
      yield;
      sliceEnds = at + SLICE_LENGTH;
    }
    line++;
    const next = expected < series.length ? textOf(series[expected]!) : undefined;
    // This comparison is several times as fast as `startsWith`.
    const isExpected =
      next !== undefined &&
      text.slice(at, at + next.length) === next &&
      isBlank(text.charCodeAt(at + next.length));
    if (isExpected) {
      const value = plainNumber(text, at + next.length + 1);
      if (!Number.isNaN(value) && isEnd(text, endOfNumber())) {
        if (++samples > samplesLimit) return tooMany();
        known[expected++] = value;
        at = endOfNumber() + 1;
        continue;
      }
    }

    let end = text.indexOf('\n', at);
    if (end === -1) end = text.length;
    const from = at;
    at = end + 1;
    if (from === end || text.charCodeAt(from) === HASH) continue;
    let position: number | undefined = expected;
    let said = '';
    let valueFrom = from + (next?.length ?? 0);
    if (!isExpected) {
      let begin = from;
      while (isBlank(text.charCodeAt(begin))) begin++;
      if (begin === end || text.charCodeAt(begin) === HASH) continue;
      valueFrom = endOfSeries(text, begin, end);
      said = text.slice(begin, valueFrom);
      position = places.get(said);
    }
    const value = valueAt(text, valueFrom, end);
    if (value === undefined) return invalid(from, end, 'it has no value');
    if (++samples > samplesLimit) return tooMany();
    if (position !== undefined) {
      known[position] = value;
      expected = position + 1;
      continue;
    }
    const problem =
      said.length > SERIES_TEXT_LIMIT
        ? `it is too long, the limit is ${SERIES_TEXT_LIMIT} characters`
        : !added.has(said) && readSeriesText(said) === undefined
          ? 'its name or labels are malformed'
          : undefined;
    // In this peer's own metrics, an invalid series text comes from user input, such as an image name. It must not fail
    // the other series.
    if (problem !== undefined && table.isOwn) continue;
    if (problem !== undefined) return invalid(from, end, problem);
    added.set(copyString(said), value);
  }
  const values = new Float64Array(known.length + added.size);
  values.set(known);
  values.set([...added.values()], known.length);
  return ok({ table, values, added: [...added.keys()], samples });
}

const TYPES: readonly string[] = ['counter', 'gauge', 'histogram', 'summary'];
/** The length limit for a HELP text, and for the metric name that it describes. */
const HELP_LIMIT = 1_024;
/** Further comments are ignored. */
const COMMENTS_LIMIT = 15_000;

/** Parses the HELP and TYPE comments of each metric. */
export function readDescriptions(text: string): readonly MetricDescription[] {
  const known = new Map<string, MetricDescription>();
  let comments = 0;
  for (const [, token, name = '', rest = ''] of text.matchAll(
    /^#[ \t]+(HELP|TYPE|UNIT)[ \t]+(\S+)[ \t]*(.*)$/gm,
  )) {
    if (++comments > COMMENTS_LIMIT) break;
    if (name.length > HELP_LIMIT) continue;
    const before = known.get(name) ?? {
      name: copyString(name),
      type: 'unknown',
      help: '',
      unit: '',
    };
    const said = copyString(rest.trim().slice(0, HELP_LIMIT));
    const type = (TYPES.includes(said) ? said : 'unknown') as MetricDescription['type'];
    known.set(name, {
      ...before,
      ...(token === 'HELP' ? { help: said } : token === 'UNIT' ? { unit: said } : { type }),
    });
  }
  return [...known.values()];
}
