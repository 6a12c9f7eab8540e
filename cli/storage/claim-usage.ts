// The used bytes of claims, from the metrics of all peers. The dashboard's page imports this file, too.

import { queryPath, valuesBy, type InstantAnswer } from '../client/instant-query.ts';

/** The used bytes of each claim. */
export const CLAIM_USAGE_PATH = queryPath(
  'max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_used_bytes)',
);

/** By `NAMESPACE/NAME`. */
export const claimUsage = (answer: InstantAnswer | undefined): ReadonlyMap<string, number> =>
  valuesBy(answer, 'namespace', 'persistentvolumeclaim');
