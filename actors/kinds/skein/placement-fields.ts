// The fields of Placement: over which zones a namespace is spread, and how its replicas are distributed.

import type { Condition, ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';

export interface PlacementSpec {
  /** The zones that have the namespace; absent or empty: all. */
  zones?: string[];
  /** Where the next replica goes: where it costs least, where fewest run, or to the first listed zone with capacity. */
  prefer?: 'cheapest' | 'even' | 'order';
  /** The minimum number of zones with a replica, for workloads with two or more replicas. */
  atLeast?: number;
  /** Whether workloads with geo-replicated claims fail over from a lost zone automatically. */
  singleWriters?: 'stay' | 'move';
  /** The most writes that an automatic failover may lose, as a duration such as `90s`; absent: 60 s. */
  maxDataLoss?: string;
  /** Whether running replicas move when that saves enough. */
  rebalance?: 'never' | 'slowly';
  /** Whether Jobs run in the cheapest zone, and CronJobs follow the home zone; absent: `home`. */
  jobs?: 'home' | 'anywhere';
  /** In the unit of the nodes' prices; absent: no limit. */
  budgetPerHour?: number;
}

export interface PlacementStatus {
  observedGeneration?: number;
  /** The home zone, which accepts writes for the namespace. */
  home?: string;
  conditions?: Condition[];
}

export interface Placement {
  apiVersion?: 'skein.dev/v1';
  kind?: 'Placement';
  metadata?: ObjectMeta;
  spec?: PlacementSpec;
  status?: PlacementStatus;
}
