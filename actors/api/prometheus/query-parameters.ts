// The parameters of Prometheus' API: in the query, or in a form that is posted.

import { numberOf } from '../../promql/numbers.ts';
import { QueryError } from '../../promql/query-error.ts';
import { durationMs } from '../../promql/syntax/durations.ts';
import type { Steps } from '../../promql/leaf.ts';
import type { ApiRequest } from '../request/api-request.ts';

/** Enough for the longest query, percent-encoded. */
export const FORM_LIMIT_BYTES = 256 * 1024;

/** The parameters of a request. Parameters in a posted form come before those in the URL. */
export function formOfQuery({ method, query, body }: ApiRequest): URLSearchParams {
  if (method !== 'POST') return query;
  return new URLSearchParams([...new URLSearchParams(Buffer.from(body).toString()), ...query]);
}

/** Matches RFC 3339 times such as `2026-12-21T10:00:00Z`, optionally with a fraction and a UTC offset. */
const DATE = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i;

/** Parses a time parameter into milliseconds since the Unix epoch. */
export function timeIn(form: URLSearchParams, name: string, otherwise: number): number {
  const given = form.get(name) ?? '';
  if (given === '') return otherwise;
  const ms = DATE.test(given) ? Date.parse(given) : Math.round(numberOf(given) * 1000);
  if (Number.isSafeInteger(ms)) return ms;
  throw new QueryError(
    `${name} is ${JSON.stringify(given)}: give seconds since 1970, or a time such as 2026-12-21T10:00:00Z`,
  );
}

/** Parses a duration parameter; undefined if the parameter is missing. */
export function durationIn(form: URLSearchParams, name: string): number | undefined {
  const given = form.get(name) ?? '';
  if (given === '') return undefined;
  const ms = durationMs(given) ?? Math.round(numberOf(given) * 1000);
  if (ms > 0 && Number.isSafeInteger(ms)) return ms;
  throw new QueryError(
    `${name} is ${JSON.stringify(given)}: give seconds or a duration such as 30s, more than 0`,
  );
}

/** Parses the maximum number of results. */
export function limitIn(form: URLSearchParams): number {
  const given = form.get('limit') ?? '';
  if (!/^\d*$/.test(given)) {
    throw new QueryError(`limit is ${JSON.stringify(given)}: give a whole number`);
  }
  return Number(given) || Infinity;
}

export function stepsIn(form: URLSearchParams): Steps {
  const missing = ['start', 'end', 'step'].find((name) => (form.get(name) ?? '') === '');
  if (missing !== undefined) throw new QueryError(`${missing} is missing`);
  const startMs = timeIn(form, 'start', 0);
  const endMs = timeIn(form, 'end', 0);
  if (endMs < startMs) throw new QueryError('the end is before the start');
  return { startMs, endMs, stepMs: durationIn(form, 'step')! };
}
