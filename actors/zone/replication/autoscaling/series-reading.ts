// Reads the metrics that a HorizontalPodAutoscaler names from the series of all peers.

import type { MetricIdentifier, MetricSpec } from 'kubernetes-types/autoscaling/v2.d.ts';
import { selectorOf, type LabelRequirement } from '../../../kinds/values/label-selectors.ts';
import { uidOfNamespace } from '../../../objects/namespace-uid.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { labelValue, METRIC_NAME, NAMESPACE_UID } from '../../../promql/labels.ts';
import { LOOKBACK_MS, NO_VALUE, type LeafQuery, type LeafSource } from '../../../promql/leaf.ts';
import type { Matcher } from '../../../promql/matchers.ts';
import { metricKey, sumMetric, type CurrentMetrics } from './metrics-now.ts';

/** Counters are read as a per-second rate over this window. */
const RATE_MS = 120_000;
const COUNTER = /_total$/;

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

/** Queries only the autoscaler's namespace, so that it reveals nothing about others. */
function queryOf(
  { name, selector }: MetricIdentifier,
  namespace: readonly Matcher[],
  nowMs: number,
): LeafQuery {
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

/** Peers that do not answer are left out: their pods have no value then. */
export async function readFromSeries(
  view: Pick<ObjectView, 'get'>,
  source: LeafSource | undefined,
  namespace: string,
  metrics: readonly MetricSpec[],
  nowMs: number,
): Promise<CurrentMetrics> {
  const asked = metrics.flatMap((spec) => {
    const metric = (spec.pods ?? spec.external)?.metric;
    return metric === undefined ? [] : [{ key: metricKey(spec), metric }];
  });
  if (source === undefined || asked.length === 0) return new Map();
  const inside: readonly Matcher[] = [
    { label: 'namespace', operator: '=', value: namespace },
    { label: NAMESPACE_UID, operator: '=', value: uidOfNamespace(view, namespace) },
  ];
  const { series } = await source.answer(asked.map(({ metric }) => queryOf(metric, inside, nowMs)));
  const read = asked.flatMap(({ key }, at) => {
    const values = (series[at] ?? []).flatMap(({ labels, values: [value = NO_VALUE] }) =>
      value === NO_VALUE || !Number.isFinite(value)
        ? []
        : [[labelValue(labels, 'pod'), value] as const],
    );
    return values.length === 0 ? [] : [[key, sumMetric(values)] as const];
  });
  return new Map(read);
}
