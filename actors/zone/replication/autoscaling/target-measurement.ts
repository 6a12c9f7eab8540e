// Measures the pods of an autoscaler's target: in this zone, and in all zones of a spread namespace.

import type { MetricSpec } from 'kubernetes-types/autoscaling/v2.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { Clock } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isZoneLost } from '../../../objects/federation/failover-records.ts';
import {
  queryZones,
  type ZoneQueryDependencies,
} from '../../../objects/federation/zone-queries.ts';
import type { UsageCollection } from '../../../objects/metrics/node-usage.ts';
import type { Objects } from '../../../objects/objects.ts';
import { otherZonesOf } from '../../../objects/replication/spread-budget.ts';
import type { CallService } from '../../../objects/routing/services/service-client.ts';
import type { LeafSource } from '../../../promql/leaf.ts';
import { metricKey } from './metrics-now.ts';
import { metricsReport, reportMetrics, withRemoteMetrics } from './remote-metrics.ts';
import type { Measured, MetricsReport } from './remote-metrics.ts';
import { scaleTargetOf, type ScaleTarget } from './scale-target.ts';
import { readFromSeries } from './series-reading.ts';
import { readFromServers } from './server-reading.ts';

type Autoscaler = Stored<'HorizontalPodAutoscaler'>;

export const NOT_MEASURED: Measured = { usages: new Map(), exported: new Map() };

/** The sources of metrics other than the CPU and memory of this zone's pods. */
export interface MetricSourceDependencies {
  /** The series that pods export. */
  readonly series?: () => LeafSource | undefined;
  /** Reaches the servers of APIServices. */
  readonly ask?: CallService;
  readonly federation?: ZoneQueryDependencies['federation'];
}

export interface MeasurementDependencies {
  readonly objects: Pick<Objects, 'view'>;
  readonly usage: UsageCollection;
  readonly sources: MetricSourceDependencies;
  readonly records: Pick<StoreView, 'get'>;
}

/**
 * An extension server that serves a metric's API is queried first, for the metrics in `fromServers`. Metrics that it does
 * not provide may be exported by pods. `served` are the keys of the metrics that a server provided.
 */
async function measureHere(
  { objects: { view }, usage, sources: { series, ask } }: MeasurementDependencies,
  { metadata, spec }: Autoscaler,
  { pods, selector }: ScaleTarget,
  fromServers: readonly MetricSpec[],
  nowMs: number,
): Promise<Measured & { readonly served: readonly string[] }> {
  if (selector === undefined) return { ...NOT_MEASURED, served: [] };
  const { namespace } = metadata;
  const [usages, read = NOT_MEASURED.exported] = await Promise.all([
    usage.of([...new Set(pods.flatMap((pod) => pod.spec?.nodeName ?? []))]),
    ask && readFromServers({ view, ask, namespace, selector }, fromServers),
  ]);
  const served = [...read].flatMap(([key, metric]) => (typeof metric === 'object' ? key : []));
  const rest = (spec!.metrics ?? []).filter((metric) => !served.includes(metricKey(metric)));
  const own = await readFromSeries(view, series?.(), namespace, rest, nowMs).catch(() => []);
  return { usages, exported: new Map([...read, ...own]), served };
}

const targetOf = ({ objects }: MeasurementDependencies, { metadata, spec }: Autoscaler) =>
  scaleTargetOf(objects.view, metadata.namespace, spec!.scaleTargetRef);

/** Measures all zones. The pods of a zone that has failed over are left out, because they have been replaced. */
export async function measureTarget(
  ports: MeasurementDependencies,
  autoscaler: Autoscaler,
  clock: Clock,
): Promise<Measured> {
  const { records, sources } = ports;
  const { federation } = sources;
  const target = targetOf(ports, autoscaler);
  if (typeof target === 'string') return NOT_MEASURED;
  const { namespace, name } = autoscaler.metadata;
  const { metrics = [] } = autoscaler.spec!;
  const zones = otherZonesOf(records, namespace).filter((zone) => !isZoneLost(records, zone));
  const query = { query: 'metrics', namespace, name } as const;
  const [own, others] = await Promise.all([
    measureHere(ports, autoscaler, target, metrics, clock.wallMs()),
    federation && queryZones({ federation, clock }, zones, query, metricsReport),
  ]);
  if (others === undefined || zones.length === 0) return own;
  // A server's value for an object, or for something outside the cluster, already covers all zones.
  const whole = metrics
    .filter(({ pods }) => pods === undefined)
    .map(metricKey)
    .filter((key) => own.served.includes(key));
  const merged = withRemoteMetrics(own, target, records, others);
  const kept = [...own.exported].filter(([key]) => whole.includes(key));
  return { ...merged, exported: new Map([...merged.exported, ...kept]) };
}

/** This zone's response to the query `metrics`; undefined until it has mirrored the autoscaler. */
export async function answerMetrics(
  ports: MeasurementDependencies,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  nowMs: number,
): Promise<MetricsReport | undefined> {
  const autoscaler = ports.objects.view.get('HorizontalPodAutoscaler', namespace, name);
  if (autoscaler === undefined) return undefined;
  const target = targetOf(ports, autoscaler);
  if (typeof target === 'string') return reportMetrics([], NOT_MEASURED);
  const ofPods = (autoscaler.spec!.metrics ?? []).filter(({ pods }) => pods !== undefined);
  return reportMetrics(target.pods, await measureHere(ports, autoscaler, target, ofPods, nowMs));
}
