// The current values of the metrics that an autoscaler names, from any source.

import type { MetricSpec } from 'kubernetes-types/autoscaling/v2.d.ts';

/** Larger values are clamped to this, so that nothing computed from them is infinite. */
const VALUE_LIMIT = Number.MAX_SAFE_INTEGER;

/** A metric's current value for each pod by name, and the total over all pods. */
export interface CurrentMetric {
  readonly pods: ReadonlyMap<string, number>;
  readonly sum: number;
  /** Set if the values of some zone are missing from the sum. */
  readonly isPartial?: true;
}

/**
 * Metric values keyed by `metricKey`. A string is the reason why a server returned no value; a metric that no source
 * provides is absent.
 */
export type CurrentMetrics = ReadonlyMap<string, CurrentMetric | string>;

/** The key omits the target, so a value still counts if the target changed while it was read. */
export const metricKey = ({ type, pods, object, external }: MetricSpec): string =>
  JSON.stringify([type, (pods ?? object ?? external)?.metric, object?.describedObject]);

/** Sums values that are paired with the name of their pod, which is empty if they have none. */
export function sumMetric(
  values: readonly (readonly [pod: string, value: number])[],
): CurrentMetric {
  const pods = new Map<string, number>();
  let sum = 0;
  for (const [pod, reported] of values) {
    const value = Math.max(-VALUE_LIMIT, Math.min(VALUE_LIMIT, reported));
    pods.set(pod, (pods.get(pod) ?? 0) + value);
    sum += value;
  }
  return { pods, sum };
}
