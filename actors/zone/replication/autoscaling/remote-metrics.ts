// The pods of an autoscaler's target in other zones, and their metrics: the response to the query `metrics`, and how the
// home zone merges the responses with its own measurements. Pure.

import type { Container, Pod } from 'kubernetes-types/core/v1.d.ts';
import { z } from 'zod';
import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { countsOf } from '../../../objects/federation/zone-records.ts';
import type { ZoneResponses } from '../../../objects/federation/zone-queries.ts';
import type { NodeUsage } from '../../../objects/metrics/node-usage.ts';
import { parseQuantity } from '../../../values/quantity.ts';
import type { CurrentMetric, CurrentMetrics } from './metrics-now.ts';
import { lasting } from './pod-metrics.ts';
import type { ScaleTarget } from './scale-target.ts';

/** The most pods that a zone reports for one autoscaler. */
const PODS_LIMIT = 5_000;

export interface Measured {
  readonly usages: ReadonlyMap<string, NodeUsage>;
  readonly exported: CurrentMetrics;
  /** The target's pods in other zones. Those of a zone that did not respond have no metrics. */
  readonly remotePods?: readonly Stored<'Pod'>[];
}

const text = z.string().max(253);
const amount = z.number().min(0).max(Number.MAX_SAFE_INTEGER);
const value = z.number().min(-1e30).max(1e30);
const quantity = text.refine((one) => parseQuantity(one) !== undefined);
const requests = z.record(text, quantity);

export const metricsReport = z.object({
  pods: z
    .array(
      z.object({
        name: text,
        phase: text,
        startTime: text.optional(),
        ready: z.object({ status: text, lastTransitionTime: text.default('') }).optional(),
        requests: requests.optional(),
        containers: z.array(z.object({ name: text, requests })),
        usage: z
          .object({
            takenAtMs: amount,
            windowMs: amount,
            containers: z.array(
              z.object({ name: text, cpuNanoCores: amount, memoryBytes: amount }),
            ),
          })
          .optional(),
      }),
    )
    .max(PODS_LIMIT),
  /** By `metricKey`: the sum, and the value of each pod. */
  exported: z.array(z.tuple([z.string(), value, z.array(z.tuple([text, value]))])).max(100),
});
export type MetricsReport = z.infer<typeof metricsReport>;

/** This zone's response. */
export function reportMetrics(pods: readonly Pod[], { usages, exported }: Measured): MetricsReport {
  return {
    pods: pods.slice(0, PODS_LIMIT).map((pod) => {
      const { metadata, spec, status } = pod;
      const node = usages.get(spec?.nodeName ?? '');
      const used = node?.pods.get(metadata?.uid ?? '');
      const ready = findCondition(status?.conditions, 'Ready');
      const whole = (spec as Pick<Container, 'resources'> | undefined)?.resources?.requests;
      return {
        name: metadata?.name ?? '',
        phase: status?.phase ?? 'Pending',
        ...(status?.startTime !== undefined && { startTime: status.startTime }),
        ...(ready && {
          ready: { status: ready.status, lastTransitionTime: ready.lastTransitionTime ?? '' },
        }),
        ...(whole && { requests: whole }),
        containers: lasting(pod).map(({ name, resources }) => ({
          name,
          requests: resources?.requests ?? {},
        })),
        ...(node &&
          used && {
            usage: { takenAtMs: node.takenAtMs, windowMs: node.windowMs, containers: [...used] },
          }),
      };
    }),
    exported: [...exported].flatMap(([key, metric]): MetricsReport['exported'] =>
      typeof metric === 'string' ? [] : [[key, metric.sum, [...metric.pods].slice(0, PODS_LIMIT)]],
    ),
  };
}

/** A reported pod, on a node of its own. The id is ZONE/NAME, which no local pod or node has. */
function podOf(id: string, pod: MetricsReport['pods'][number]): Stored<'Pod'> {
  const { phase, startTime, ready } = pod;
  const containers = pod.containers.map(({ name, ...resources }) => ({ name, resources }));
  const whole = pod.requests && { resources: { requests: pod.requests } };
  return {
    metadata: { name: id, namespace: '', uid: id },
    spec: { nodeName: id, containers, ...whole },
    status: {
      phase,
      ...(startTime !== undefined && { startTime }),
      conditions: ready === undefined ? [] : [{ type: 'Ready', ...ready }],
    },
  };
}

function addExported(
  exported: Map<string, CurrentMetric | string>,
  zone: string,
  report: MetricsReport,
): void {
  for (const [key, sum, pods] of report.exported) {
    const known = exported.get(key);
    const before = typeof known === 'object' ? known : { pods: [], sum: 0 };
    const named = pods.map(([name, one]) => [`${zone}/${name}`, one] as const);
    exported.set(key, { pods: new Map([...before.pods, ...named]), sum: before.sum + sum });
  }
}

export function withRemoteMetrics(
  own: Measured,
  { kind, object }: ScaleTarget,
  records: Pick<StoreView, 'get'>,
  { responses, missing }: ZoneResponses<MetricsReport>,
): Measured {
  const usages = new Map(own.usages);
  const exported = new Map(own.exported);
  const remotePods: Stored<'Pod'>[] = [];
  for (const [zone, report] of responses) {
    addExported(exported, zone, report);
    for (const pod of report.pods) {
      const id = `${zone}/${pod.name}`;
      remotePods.push(podOf(id, pod));
      if (pod.usage === undefined) continue;
      const { containers, ...times } = pod.usage;
      const node = { cpuNanoCores: 0, memoryBytes: 0 };
      usages.set(id, { ...times, node, pods: new Map([[id, containers]]) });
    }
  }
  const { metadata, spec } = object as Stored<'Deployment'>;
  const { namespace, name } = metadata;
  const countsIn = (zone: string) =>
    kind.id === 'Deployment'
      ? countsOf(records, zone, { resource: 'deployments', namespace, name })
      : undefined;
  const unmeasured = missing.flatMap((zone) =>
    Array.from(
      { length: Math.min(PODS_LIMIT, countsIn(zone)?.replicas ?? 0) },
      (_, at): Stored<'Pod'> => {
        const id = `${zone}/${at}`;
        return {
          metadata: { name: id, namespace: '', uid: id },
          spec: { ...spec!.template.spec!, nodeName: id },
          status: { phase: 'Running' },
        };
      },
    ),
  );
  for (const [key, metric] of unmeasured.length > 0 ? exported : []) {
    if (typeof metric === 'object') exported.set(key, { ...metric, isPartial: true });
  }
  return { usages, exported, remotePods: [...remotePods, ...unmeasured] };
}
