// The CPU and memory use of workloads in the last hour, as a few points each, from the metrics of all peers.

import { binaryBytesText } from '../output/amounts.ts';
import type { Workload } from './workloads.ts';

const HOUR_MS = 3_600_000;
const STEP_MS = 120_000;

export interface UsageLine {
  /** The values, the newest last. */
  readonly points: readonly number[];
  /** Such as `250 mCPU` or `340 MiB`. */
  readonly now: string;
}

export interface Usage {
  readonly cpu: UsageLine | undefined;
  readonly memory: UsageLine | undefined;
}

/** The response of Prometheus' API to a range query. */
export interface RangeAnswer {
  /** Names the peers and zones whose series are missing. */
  readonly warnings?: readonly string[];
  readonly data?: {
    readonly result?: readonly {
      readonly metric: Readonly<Record<string, string>>;
      readonly values: readonly (readonly [seconds: number, value: string])[];
    }[];
  };
}

const CPU = 'sum by (namespace, pod) (rate(container_cpu_usage_seconds_total[5m]))';
const MEMORY = 'sum by (namespace, pod) (container_memory_working_set_bytes)';

/**
 * The range queries for CPU and memory. They are aligned, so requests within the same two minutes have the same steps.
 */
export function usagePaths(nowMs: number): readonly [cpu: string, memory: string] {
  const end = Math.floor(nowMs / STEP_MS) * STEP_MS;
  const path = (query: string): string => {
    const form = new URLSearchParams({
      query,
      start: String((end - HOUR_MS) / 1_000),
      end: String(end / 1_000),
      step: String(STEP_MS / 1_000),
    });
    return `/prometheus/api/v1/query_range?${form.toString()}`;
  };
  return [path(CPU), path(MEMORY)];
}

/** Such as `0.4 mCPU`, `250 mCPU` or `1.5 CPU`. */
export function coresText(cores: number): string {
  if (cores >= 1) return `${Number(cores.toFixed(2))} CPU`;
  return `${Number((cores * 1_000).toFixed(cores < 0.01 ? 1 : 0))} mCPU`;
}

type Values = readonly (readonly [seconds: number, value: string])[];
/** The metric values, by namespace and pod. */
export type PodValues = ReadonlyMap<string, Values>;

export const podValues = ({ data }: RangeAnswer): PodValues =>
  new Map(
    (data?.result ?? []).map(({ metric, values }) => [
      `${metric['namespace']}/${metric['pod']}`,
      values,
    ]),
  );

/** The sum over all pods of a workload, at each step that has data. */
function lineOf(
  { namespace, pods }: Workload,
  known: PodValues,
  format: (value: number) => string,
): UsageLine | undefined {
  const sums = new Map<number, number>();
  for (const { name } of pods) {
    for (const [seconds, value] of known.get(`${namespace}/${name}`) ?? []) {
      sums.set(seconds, (sums.get(seconds) ?? 0) + Number(value));
    }
  }
  const points = [...sums].sort(([a], [b]) => a - b).map(([, value]) => value);
  const last = points.at(-1);
  return last === undefined ? undefined : { points, now: format(last) };
}

export const usageOf = (workload: Workload, cpu: PodValues, memory: PodValues): Usage => ({
  cpu: lineOf(workload, cpu, coresText),
  memory: lineOf(workload, memory, binaryBytesText),
});

/** An SVG path from left to right, with zero at the lower edge. */
export function pathOf(points: readonly number[], width: number, height: number): string {
  // A single point would draw nothing.
  if (points.length === 1) return pathOf([...points, ...points], width, height);
  const most = Math.max(...points) || 1;
  const step = width / (points.length - 1);
  const coordinates = points.map(
    (value, at) => `${(at * step).toFixed(1)} ${(height * (1 - value / most)).toFixed(1)}`,
  );
  return `M${coordinates.join('L')}`;
}
