// The usage and requests of one resource by the pods of an autoscaler's target, in millicores or bytes.

import type { Container, Pod } from 'kubernetes-types/core/v1.d.ts';
import { podLevelResources, podRequests } from '../../../kinds/pod/pod-requests.ts';
import { quantityMillis, quantityUnits } from '../../../values/quantity.ts';
import type { NodeUsage } from '../../../objects/metrics/node-usage.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The resource to measure, and optionally the only container to measure it for. */
export interface Measure {
  readonly resource: string;
  readonly container?: string | undefined;
}

export interface PodMetric {
  readonly value: number;
  readonly takenAtMs: number;
  readonly windowMs: number;
}

/** Measurements keyed by pod uid. Pods without a measurement are absent. */
export type PodMetrics = ReadonlyMap<string, PodMetric>;

const uidOf = ({ metadata }: Pod): string => metadata?.uid ?? '';

export function podMetrics(
  pods: readonly Pod[],
  usages: ReadonlyMap<string, NodeUsage>,
  { resource, container }: Measure,
): PodMetrics {
  const metrics = new Map<string, PodMetric>();
  for (const pod of pods) {
    const usage = usages.get(pod.spec?.nodeName ?? '');
    const counted = (usage?.pods.get(uidOf(pod)) ?? []).filter(
      ({ name }) => container === undefined || name === container,
    );
    if (usage === undefined || counted.length === 0) continue;
    const value = counted.reduce(
      (sum, { cpuNanoCores, memoryBytes }) =>
        sum + (resource === 'cpu' ? Math.ceil(cpuNanoCores / 1e6) : memoryBytes),
      0,
    );
    metrics.set(uidOf(pod), { value, takenAtMs: usage.takenAtMs, windowMs: usage.windowMs });
  }
  return metrics;
}

/** The containers that run for the pod's whole lifetime. */
export const lasting = ({ spec }: Pod): readonly Container[] => [
  ...(spec?.containers ?? []),
  ...(spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always'),
];

/** The pod's request for the resource, or an error message that names a container without a request. */
export function requestOf(pod: Stored<'Pod'>, { resource, container }: Measure): number | string {
  if (container === undefined && podLevelResources(pod.spec)?.requests !== undefined) {
    const { cpuMillis, memoryBytes } = podRequests(pod);
    return resource === 'cpu' ? cpuMillis : memoryBytes;
  }
  const { name: podName } = pod.metadata;
  const counted = lasting(pod).filter(({ name }) => container === undefined || name === container);
  if (counted.length === 0) return `container ${container} not found in Pod ${podName}`;
  const withoutRequest = counted.find(
    ({ resources }) => resources?.requests?.[resource] === undefined,
  );
  if (withoutRequest !== undefined) {
    return `missing request for ${resource} in container ${withoutRequest.name} of Pod ${podName}`;
  }
  const read = resource === 'cpu' ? quantityMillis : quantityUnits;
  return counted.reduce((sum, { resources }) => sum + read(resources?.requests?.[resource]), 0);
}
