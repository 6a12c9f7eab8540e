// Answers a query about the series of this peer, in messages of a bounded size.

import type { Duplex } from 'node:stream';
import { openMessageStream } from '../../../../mesh/index.ts';
import { labelBytes, type QueryBudget } from '../../../promql/query-budget.ts';
import { OverloadError, QueryError } from '../../../promql/query-error.ts';
import type { LocalQueryEngine } from './local-results.ts';
import { sentSeries, seriesQuery } from '../../../promql/query-messages.ts';
import type { SeriesResponse, SeriesQuery } from '../../../promql/query-messages.ts';

/** The approximate size of a message. */
const MESSAGE_BYTES = 256 * 1024;

/** Splits results into messages of bounded size, since series with many steps soon reach the message size limit. */
function* inMessages<T>(all: readonly T[], bytesOf: (one: T) => number): Generator<T[]> {
  let part: T[] = [];
  let bytes: number = 0;
  for (const one of all) {
    part.push(one);
    bytes += bytesOf(one);
    if (bytes < MESSAGE_BYTES) continue;
    yield part;
    part = [];
    bytes = 0;
  }
  if (part.length > 0) yield part;
}

/** The messages of this peer's response to a query. */
export async function* responsesTo(
  engine: LocalQueryEngine,
  query: SeriesQuery,
  budget: QueryBudget,
): AsyncGenerator<SeriesResponse> {
  switch (query.type) {
    case 'answer':
      for (const [at, one] of query.questions.entries()) {
        for await (const series of engine.answer(one, budget)) {
          for (const some of inMessages(
            series,
            ({ labels, values }) => labelBytes(labels) / 2 + 16 * values.length,
          )) {
            yield { question: at, series: some.map(sentSeries) };
          }
        }
      }
      return;
    case 'find':
      for (const some of inMessages(
        await engine.find(query.selectors, query.fromMs, query.untilMs, query.only, budget),
        (labels) => labelBytes(labels) / 2,
      )) {
        await budget.spend(MESSAGE_BYTES / 4);
        yield { labels: some.map((labels) => [...labels]) };
      }
      return;
    case 'describe':
      for (const some of inMessages(
        await engine.describe(query.selectors, budget),
        ({ name, help, unit }) => labelBytes([name, help, unit]) / 2,
      )) {
        yield { metrics: some };
      }
      return;
    case 'newest':
      for await (const lines of engine.newest(query.selectors, budget)) yield { lines };
  }
}

export async function serve(
  engine: LocalQueryEngine,
  stream: Duplex,
  budget: QueryBudget,
): Promise<void> {
  const connection = openMessageStream(stream);
  try {
    for await (const query of connection.receive(seriesQuery)) {
      for await (const response of responsesTo(engine, query, budget))
        await connection.send(response);
      break;
    }
    await connection.send({ end: true } satisfies SeriesResponse);
  } catch (error) {
    if (!(error instanceof QueryError)) throw error;
    const isOverload = error instanceof OverloadError;
    await connection.send({ refused: error.message, isOverload } satisfies SeriesResponse);
  }
  connection.end();
}
