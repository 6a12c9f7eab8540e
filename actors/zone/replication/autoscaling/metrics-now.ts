// What the metrics that an autoscaler names are now, whoever has told it.

import type { MetricSpec } from 'kubernetes-types/autoscaling/v2.d.ts';

/** Larger values count as this one, so that nothing that is computed from them is infinite. */
const VALUE_LIMIT = Number.MAX_SAFE_INTEGER;

/** For each pod by name, and for all together. */
export interface MetricNow {
  readonly pods: ReadonlyMap<string, number>;
  readonly sum: number;
}

/** By `metricKey`. A text says why a server gave no value; what nobody has is missing. */
export type MetricsNow = ReadonlyMap<string, MetricNow | string>;

/** Without the target, so a value still counts if that has changed while it was read. */
export const metricKey = ({ type, pods, object, external }: MetricSpec): string =>
  JSON.stringify([type, (pods ?? object ?? external)?.metric, object?.describedObject]);

/** Of values with the name of their pod, which is empty where they have none. */
export function summedUp(values: readonly (readonly [pod: string, value: number])[]): MetricNow {
  const pods = new Map<string, number>();
  let sum = 0;
  for (const [pod, told] of values) {
    const value = Math.max(-VALUE_LIMIT, Math.min(VALUE_LIMIT, told));
    pods.set(pod, (pods.get(pod) ?? 0) + value);
    sum += value;
  }
  return { pods, sum };
}
