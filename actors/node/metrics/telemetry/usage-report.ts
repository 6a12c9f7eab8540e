// Computes the resource use of a node and its pods from two samples of their counters. Pure.

import { z } from 'zod';

/** One sample of the CPU and memory counters of a node and its containers. */
export interface UsageSample {
  /** When the sample was taken, by a monotonic clock. */
  readonly atMs: number;
  readonly machine: { readonly cpuMs: number; readonly memoryBytes: number };
  readonly containers: readonly {
    readonly podUid: string;
    readonly name: string;
    readonly cpuMs: number;
    readonly memoryBytes: number;
  }[];
}

/** The most containers in a report; others are left out. */
const CONTAINERS_LIMIT = 10_000;

const amount = z.number().nonnegative();
const used = z.object({ cpuNanoCores: amount, memoryBytes: amount });

const reportSchema = z.object({
  /** The age of the second sample when the report was made. */
  ageMs: amount,
  /** The time between the samples. */
  windowMs: amount,
  node: used,
  containers: z
    .array(used.extend({ podUid: z.string().max(128), name: z.string().max(253) }))
    .max(CONTAINERS_LIMIT),
});

export type UsageReport = z.infer<typeof reportSchema>;

/** Checks a report from another peer; undefined when it is invalid. */
export function readUsageReport(value: unknown): UsageReport | undefined {
  const parsed = reportSchema.safeParse(value);
  return parsed.success ? parsed.data : undefined;
}

/**
 * The resource usage between two samples. For a container that started after the first sample, its whole usage counts.
 */
export function usageBetween(first: UsageSample, second: UsageSample): Omit<UsageReport, 'ageMs'> {
  const windowMs = second.atMs - first.atMs;
  const rate = (cpuMs: number): number => Math.round((Math.max(0, cpuMs) * 1e9) / windowMs);
  const keyOf = ({ podUid, name }: { podUid: string; name: string }): string => `${podUid}/${name}`;
  const before = new Map(first.containers.map((one) => [keyOf(one), one.cpuMs]));
  return {
    windowMs,
    node: {
      cpuNanoCores: rate(second.machine.cpuMs - first.machine.cpuMs),
      memoryBytes: second.machine.memoryBytes,
    },
    containers: second.containers.slice(0, CONTAINERS_LIMIT).map((container) => {
      const { podUid, name, cpuMs, memoryBytes } = container;
      const had = before.get(keyOf(container)) ?? 0;
      // A lower value than before means a new instance of the container, whose whole use counts.
      const cpuNanoCores = rate(cpuMs < had ? cpuMs : cpuMs - had);
      return { podUid, name, cpuNanoCores, memoryBytes };
    }),
  };
}
