// Limits urgent broadcasts (hints) to a few tens a second in the whole cluster, as every peer must handle each. Pure.
//
// Every peer receives every hint, so each counts all hints against one budget for the whole cluster. A peer publishes
// no more than its share of it. If an origin sends more than twice its share, whoever receives the excess drops it and
// does not pass it on. Nothing is lost: exchanges of facts and comparisons of members bring the same a little later.

import { createTokenBucket, type Rate, type TokenBucket } from '../token-bucket.ts';

/** The hint budget of the whole cluster. */
const CLUSTER: Rate = { burst: 40, perSecond: 20 };

/** The hint budget of one peer: a burst, then an equal part of the cluster's rate, within these limits. */
const SHARE_BURST = 3;
const SHARE_PER_SECOND = { min: 0.1, max: 2.5 };

/** Hints bunch up in transit, and peers disagree on the member count, so receivers accept twice an origin's share. */
const RECEIVED_SHARES = 2;

/** The most origins that are tracked. By the time the oldest origin is dropped, its budget is full again. */
export const ORIGINS_LIMIT = 2_048;

export interface HintBudget {
  /** True if this peer may publish a hint now. The hint is then charged to the budget. */
  readonly publish: (nowMs: number, clusterSize: number) => boolean;
  /** True if a hint of this origin may be accepted and forwarded now. The hint is then charged to the budget. */
  readonly receive: (origin: string, nowMs: number, clusterSize: number) => boolean;
  /** The number of remembered origins. */
  readonly origins: () => number;
}

export function createHintBudget(): HintBudget {
  const cluster = createTokenBucket(CLUSTER);
  const own = createTokenBucket({ burst: SHARE_BURST, perSecond: SHARE_PER_SECOND.max });
  // Ordered by the time of each origin's last hint, the newest at the end.
  const buckets = new Map<string, TokenBucket>();

  const of = (origin: string): TokenBucket => {
    const known = buckets.get(origin);
    buckets.delete(origin);
    const bucket = known ?? createTokenBucket(receivedRate(SHARE_PER_SECOND.max));
    buckets.set(origin, bucket);
    for (const oldest of buckets.keys()) {
      if (buckets.size <= ORIGINS_LIMIT) break;
      buckets.delete(oldest);
    }
    return bucket;
  };

  return {
    publish: (nowMs, clusterSize) => {
      own.refill(shareOf(clusterSize), nowMs);
      return cluster.has(1, nowMs) && own.take(1, nowMs) && cluster.take(1, nowMs);
    },
    receive: (origin, nowMs, clusterSize) => {
      // A hint beyond the cluster's budget is not counted for its origin either.
      if (!cluster.has(1, nowMs)) return false;
      const share = of(origin);
      share.refill(receivedRate(shareOf(clusterSize)).perSecond, nowMs);
      return share.take(1, nowMs) && cluster.take(1, nowMs);
    },
    origins: () => buckets.size,
  };
}

const shareOf = (clusterSize: number): number => {
  const { min, max } = SHARE_PER_SECOND;
  return Math.min(max, Math.max(min, CLUSTER.perSecond / Math.max(1, clusterSize)));
};

const receivedRate = (perSecond: number): Rate => ({
  burst: SHARE_BURST * RECEIVED_SHARES,
  perSecond: perSecond * RECEIVED_SHARES,
});
