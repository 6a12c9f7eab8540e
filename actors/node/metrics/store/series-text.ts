// Parses a series as targets write it, such as `sent_total{to="a"}`, and adds the target labels. Pure.

import { labelsOf, METRIC_NAME, NAMESPACE_UID, type Labels } from '../../../promql/labels.ts';

/** A longer text is refused. */
export const SERIES_TEXT_LIMIT = 16_384;

const plainName = /[a-zA-Z_:][\w:]*/y;
/**
 * `to="a"`, `"to where"="a"`, or the quoted metric name alone. Spaces can match in only one way, since backtracking
 * over a line of spaces would keep the peer busy for seconds.
 */
const pair =
  /\s*(?:([a-zA-Z_]\w*)|"([^"\\]*(?:\\.[^"\\]*)*)")\s*(?:=\s*"([^"\\]*(?:\\.[^"\\]*)*)"\s*)?(,|(?=\}))/y;

const ESCAPED: Readonly<Record<string, string>> = { '\\n': '\n', '\\"': '"', '\\\\': '\\' };

const unescaped = (text: string): string =>
  text.includes('\\') ? text.replace(/\\./g, (pair) => ESCAPED[pair] ?? pair) : text;

type Pair = readonly [string, string];

/** The labels with the metric's name. Undefined if the text is no series. */
export function readSeriesText(text: string): readonly Pair[] | undefined {
  plainName.lastIndex = 0;
  const name = plainName.exec(text)?.[0] ?? '';
  const pairs: Pair[] = name === '' ? [] : [[METRIC_NAME, name]];
  const rest = text.slice(name.length).trimEnd();
  const begins = /^\s*\{/.exec(rest)?.[0].length;
  if (begins === undefined) return name !== '' && rest === '' ? pairs : undefined;
  if (!rest.endsWith('}')) return undefined;
  pair.lastIndex = begins;
  for (;;) {
    const at = pair.lastIndex;
    if (/^\s*\}$/.test(rest.slice(at, at + 16))) break;
    const found = pair.exec(rest);
    if (found === null) return undefined;
    const [, plain, quoted = '', value] = found;
    if (value !== undefined) pairs.push([plain ?? unescaped(quoted), unescaped(value)]);
    // Only the name of the metric stands alone.
    else if (plain === undefined && name === '') pairs.push([METRIC_NAME, unescaped(quoted)]);
    else return undefined;
  }
  return pairs.some(([label]) => label === METRIC_NAME) ? pairs : undefined;
}

/** The work to read the labels of a series, as a `QueryBudget` counts it. */
export const parseWork = (text: string): number => 300 + 2 * text.length;

/** The name of the metric if it stands first, as it does in practice: `sent{...}` or `{"sent.total",...}`. */
export function leadingName(text: string): string | undefined {
  const end = text.indexOf('{');
  const name = (end === -1 ? text : text.slice(0, end)).trim();
  return name !== '' ? name : /^\{"([^"\\]*)"[,}]/.exec(text)?.[1];
}

export const metricNameOf = (text: string): string =>
  leadingName(text) ?? readSeriesText(text)?.find(([label]) => label === METRIC_NAME)?.[1] ?? '';

/** These labels identify where a series comes from, and decide who may read it. */
const OURS = ['namespace', NAMESPACE_UID, 'pod', 'container', 'node'];

/**
 * The labels of a series, merged with the target labels. A target cannot overwrite the target labels: its own values go
 * into `exported_...`, as in Prometheus.
 */
export function labelsOfSeries(text: string, given: Labels, isOwn: boolean): Labels {
  const pairs = readSeriesText(text) ?? [];
  const ours: Pair[] = [];
  for (let at = 0; at < given.length; at += 2) ours.push([given[at]!, given[at + 1]!]);
  if (isOwn) return labelsOf([...ours, ...pairs]);
  const taken = new Set([...OURS, ...ours.map(([label]) => label)]);
  // If a label is repeated, the last value wins. Otherwise each repetition would get a longer `exported_` prefix.
  const theirs = [...new Map(pairs)].map(([label, value]): Pair => {
    let free = label;
    while (taken.has(free)) free = `exported_${free}`;
    if (free !== label) taken.add(free);
    return [free, value];
  });
  return labelsOf([...theirs, ...ours]);
}
