// Limits how much gossip from one peer is processed.
//
// The excess is dropped unread, so that no member, broken or hostile, can keep this peer from hearing the others.
// Anti-entropy repeats what was dropped.

import { createTokenBucket, type Rate, type TokenBucket } from './token-bucket.ts';
import type { PeerId } from './transport.ts';

/**
 * The rate limit for gossip from one peer. A peer sends a few messages a second, and tens when a large cluster starts
 * at once.
 */
const MESSAGES: Rate = { burst: 1_000, perSecond: 200 };

/**
 * The byte rate limit for gossip from one peer: enough for several complete comparisons among a few thousand members.
 */
const MESSAGE_BYTES: Rate = { burst: 8 * 1024 * 1024, perSecond: 1024 * 1024 };

/**
 * The rate limit for hints that one peer forwards: below the cluster's budget, so that hints from other peers get
 * through too.
 */
const HINTS: Rate = { burst: 30, perSecond: 15 };

export interface GossipGate {
  readonly admitsMessage: (from: PeerId, bytes: number, nowMs: number) => boolean;
  readonly admitsHint: (from: PeerId, nowMs: number) => boolean;
  /** Call this when a peer's link is lost. A peer that reconnects soon does not get a new budget. */
  readonly linkDown: (peer: PeerId, nowMs: number) => void;
}

interface Allowance {
  readonly messages: TokenBucket;
  readonly bytes: TokenBucket;
  readonly hints: TokenBucket;
}

/** After this long without a link every budget is full again, and the peer can be forgotten. */
const REFILL_MS =
  1_000 *
  Math.max(...[MESSAGES, MESSAGE_BYTES, HINTS].map(({ burst, perSecond }) => burst / perSecond));

/** Holds one entry for each peer that has sent gossip over its current link, or lost its link a moment ago. */
export function createGossipGate(): GossipGate {
  const allowances = new Map<PeerId, Allowance>();
  /** When each peer's link was lost, oldest first. */
  const goneMs = new Map<PeerId, number>();

  const of = (peer: PeerId): Allowance => {
    goneMs.delete(peer);
    return allowances.getOrInsertComputed(peer, () => ({
      messages: createTokenBucket(MESSAGES),
      bytes: createTokenBucket(MESSAGE_BYTES),
      hints: createTokenBucket(HINTS),
    }));
  };

  return {
    admitsMessage: (from, bytes, nowMs) => {
      const allowance = of(from);
      return allowance.messages.take(1, nowMs) && allowance.bytes.take(bytes, nowMs);
    },
    admitsHint: (from, nowMs) => of(from).hints.take(1, nowMs),
    linkDown: (peer, nowMs) => {
      goneMs.delete(peer);
      goneMs.set(peer, nowMs);
      for (const [gone, sinceMs] of goneMs) {
        if (nowMs - sinceMs < REFILL_MS) return;
        goneMs.delete(gone);
        allowances.delete(gone);
      }
    },
  };
}
