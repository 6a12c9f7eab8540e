// The disk usage of machines and claims, from the metrics of all peers.

/** The response of Prometheus' API to an instant query. */
export interface InstantAnswer {
  readonly data?: {
    readonly result?: readonly {
      readonly metric: Readonly<Record<string, string>>;
      readonly value: readonly [seconds: number, value: string];
    }[];
  };
}

/** Metrics are collected every 30 seconds. */
export const DISK_INTERVAL_MS = 30_000;

/** Images that are mounted read-only are always full. */
const WRITABLE = '{fstype!~"squashfs|erofs|iso9660"}';

const queryPath = (query: string): string =>
  `/prometheus/api/v1/query?${new URLSearchParams({ query }).toString()}`;

/** The used fraction of each machine's fullest file system. */
export const MACHINE_DISKS_PATH = queryPath(
  `max by (zone, node) (1 - node_filesystem_avail_bytes${WRITABLE} / node_filesystem_size_bytes${WRITABLE})`,
);

/** The used bytes of each claim. */
export const CLAIM_USAGE_PATH = queryPath(
  'max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_used_bytes)',
);

/** The values by two labels, as `FIRST/SECOND`. */
const valuesBy = (
  answer: InstantAnswer | undefined,
  first: string,
  second: string,
): ReadonlyMap<string, number> =>
  new Map(
    (answer?.data?.result ?? [])
      .map(({ metric, value }) => [`${metric[first] ?? ''}/${metric[second]}`, +value[1]] as const)
      .filter(([, value]) => Number.isFinite(value)),
  );

export type DiskOf = (zone: string | undefined, machine: string) => number | undefined;

/** Series have the label `zone` only in a federation. */
export function machineDisks(answer: InstantAnswer | undefined): DiskOf {
  const values = valuesBy(answer, 'zone', 'node');
  return (zone, machine) => values.get(`${zone}/${machine}`) ?? values.get(`/${machine}`);
}

/** By `NAMESPACE/NAME`. */
export const claimUsage = (answer: InstantAnswer | undefined): ReadonlyMap<string, number> =>
  valuesBy(answer, 'namespace', 'persistentvolumeclaim');
