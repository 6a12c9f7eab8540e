// What `skein doctor` says about the metrics of a peer. Pure.

import type { ScrapeProblem } from './scrape/scrape-target.ts';
import { POD_SERIES_LIMIT, type NamespaceUsage } from './series-quota.ts';

/** A machine survey with more sentences, or longer ones, is rejected as a whole. */
const SENTENCES_LIMIT = 16;
const LENGTH_LIMIT = 512;
/** How many namespaces a sentence names. */
const NAMED = 4;
/** From this share of the limit on, the largest users are named. */
const NEARLY_FULL = 0.8;

export interface MetricsState {
  readonly diskProblem: string | undefined;
  readonly ownRefused: number;
  /** The usage of each namespace, the largest first. */
  readonly usage: readonly NamespaceUsage[];
  readonly problems: readonly ScrapeProblem[];
}

function usageSentences(usage: readonly NamespaceUsage[]): readonly string[] {
  const total = usage.reduce((sum, { series }) => sum + series, 0);
  if (total < NEARLY_FULL * POD_SERIES_LIMIT) return [];
  const largest = usage.slice(0, NAMED).map(({ namespace, series }) => `${namespace} (${series})`);
  return [
    `pods use ${total} of ${POD_SERIES_LIMIT} series, most in the namespaces ${largest.join(', ')}`,
  ];
}

/** The first problem of each namespace, then the second, so that one namespace cannot hide those of others. */
function interleaved(problems: readonly ScrapeProblem[]): readonly string[] {
  const counts = new Map<string, number>();
  return problems
    .map(({ namespace, sentence }) => {
      const rank = counts.get(namespace) ?? 0;
      counts.set(namespace, rank + 1);
      return { rank, sentence };
    })
    .sort((a, b) => a.rank - b.rank)
    .map(({ sentence }) => sentence);
}

export function metricsFindings(state: MetricsState): readonly string[] {
  const { diskProblem, ownRefused, usage, problems } = state;
  const overShare = usage
    .filter(({ dropped }) => dropped > 0)
    .map(({ namespace, dropped }) => ({
      namespace,
      sentence: `namespace ${namespace} has used its share of the ${POD_SERIES_LIMIT} series, counting those that ended recently: ${dropped} series are dropped`,
    }));
  return [
    ...(diskProblem === undefined ? [] : [`metrics cannot be written to the disk: ${diskProblem}`]),
    ...(ownRefused === 0 ? [] : [`there are too many series: ${ownRefused} new ones are dropped`]),
    ...usageSentences(usage),
    ...interleaved([...overShare, ...problems]),
  ]
    .slice(0, SENTENCES_LIMIT)
    .map((text) => (text.length > LENGTH_LIMIT ? `${text.slice(0, LENGTH_LIMIT - 1)}…` : text));
}
