// The forecast of a loss: what would stop and what would be lost. The dashboard's page imports these types, so this file
// imports nothing.

export interface Loss {
  readonly type: 'machine' | 'zone';
  readonly name: string;
}

/**
 * What happens to a workload that has pods there, best first.
 *
 * - `continues`: other replicas serve, and the lost ones are replaced
 * - `shrinks`: other replicas serve, and the lost ones are not replaced
 * - `restarts`: it is down until a replacement runs
 * - `stops`: it is down until a person acts, or the loss ends
 */
export const OUTCOMES = ['continues', 'shrinks', 'restarts', 'stops'] as const;
export type Outcome = (typeof OUTCOMES)[number];

export interface Explained {
  readonly why?: string | undefined;
  readonly remedy?: string | undefined;
  /** Set if work that is under way, such as a first transfer, removes the cause. */
  readonly isTemporary?: boolean | undefined;
}

export interface WorkloadForecast extends Explained {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly outcome: Outcome;
  /** Set if it stops, although an evacuation could move it. */
  readonly isMovable?: true;
  /** Where the replacements would run, and after about how long. */
  readonly to?: readonly string[];
  readonly seconds?: number;
  /** The images of the replacements that only a registry could supply. */
  readonly missingImages?: readonly string[];
}

export interface ClaimForecast extends Explained {
  readonly namespace: string;
  readonly name: string;
  /** If the machine or zone never returned. `recent`: the writes since the last snapshot. */
  readonly loses: 'nothing' | 'recent' | 'all';
}

/** Workloads and claims that are not affected are left out. */
export interface Forecast {
  readonly workloads: readonly WorkloadForecast[];
  readonly claims: readonly ClaimForecast[];
  /** Whether the remaining machines of the zone, or the remaining zones, have a majority of the votes. */
  readonly keepsQuorum: boolean;
}
