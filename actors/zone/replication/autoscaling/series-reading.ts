// Reads the metrics that a HorizontalPodAutoscaler names from the series of all peers.

import type {
  HorizontalPodAutoscaler,
  MetricIdentifier,
} from 'kubernetes-types/autoscaling/v2.d.ts';
import { selectorOf } from '../../../kinds/values/label-selectors.ts';
import type { LabelRequirement } from '../../../kinds/values/label-selectors.ts';
import { uidOfNamespace } from '../../../objects/namespace-uid.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { labelValue, METRIC_NAME, NAMESPACE_UID } from '../../../series/labels.ts';
import { LOOKBACK_MS, NO_VALUE } from '../../../series/leaf.ts';
import type { LeafQuestion, LeafSource } from '../../../series/leaf.ts';
import type { Matcher } from '../../../series/matchers.ts';

/** Counters are read as a rate for each second over this time. */
const RATE_MS = 120_000;
const COUNTER = /_total$/;

/** What a metric is now: for each pod by name, and for all series together. */
export interface MetricNow {
  readonly pods: ReadonlyMap<string, number>;
  readonly sum: number;
}

/** By `metricKey`; metrics that nobody exports are missing. */
export type MetricsNow = ReadonlyMap<string, MetricNow>;

export const metricKey = ({ name, selector }: MetricIdentifier): string =>
  JSON.stringify([name, selector]);

const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

function matcherOf({ key, operator, values }: LabelRequirement): Matcher {
  const any = values.map(escaped).join('|');
  switch (operator) {
    case 'in':
      return { label: key, operator: '=~', value: any };
    case 'not-in':
      return { label: key, operator: '!~', value: any };
    case 'exists':
      return { label: key, operator: '!=', value: '' };
    default:
      return { label: key, operator: '=', value: '' };
  }
}

/** Only of the namespace of the autoscaler, so that it tells nothing of others. */
function questionOf(
  { name, selector }: MetricIdentifier,
  namespace: readonly Matcher[],
  nowMs: number,
): LeafQuestion {
  const isCounter = COUNTER.test(name);
  return {
    leaf: {
      matchers: [
        { label: METRIC_NAME, operator: '=', value: name },
        ...namespace,
        ...(selector === undefined ? [] : (selectorOf(selector) ?? [])).map(matcherOf),
      ],
      apply: isCounter ? 'rate' : 'newest',
      rangeMs: isCounter ? RATE_MS : LOOKBACK_MS,
      numbers: [],
    },
    steps: { startMs: nowMs, endMs: nowMs, stepMs: 0 },
  };
}

const namedBy = ({ spec }: HorizontalPodAutoscaler): readonly MetricIdentifier[] =>
  (spec?.metrics ?? []).flatMap(({ pods, external }) => (pods ?? external)?.metric ?? []);

/** Peers that do not answer are left out: their pods have no value then. */
export async function readSeriesFor(
  autoscaler: HorizontalPodAutoscaler,
  view: Pick<ObjectView, 'get'>,
  source: LeafSource | undefined,
  nowMs: number,
): Promise<MetricsNow | undefined> {
  const metrics = namedBy(autoscaler);
  if (source === undefined || metrics.length === 0) return undefined;
  const { namespace: name = '' } = autoscaler.metadata ?? {};
  const namespace: readonly Matcher[] = [
    { label: 'namespace', operator: '=', value: name },
    { label: NAMESPACE_UID, operator: '=', value: uidOfNamespace(view, name) },
  ];
  const { series } = await source.answer(
    metrics.map((metric) => questionOf(metric, namespace, nowMs)),
  );
  const now = new Map<string, MetricNow>();
  metrics.forEach((metric, at) => {
    const pods = new Map<string, number>();
    let sum = 0;
    let count = 0;
    for (const { labels, values } of series[at] ?? []) {
      const [value = NO_VALUE] = values;
      if (value === NO_VALUE || !Number.isFinite(value)) continue;
      const pod = labelValue(labels, 'pod');
      pods.set(pod, (pods.get(pod) ?? 0) + value);
      sum += value;
      count++;
    }
    if (count > 0) now.set(metricKey(metric), { pods, sum });
  });
  return now;
}
