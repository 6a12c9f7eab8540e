// Parses Prometheus' test scripts: `load`, `clear`, and `eval` with its expected results.

import { labelsOf, labelValue, withLabel, type Labels } from '../../../actors/promql/labels.ts';
import { NO_VALUE } from '../../../actors/promql/leaf.ts';
import { numberOf } from '../../../actors/promql/numbers.ts';
import { durationMs } from '../../../actors/promql/syntax/durations.ts';
import { parseSelectors } from '../../../actors/promql/syntax/parser.ts';

/** Values at equal distances: a number, `NO_VALUE` for a stale mark, nothing, or a native histogram. */
export type Value = number | 'none' | 'histogram';

export interface Line {
  readonly labels: Labels;
  readonly values: readonly Value[];
}

export interface Load {
  readonly kind: 'load';
  readonly stepMs: number;
  readonly lines: readonly Line[];
  /** What only later versions of the language know about samples. */
  readonly hasStartTimes: boolean;
}

export interface Case {
  readonly kind: 'case';
  readonly line: number;
  readonly text: string;
  readonly startMs: number;
  readonly endMs: number;
  /** 0 for an instant. */
  readonly stepMs: number;
  readonly expected: readonly Line[];
  readonly scalar?: number;
  readonly string?: string;
  /** When the samples of an expected range vector are. */
  readonly range?: { readonly startMs: number; readonly stepMs: number };
  /** `fail`, `warn`, `info`, `no_warn`, `no_info`, `ordered`. */
  readonly expects: ReadonlySet<string>;
}

export type Command = Load | Case | { readonly kind: 'clear' };

const timeOf = (text: string): number => {
  const sign = text.startsWith('-') ? -1 : 1;
  const digits = text.replace(/^-/, '');
  return sign * (durationMs(digits) ?? Number(digits) * 1000);
};

/** `1+2x3` is 1 3 5 7, `1x2` is 1 1 1, `_x2` is twice nothing. */
function valuesOf(text: string): Value[] {
  const words = text.match(/\{\{.*?\}\}[^\s]*|\S+/g) ?? [];
  return words.flatMap((word): Value[] => {
    if (word.startsWith('{{')) {
      const times = Number(/x(\d+)$/.exec(word.replace(/\{\{.*?\}\}/g, ''))?.[1] ?? 0);
      return Array.from({ length: times + 1 }, () => 'histogram');
    }
    const none = /^_(?:x(\d+))?$/.exec(word);
    if (none !== null) return Array.from({ length: Number(none[1] ?? 1) }, () => 'none');
    if (word === 'stale') return [NO_VALUE];
    const many = /^([+-]?[\w.]+?(?:e[+-]?\d+)?)([+-][\w.]+?(?:e[+-]?\d+)?)?x(\d+)$/i.exec(word);
    if (many === null) return [numberOf(word)];
    const [, first, step = '0', times] = many;
    // Summed step by step, to get the same rounding as Prometheus.
    const values = [numberOf(first!)];
    while (values.length <= Number(times)) values.push(values.at(-1)! + numberOf(step));
    return values;
  });
}

const seriesPattern =
  /^([^\s{]*)(?:\{((?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|[^"'`}])*)\})?\s*(.*)$/;

function readLine(text: string): Line {
  const [, name = '', inside = '', values = ''] = seriesPattern.exec(text)!;
  // Some have no labels at all, which no selector may have.
  const labels = [
    ...(inside.split(/,\s*$/)[0]!.trim() ? [inside.replace(/,\s*$/, '')] : []),
    'only="here"',
  ];
  const [matchers = []] = parseSelectors([`${name}{${labels.join(',')}}`]);
  const pairs = matchers.slice(0, -1).map(({ label, value }) => [label, value] as const);
  return { labels: labelsOf(pairs), values: valuesOf(values) };
}

const instant = /^eval(?:_(\w+))?\s+instant\s+at\s+(\S+)\s+(.+)$/;
const overTime = /^eval(?:_(\w+))?\s+range\s+from\s+(\S+)\s+to\s+(\S+)\s+step\s+(\S+)\s+(.+)$/;

function readCase(lines: readonly string[], line: number): Case {
  const first = lines[line]!;
  const [, asked, from, to, step, text] =
    overTime.exec(first) ??
    (([all, word, at, rest]) => [all, word, at, at, '0', rest])(instant.exec(first)!);
  const expects = new Set(asked === undefined ? [] : [asked]);
  const expected: Line[] = [];
  const more: { scalar?: number; string?: string; range?: { startMs: number; stepMs: number } } =
    {};
  for (const said of lines.slice(line + 1)) {
    if (said === '') break;
    const [word, kind] = said.split(/\s+/);
    const range = /^expect range vector from (\S+) to (\S+) step (\S+)/.exec(said);
    if (range !== null) more.range = { startMs: timeOf(range[1]!), stepMs: timeOf(range[3]!) };
    else if (said.startsWith('expect string ')) more.string = said.slice(15, -1);
    else if (word === 'expect') expects.add(kind!.replace(/:$/, ''));
    else if (said.startsWith('expected_fail')) continue;
    else if (!said.includes(' ') && (!Number.isNaN(numberOf(said)) || /^nan$/i.test(said))) {
      more.scalar = numberOf(said);
    } else expected.push(readLine(said));
  }
  const times = { startMs: timeOf(from!), endMs: timeOf(to!), stepMs: timeOf(step) };
  return { kind: 'case', line: line + 1, text: text!, ...times, expected, expects, ...more };
}

/** A classic histogram is loaded as a native one as well: its name without `_bucket`. */
function nativeToo(lines: readonly Line[]): readonly Line[] {
  const buckets = lines.filter(({ labels }) => labelValue(labels, 'le') !== '');
  return buckets.map(({ labels }) => ({
    labels: withLabel(
      withLabel(labels, 'le', ''),
      '__name__',
      labelValue(labels, '__name__').replace(/_bucket$/, ''),
    ),
    values: ['histogram'],
  }));
}

/** All commands of a script, in their order. */
export function readScript(text: string): readonly Command[] {
  const lines = text.split('\n').map((line) => line.trim().replace(/^#.*/, ''));
  return lines.flatMap((first, line): Command[] => {
    if (first === 'clear') return [{ kind: 'clear' }];
    if (/^eval\b|^eval_/.test(first)) return [readCase(lines, line)];
    const load = /^load(?:_\w+)?\s+(\S+)/.exec(first);
    if (load === null) return [];
    const end = lines.indexOf('', line);
    const all = lines.slice(line + 1, end === -1 ? undefined : end);
    const isStart = (one: string): boolean => /^[^\s]*(\{.*\})?@st\s/.test(one);
    const read = all.filter((one) => !isStart(one)).map(readLine);
    return [
      {
        kind: 'load',
        stepMs: timeOf(load[1]!),
        lines: first.startsWith('load_with_nhcb') ? [...read, ...nativeToo(read)] : read,
        hasStartTimes: all.some(isStart),
      },
    ];
  });
}
