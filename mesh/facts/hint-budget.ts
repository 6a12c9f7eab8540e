// Limits urgent gossip to a few tens of hints a second from all peers together, as every peer has to handle each. Pure.
//
// Every peer receives every hint, so each counts all hints against one budget for the whole cluster. A peer publishes
// no more than its share of it. If an origin sends more than twice its share, whoever receives the excess drops it and
// does not pass it on. Nothing is lost: exchanges of facts and comparisons of members bring the same a little later.

import { createTokenBucket } from '../token-bucket.ts';
import type { Rate, TokenBucket } from '../token-bucket.ts';

/** The budget of the whole cluster. */
const CLUSTER: Rate = { burst: 40, perSecond: 20 };

/** The budget of one peer: a burst, then an equal part of the cluster's rate, within these limits. */
const SHARE_BURST = 3;
const SHARE_PER_SECOND = { min: 0.1, max: 2.5 };

/** Hints bunch up on their way, and peers disagree on how many members there are, so twice a share is accepted. */
const HEARD_SHARES = 2;

/** The most origins that are remembered. By the time the oldest is dropped, its budget is full again. */
export const ORIGINS_LIMIT = 2_048;

export interface HintBudget {
  /** True when this peer may publish one more hint now, which is then counted. */
  readonly publish: (nowMs: number, clusterSize: number) => boolean;
  /** True when one more hint of this origin may be accepted and passed on now, which is then counted. */
  readonly receive: (origin: string, nowMs: number, clusterSize: number) => boolean;
  /** The number of remembered origins. */
  readonly origins: () => number;
}

export function createHintBudget(): HintBudget {
  const cluster = createTokenBucket(CLUSTER);
  const own = createTokenBucket({ burst: SHARE_BURST, perSecond: SHARE_PER_SECOND.max });
  // Sorted by the last hint, the newest at the end.
  const buckets = new Map<string, TokenBucket>();

  const of = (origin: string): TokenBucket => {
    const known = buckets.get(origin);
    buckets.delete(origin);
    const bucket = known ?? createTokenBucket(heardRate(SHARE_PER_SECOND.max));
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
      share.refill(heardRate(shareOf(clusterSize)).perSecond, nowMs);
      return share.take(1, nowMs) && cluster.take(1, nowMs);
    },
    origins: () => buckets.size,
  };
}

const shareOf = (clusterSize: number): number => {
  const { min, max } = SHARE_PER_SECOND;
  return Math.min(max, Math.max(min, CLUSTER.perSecond / Math.max(1, clusterSize)));
};

const heardRate = (perSecond: number): Rate => ({
  burst: SHARE_BURST * HEARD_SHARES,
  perSecond: perSecond * HEARD_SHARES,
});
