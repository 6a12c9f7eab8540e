// The leaf queries of PromQL between zones, and how a zone answers them with the series that the user may read.

import { z } from 'zod';
import { pack, unpack } from '../../../runtime/index.ts';
import { stepCount, VALUES_LIMIT, type LeafSource } from '../../promql/leaf.ts';
import type { Matcher } from '../../promql/matchers.ts';
import { QueryError } from '../../promql/query-error.ts';
import { sentSeries, seriesQuery, seriesResponse } from '../../promql/query-messages.ts';
import type { Readable } from '../prometheus/readable-series.ts';

/** Below /prometheus/. It is served only to zones: a client sends PromQL, whose planner enforces further limits. */
export const ZONE_SERIES = 'zone-series';

export const zoneSeries = z.object({
  responses: z.array(seriesResponse),
  /** Sentences about the zone's peers that did not answer. */
  missing: z.array(z.string()),
});
export type ZoneSeries = z.infer<typeof zoneSeries>;

async function seriesFor(
  source: LeafSource,
  readable: Readable,
  user: string,
  body: Uint8Array,
): Promise<ZoneSeries> {
  const query = seriesQuery.safeParse(unpack(body)).data;
  if (query === undefined || query.type === 'newest') {
    throw new QueryError('this zone does not support the query: it may run another release');
  }
  if (readable.length === 0) return { responses: [], missing: [] };
  const allowed = (matchers: readonly Matcher[]): Matcher[][] =>
    readable.map((more) => [...matchers, ...more]);
  if (query.type === 'answer') {
    if (query.questions.some(({ steps }) => !(stepCount(steps) <= VALUES_LIMIT))) {
      throw new QueryError(`the query has more than ${VALUES_LIMIT} steps`);
    }
    const questions = query.questions.flatMap(({ leaf, steps }) =>
      allowed(leaf.matchers).map((matchers) => ({ leaf: { ...leaf, matchers }, steps })),
    );
    const { series, missing } = await source.answer(questions, user);
    const responses = series.map((some, at) => ({
      question: Math.floor(at / readable.length),
      series: some.map(sentSeries),
    }));
    return { responses, missing: [...missing] };
  }
  const selectors = query.selectors.flatMap(allowed);
  if (query.type === 'describe') {
    const { metrics, missing } = await source.describe(selectors, user);
    return { responses: [{ metrics: [...metrics] }], missing: [...missing] };
  }
  const found = await source.find(selectors, query.fromMs, query.untilMs, query.only, user);
  const labels = found.series.map((one) => [...one]);
  return { responses: [{ labels }], missing: [...found.missing] };
}

/** Rejects with a `QueryError` if the query is invalid or exceeds a limit. */
export const answerZoneSeries = async (...of: Parameters<typeof seriesFor>): Promise<Uint8Array> =>
  pack(await seriesFor(...of));
