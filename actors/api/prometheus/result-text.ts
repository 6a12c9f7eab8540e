// Formats query results as Prometheus' API does: series by series, so that a long result blocks no other work.

import { labelPairs, type Labels } from '../../promql/labels.ts';
import { NO_VALUE, type Missing, type Steps } from '../../promql/leaf.ts';
import { numberText } from '../../promql/numbers.ts';
import type { QueryResult, ResultValue } from '../../promql/query.ts';

export const labelsObject = (labels: Labels): Readonly<Record<string, string>> =>
  Object.fromEntries(labelPairs(labels));

const point = (ms: number, value: number): string => `[${ms / 1000},"${numberText(value)}"]`;

function points(times: (index: number) => number, values: Float64Array): string {
  const texts: string[] = [];
  for (const [index, value] of values.entries()) {
    if (value !== NO_VALUE) texts.push(point(times(index), value));
  }
  return `[${texts.join(',')}]`;
}

interface Written {
  readonly type: 'scalar' | 'string' | 'vector' | 'matrix';
  /** The result itself, or its series. */
  readonly parts: readonly (() => string)[];
}

function written(value: ResultValue, { startMs, stepMs }: Steps): Written {
  const timeOf = (step: number): number => startMs + step * stepMs;
  const isInstant = stepMs === 0;
  const series = (labels: Labels, text: string): string =>
    `{"metric":${JSON.stringify(labelsObject(labels))},${text}}`;
  switch (value.type) {
    case 'string':
      return {
        type: 'string',
        parts: [() => `[${startMs / 1000},${JSON.stringify(value.value)}]`],
      };
    case 'scalar':
      return isInstant
        ? { type: 'scalar', parts: [() => point(startMs, value.values[0]!)] }
        : { type: 'matrix', parts: [() => series([], `"values":${points(timeOf, value.values)}`)] };
    case 'vector':
      return {
        type: isInstant ? 'vector' : 'matrix',
        parts: value.rows.map(({ labels, values }) => () => {
          const text = isInstant
            ? `"value":${point(startMs, values[0]!)}`
            : `"values":${points(timeOf, values)}`;
          return series(labels, text);
        }),
      };
    case 'range':
      return {
        type: 'matrix',
        parts: value.rows.map(
          ({ labels, samples: { times, values } }) =>
            () =>
              series(labels, `"values":${points((index) => times[index]!, values)}`),
        ),
      };
  }
}

/** The warnings and infos of a result, if there are any. */
function notesText(warnings: readonly string[], infos: readonly string[] = []): string {
  const text = (name: string, notes: readonly string[]): string =>
    notes.length === 0 ? '' : `,"${name}":${JSON.stringify(notes)}`;
  return text('warnings', warnings) + text('infos', infos);
}

/** The result in chunks. `limit` truncates the series, which adds a warning. */
export function* answerPieces(
  result: QueryResult,
  steps: Steps,
  limit: number,
): Generator<Uint8Array> {
  const { type, parts } = written(result.value, steps);
  const isList = type === 'vector' || type === 'matrix';
  const open = `{"status":"success","data":{"resultType":"${type}","result":${isList ? '[' : ''}`;
  yield Buffer.from(open);
  let comma = '';
  for (const part of parts.slice(0, limit)) {
    yield Buffer.from(comma + part());
    comma = ',';
  }
  const cut = parts.length > limit ? [`${parts.length - limit} more series were omitted`] : [];
  const notes = notesText([...result.missing, ...result.warnings, ...cut], result.infos);
  yield Buffer.from(`${isList ? ']' : ''}}${notes}}`);
}

/** A result that is a JSON array or object, item by item. */
export function* listPieces<T>(
  brackets: '[]' | '{}',
  items: readonly T[],
  textOf: (item: T) => string,
  missing: Missing,
): Generator<Uint8Array> {
  yield Buffer.from(`{"status":"success","data":${brackets[0]}`);
  for (const [at, item] of items.entries()) yield Buffer.from((at === 0 ? '' : ',') + textOf(item));
  yield Buffer.from(`${brackets[1]}${notesText(missing)}}`);
}
