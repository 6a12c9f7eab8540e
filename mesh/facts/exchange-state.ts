// The state of fact gossip: pending pulls, distrusted peers, and the pace of exchanges. Pure.

import type { FactsVersion } from './signed-facts.ts';
import { createRumors, type Rumors } from './rumors.ts';
import type { NodeFacts } from '../mesh.ts';
import type { MeshTiming } from '../timing.ts';
import type { PeerId } from '../transport.ts';

/** These fact keys change all the time and may be seconds old; a change of any other key is urgent. */
const CALM_KEYS: ReadonlySet<string> = new Set(['load', 'allocated']);

/**
 * The number of fast gossip rounds after an urgent change, and of rounds at the usual interval after any other change.
 */
const HOT_ROUNDS = 3;
const WARM_ROUNDS = 5;

/** How many peers are contacted per round while there are changes to spread, and when idle. */
const UPDATE_FANOUT = 3;
const IDLE_FANOUT = 1;

/** Facts that were requested from one peer are not requested from another peer for this long. */
const PULL_TIMEOUT_MS = 500;

/** The most pulls that are remembered; beyond that, some facts may be requested twice. */
const PULLS_LIMIT = 2_048;

/** A peer that sent forged facts is ignored for this long, since each forgery costs a signature check. */
const DISTRUST_MS = 10_000;

/** While facts change rapidly, the hashes of two peers always differ, so buckets are compared only this often. */
const BUSY_COMPARISON_MS = 2_000;

/** Buckets are compared with one peer at a time; after this long, the next comparison may start. */
const COMPARISON_MS = 300;

export interface ExchangeState {
  readonly rumors: Rumors;
  /** Call this when facts changed locally or were received; `isHot` is true if the change is urgent. */
  readonly stir: (isHot: boolean) => void;
  /** Starts a round and returns how many peers to contact. */
  readonly round: (nowMs: number) => number;
  /** The time until the next round. */
  readonly paceMs: (timing: MeshTiming) => number;
  /** The time since the last round. */
  readonly restedMs: (nowMs: number) => number;
  /** Selects the versions that were not just requested from another peer, and notes them as requested from `from`. */
  readonly toPull: (
    have: readonly FactsVersion[],
    from: PeerId,
    nowMs: number,
  ) => readonly FactsVersion[];
  /** Whether to reply to a differing root hash with the hashes of all buckets. */
  readonly mayCompare: (isBusy: boolean, nowMs: number) => boolean;
  /** Whether to continue a comparison that this peer has started. */
  readonly takesComparison: (nowMs: number) => boolean;
  readonly distrust: (peer: PeerId, nowMs: number) => void;
  readonly trusts: (peer: PeerId, nowMs: number) => boolean;
}

/** A starting peer changes many facts in succession. They are spread urgently only once, when it has started. */
export function isUrgent(keys: readonly string[], facts: NodeFacts): boolean {
  if (facts.isStarting === true) return keys.includes('isStarting');
  return keys.some((key) => !CALM_KEYS.has(key));
}

export function createExchangeState(): ExchangeState {
  const rumors = createRumors();
  const asked = new Map<PeerId, { readonly from: PeerId; readonly untilMs: number }>();
  // Bounded by the number of members, since only their links carry facts.
  const distrusted = new Map<PeerId, number>();
  let hotRounds = 0;
  let warmRounds = 0;
  let roundMs = -Infinity;
  let comparedMs = -Infinity;
  let comparingUntilMs = -Infinity;

  return {
    rumors,
    stir: (isHot) => {
      if (isHot) hotRounds = HOT_ROUNDS;
      warmRounds = WARM_ROUNDS;
    },
    round: (nowMs) => {
      if (hotRounds > 0) hotRounds -= 1;
      else if (rumors.isEmpty()) warmRounds = Math.max(0, warmRounds - 1);
      roundMs = nowMs;
      return rumors.isEmpty() ? IDLE_FANOUT : UPDATE_FANOUT;
    },
    paceMs: ({ factsHotMs, factsIntervalMs, factsIdleMs }) => {
      if (hotRounds > 0) return factsHotMs;
      return warmRounds > 0 || !rumors.isEmpty() ? factsIntervalMs : factsIdleMs;
    },
    restedMs: (nowMs) => nowMs - roundMs,
    toPull: (have, from, nowMs) => {
      const fresh = have.filter(({ peer }) => {
        const before = asked.get(peer);
        return before === undefined || before.from === from || before.untilMs <= nowMs;
      });
      for (const { peer } of fresh) {
        asked.delete(peer);
        asked.set(peer, { from, untilMs: nowMs + PULL_TIMEOUT_MS });
      }
      for (const peer of asked.keys()) {
        if (asked.size <= PULLS_LIMIT) break;
        asked.delete(peer);
      }
      return fresh;
    },
    mayCompare: (isBusy, nowMs) => {
      if (nowMs - comparedMs < (isBusy ? BUSY_COMPARISON_MS : COMPARISON_MS)) return false;
      comparedMs = nowMs;
      return true;
    },
    takesComparison: (nowMs) => {
      if (nowMs < comparingUntilMs) return false;
      comparingUntilMs = nowMs + COMPARISON_MS;
      return true;
    },
    distrust: (peer, nowMs) => distrusted.set(peer, nowMs + DISTRUST_MS),
    trusts: (peer, nowMs) => {
      const untilMs = distrusted.get(peer);
      if (untilMs === undefined || untilMs > nowMs) return untilMs === undefined;
      return distrusted.delete(peer);
    },
  };
}
