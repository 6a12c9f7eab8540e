// The messages of metrics queries between peers, and the encoding of their results. Pure.
//
//   a query --> results, a few series at a time --> `end`, or `refused` with advice for the caller

import { z } from 'zod';
import { FOLDS, type LeafFunction, type LeafSeries } from './leaf.ts';
import { rangeFunctions } from './range-functions.ts';

const matcher = z.object({
  label: z.string(),
  operator: z.enum(['=', '!=', '=~', '!~']),
  value: z.string(),
});
const selectors = z.array(z.array(matcher));
const time = z.number().finite();

const PLAIN: readonly unknown[] = ['newest', 'newest_time', 'samples'];
/** A later release may know more functions. */
const isKnown = (name: unknown): boolean =>
  PLAIN.includes(name) || (typeof name === 'string' && Object.hasOwn(rangeFunctions, name));

const leafQuery = z.object({
  leaf: z.object({
    matchers: z.array(matcher),
    apply: z.custom<LeafFunction>(isKnown, 'this peer does not support this function'),
    rangeMs: time.nonnegative(),
    numbers: z.array(z.number().or(z.nan())),
    fold: z
      .object({
        by: z.enum(FOLDS),
        labels: z.array(z.string()).readonly(),
        without: z.boolean(),
        skipsZeros: z.boolean().optional(),
      })
      .optional(),
  }),
  steps: z.object({ startMs: time, endMs: time, stepMs: time.nonnegative() }),
});

export const seriesQuery = z.discriminatedUnion('type', [
  z.object({ type: z.literal('answer'), questions: z.array(leafQuery) }),
  z.object({
    type: z.literal('find'),
    selectors,
    fromMs: time,
    untilMs: time,
    only: z.string().optional(),
  }),
  z.object({ type: z.literal('describe'), selectors }),
  z.object({ type: z.literal('newest'), selectors }),
]);
export type SeriesQuery = z.infer<typeof seriesQuery>;

/** The header of the stream. */
export const seriesHeader = z.object({ user: z.string().optional() });

const labels = z.array(z.string());
const bytes = z.instanceof(Uint8Array);

export const seriesResponse = z.union([
  z.object({
    /** The query that this message answers. */
    question: z.number().int().nonnegative(),
    series: z.array(z.object({ labels, values: bytes, times: bytes.optional() })),
  }),
  z.object({ labels: z.array(labels) }),
  z.object({
    metrics: z.array(
      z.object({
        name: z.string(),
        type: z.enum(['counter', 'gauge', 'histogram', 'summary', 'unknown']),
        help: z.string(),
        unit: z.string(),
      }),
    ),
  }),
  z.object({ lines: z.string() }),
  z.object({ refused: z.string(), isOverload: z.boolean().optional() }),
  z.object({ end: z.literal(true) }),
]);
export type SeriesResponse = z.infer<typeof seriesResponse>;
export type SentSeries = Extract<SeriesResponse, { series: unknown }>['series'][number];

const sent = ({ buffer, byteOffset, byteLength }: Float64Array): SentSeries['values'] =>
  new Uint8Array(buffer as ArrayBuffer, byteOffset, byteLength);

/** Copied, since a Float64Array must be aligned to eight bytes. */
const received = (bytes: Uint8Array): Float64Array =>
  new Float64Array(new Uint8Array(bytes.subarray(0, bytes.length & ~7)).buffer);

export const sentSeries = ({ labels, values, times }: LeafSeries): SentSeries => ({
  labels: [...labels],
  values: sent(values),
  ...(times !== undefined && { times: sent(times) }),
});

export const receivedSeries = ({ labels, values, times }: SentSeries): LeafSeries => ({
  labels,
  values: received(values),
  ...(times !== undefined && { times: received(times) }),
});
