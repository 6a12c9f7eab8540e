// A token bucket: limits a rate by a burst size and a refill per second. Pure.

export interface Rate {
  readonly burst: number;
  readonly perSecond: number;
}

export interface TokenBucket {
  /** Takes `cost` tokens if there are enough. */
  readonly take: (cost: number, nowMs: number) => boolean;
  /** Whether there are `cost` tokens. */
  readonly has: (cost: number, nowMs: number) => boolean;
  /** Takes `cost` tokens, even if that leaves a debt, and returns how long to wait until it is paid. */
  readonly owe: (cost: number, nowMs: number) => number;
  /** Changes the rate at which the bucket fills. */
  readonly refill: (perSecond: number, nowMs: number) => void;
}

/** The bucket starts full. */
export function createTokenBucket(rate: Rate): TokenBucket {
  const { burst } = rate;
  let { perSecond } = rate;
  // Invariant: tokens <= burst; a negative value is a debt.
  let tokens = burst;
  let filledMs = Number.NEGATIVE_INFINITY;

  const fill = (nowMs: number): void => {
    const sinceMs = Math.max(0, nowMs - filledMs);
    tokens = Math.min(burst, tokens + (sinceMs / 1000) * perSecond);
    filledMs = nowMs;
  };
  const has = (cost: number, nowMs: number): boolean => {
    fill(nowMs);
    return tokens >= cost;
  };

  return {
    take: (cost, nowMs) => {
      if (!has(cost, nowMs)) return false;
      tokens -= cost;
      return true;
    },
    has,
    owe: (cost, nowMs) => {
      fill(nowMs);
      tokens -= cost;
      return tokens >= 0 ? 0 : (-tokens / perSecond) * 1000;
    },
    refill: (next, nowMs) => {
      fill(nowMs);
      perSecond = next;
    },
  };
}
