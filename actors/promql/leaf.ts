// Leaf queries, the port between PromQL and the sample store: what a peer is asked, and what it returns.

import type { Labels } from './labels.ts';
import type { Matcher } from './matchers.ts';
import type { OpenBudget } from './query-pool.ts';

/**
 * In a list of values: there is none. Stored, it is a stale mark: the series ended here, because its target or the
 * series in it has gone. NaN cannot say it, because programs export NaN.
 */
export const NO_VALUE = -1.5e-323;

/** How long a sample counts as the newest one. */
export const LOOKBACK_MS = 300_000;
/** The maximum number of series that one query may read, over all peers and leaves. */
export const SERIES_LIMIT = 10_000;
/** The maximum number of values in those series: series times steps, plus raw samples. */
export const VALUES_LIMIT = 3_000_000;

/** The evaluation times: from the start in equal steps, none after the end. An instant query has `stepMs` 0. */
export interface Steps {
  readonly startMs: number;
  readonly endMs: number;
  readonly stepMs: number;
}

export const stepCount = ({ startMs, endMs, stepMs }: Steps): number =>
  stepMs === 0 ? 1 : Math.floor((endMs - startMs) / stepMs) + 1;

/**
 * What a leaf wants of the samples in `(step - rangeMs, step]`:
 * - `newest`: the newest value, none if that is a stale mark; `newest_time`: its time in seconds.
 * - `samples`: all samples of all steps as they are, see `LeafSeries.times`.
 * - the others: PromQL's function of that name, where stale marks do not count.
 */
export type LeafFunction = 'newest' | 'newest_time' | 'samples' | RangeFunction;

export type RangeFunction =
  | 'rate'
  | 'increase'
  | 'delta'
  | 'irate'
  | 'idelta'
  | 'avg_over_time'
  | 'min_over_time'
  | 'max_over_time'
  | 'sum_over_time'
  | 'count_over_time'
  | 'last_over_time'
  | 'first_over_time'
  | 'present_over_time'
  | 'stddev_over_time'
  | 'stdvar_over_time'
  | 'quantile_over_time'
  | 'mad_over_time'
  | 'ts_of_min_over_time'
  | 'ts_of_max_over_time'
  | 'ts_of_first_over_time'
  | 'ts_of_last_over_time'
  | 'changes'
  | 'resets'
  | 'deriv'
  | 'predict_linear'
  | 'double_exponential_smoothing'
  | 'integral';

export const FOLDS = ['sum', 'count', 'min', 'max'] as const;

/** An aggregation that each peer does for its own series. That is exact, since a stored series names its machine. */
export interface Fold {
  readonly by: (typeof FOLDS)[number];
  readonly labels: readonly string[];
  /** Group by all labels except these. */
  readonly without: boolean;
}

/** What one peer can answer from its own samples. Plain data, for msgpackr. `offset` and `@` are in the steps already. */
export interface Leaf {
  readonly matchers: readonly Matcher[];
  readonly apply: LeafFunction;
  readonly rangeMs: number;
  /** The numbers that the function takes besides the range, such as the quantile. */
  readonly numbers: readonly number[];
  /** The answer then has one series for each group and metric: see `foldInto`. */
  readonly fold?: Fold | undefined;
}

export interface LeafQuery {
  readonly leaf: Leaf;
  readonly steps: Steps;
}

export interface LeafSeries {
  /** As they are stored, with `__name__` and without `NAMESPACE_UID`. */
  readonly labels: Labels;
  /** One for each step, `NO_VALUE` where there is none. For `samples`: one for each of `times`. */
  readonly values: Float64Array;
  /** Only for `samples`: when, in milliseconds, rising. */
  readonly times?: Float64Array;
}

export interface Samples {
  /** In milliseconds, rising, none twice. */
  readonly times: Float64Array;
  /** As many as times, `NO_VALUE` for a stale mark. */
  readonly values: Float64Array;
}

/** One series of the store. `answerLeaf` in `leaf-answer.ts` makes answers of them. */
export interface StoredSeries {
  readonly labels: Labels;
  /** The samples with `afterMs < time <= untilMs`. More at both ends does no harm. */
  readonly samples: (afterMs: number, untilMs: number) => Samples;
  /** How long its newest sample counts, if its samples lie wider apart than `LOOKBACK_MS` allows. */
  readonly lookbackMs?: number;
}

/** Warnings for the user about peers that did not respond, or only in part, such as `p7 did not answer`. */
export type Missing = readonly string[];

export interface MetricDescription {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram' | 'summary' | 'unknown';
  readonly help: string;
  readonly unit: string;
}

/**
 * The samples of all peers. Each promise rejects with a `QueryError` if more than `SERIES_LIMIT` series or
 * `VALUES_LIMIT` values would be returned, since a sum over a part of them would be wrong. An unreachable peer is no
 * error: it is reported as missing. A query's matchers already exclude what the user may not read. `user` is charged
 * for the memory: see `OpenBudget`.
 */
export interface LeafSource {
  /** For evaluating a query, from the same memory as reading its series. */
  readonly openBudget: OpenBudget;
  /**
   * One list of series for each leaf query, in order. Series without a value are left out. Several peers may have the
   * same series, for example when a pod has moved: each peer's result is returned, and the evaluator merges them.
   */
  readonly answer: (
    queries: readonly LeafQuery[],
    user?: string,
  ) => Promise<{
    readonly series: readonly (readonly LeafSeries[])[];
    readonly missing: Missing;
  }>;
  /**
   * The labels of all series that fit one of the selectors and have a sample between two times. With `only` it is that
   * label alone, and with an empty text the names of all, without values: each once, so that many series may have them.
   */
  readonly find: (
    selectors: readonly (readonly Matcher[])[],
    fromMs: number,
    untilMs: number,
    only?: string,
    user?: string,
  ) => Promise<{ readonly series: readonly Labels[]; readonly missing: Missing }>;
  /** What is known of metrics whose series fit one of the selectors. */
  readonly describe: (
    selectors: readonly (readonly Matcher[])[],
    user?: string,
  ) => Promise<{
    readonly metrics: readonly MetricDescription[];
    readonly missing: Missing;
  }>;
  /**
   * The newest value of each series that fits one of the selectors, as `sampleLine` writes it, and a comment for each
   * peer that is missing. Peer follows peer, so there may be any number of series.
   */
  readonly newest: (
    selectors: readonly (readonly Matcher[])[],
    user?: string,
  ) => AsyncIterable<string>;
}
