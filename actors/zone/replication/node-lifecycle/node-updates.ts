// Decides which Node updates the leader must write now, from the peers' status in the mesh. Pure.

import type { MemberStatus } from '../../../../mesh/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { takeTurn, type NodeHealth } from './eviction-rate-limit.ts';
import { evictedSinceMs, isLost, evaluateNode, lostSinceMs } from './node-health.ts';

/** The label with a node's failure domain inside the zone. */
const DOMAIN_LABEL = 'topology.kubernetes.io/zone';

/**
 * `hold`: the node is lost, but its pods stay until the rate limit allows `evict`. `await`: the node is lost, but its
 * peer announced a restart, so its pods stay until the announced time is over.
 */
export type NodeVerdict = 'lose' | 'hold' | 'await' | 'evict' | 'return';

export interface NodeCase {
  readonly node: Stored<'Node'>;
  /** The peer's status in the mesh; undefined while this leader is new and has no information about the peer. */
  readonly status: MemberStatus | 'unknown' | undefined;
  /** The node's peer has stopped, and announced that it returns within this many milliseconds. */
  readonly returnsWithinMs?: number | undefined;
  /** The decision that is being written. */
  readonly onItsWay: NodeVerdict | undefined;
}

export interface NodeVerdicts {
  readonly verdicts: readonly { readonly node: Stored<'Node'>; readonly verdict: NodeVerdict }[];
  /** How many lost nodes keep their pods for now. */
  readonly held: number;
  /** The delay until the pods of the next lost node may be evicted. */
  readonly retryAfterMs: number | undefined;
}

/** `nowMs` is the time since the Unix epoch. */
export function evaluateNodes(cases: readonly NodeCase[], nowMs: number): NodeVerdicts {
  const { evict, held, retryAfterMs } = takeTurn(
    cases.map((one) => healthOf(one, nowMs)),
    nowMs,
  );
  const verdicts = cases.flatMap((one) => {
    const verdict = verdictOn(one, evict, returnsInMs(one, nowMs) !== undefined);
    return verdict === undefined ? [] : [{ node: one.node, verdict }];
  });
  const waits = [retryAfterMs, ...cases.map((one) => returnsInMs(one, nowMs))];
  const nextMs = Math.min(...waits.map((ms) => ms ?? Infinity));
  return {
    verdicts,
    held: held.length,
    retryAfterMs: Number.isFinite(nextMs) ? nextMs : undefined,
  };
}

const nameOf = (node: Stored<'Node'>): string => node.metadata.name;

/** A peer that left announced its departure, so its pods can be evicted at once. */
const isGone = (status: NodeCase['status']): boolean => status === 'dead' || status === 'unknown';

function verdictOn(
  { node, status, onItsWay }: NodeCase,
  evict: ReadonlySet<string>,
  isReturning: boolean,
): NodeVerdict | undefined {
  if (onItsWay !== undefined || status === undefined) return undefined;
  const isItsTurn = status === 'left' || evict.has(nameOf(node));
  const verdict = evaluateNode(node, status);
  if (verdict === 'return') return 'return';
  if (verdict === 'lose') return isReturning ? 'await' : isItsTurn ? 'lose' : 'hold';
  const isWaiting = isLost(node) && evictedSinceMs(node) === undefined;
  return isWaiting && isItsTurn ? 'evict' : undefined;
}

/** The time that a peer still has to return, if it announced that it would; undefined once that time is over. */
function returnsInMs(
  { node, status, returnsWithinMs = 0 }: NodeCase,
  nowMs: number,
): number | undefined {
  if (status !== 'dead' || evictedSinceMs(node) !== undefined) return undefined;
  // Counts from the loss as recorded in the store, so that a new leader continues the count. A clock that was set back
  // gives no more time.
  const leftMs = returnsWithinMs - Math.abs(nowMs - (lostSinceMs(node) ?? nowMs));
  return leftMs > 0 ? leftMs : undefined;
}

function healthOf(one: NodeCase, nowMs: number): NodeHealth {
  const { node, status, onItsWay } = one;
  const isReturning = returnsInMs(one, nowMs) !== undefined;
  const isEvicting = onItsWay === 'lose' || onItsWay === 'evict';
  const evictedMs = isEvicting ? nowMs : evictedSinceMs(node);
  const isWaiting =
    onItsWay === undefined && isGone(status) && evictedMs === undefined && !isReturning;
  return {
    name: nameOf(node),
    domain: node.metadata.labels?.[DOMAIN_LABEL] ?? '',
    isSilent: status !== 'alive' && status !== 'left' && !isReturning,
    waitsSinceMs: isWaiting ? (lostSinceMs(node) ?? nowMs) : undefined,
    evictedMs,
  };
}
