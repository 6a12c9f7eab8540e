// Limits how fast lost nodes get the taint that lets their pods be replaced. Pure. silence-actor.ts limits deletions.
//
// If few nodes are lost, eviction starts at once. If many are, it is slow, because the cause may be the network. The
// limit applies per failure domain, as in Kubernetes' node lifecycle controller, and with its rates.
//
//   unreachable nodes of a domain        pods of lost nodes
//   fewer than 3, or under a third       are evicted at once
//   a third and more, or all             of one node every 10 s   (--node-eviction-rate, 0.1 a second)
//   55 % and more, but not all           of one node every 100 s  (--secondary-node-eviction-rate, 0.01 a second)
//   all, in every domain                 stay
//
// NotReady is written at once in any case. The first node of a domain is evicted at once as well. Eviction times are
// read from the Nodes themselves, so a new leader continues where the last one stopped.

const SLOW_MS = 10_000;
const SLOWEST_MS = 100_000;

const UNREACHABLE_LEAST = 3;
const UNREACHABLE_SHARE = 1 / 3;
/** The value of Kubernetes' --unhealthy-zone-threshold. */
const SEVERE_SHARE = 0.55;

export interface NodeHealth {
  readonly name: string;
  /** The node's failure domain, whose nodes are likely to fail together. */
  readonly domain: string;
  /** Whether the node's peer is suspected, dead or unknown. */
  readonly isSilent: boolean;
  /**
   * Since when the node has been lost, in milliseconds since the Unix epoch; set only while its pods are not evicted
   * yet.
   */
  readonly waitsSinceMs: number | undefined;
  /** When the node's pods were evicted, in milliseconds since the Unix epoch. */
  readonly evictedMs: number | undefined;
}

export interface EvictionTurn {
  readonly evict: ReadonlySet<string>;
  /** The lost nodes whose pods must wait for eviction. */
  readonly held: readonly string[];
  /** When the next node's pods may be evicted; undefined when none are waiting for their turn. */
  readonly retryAfterMs: number | undefined;
}

/** The time between evictions of two nodes in a domain. */
function intervalMs(nodes: readonly NodeHealth[], isEverywhere: boolean): number {
  const unreachable = nodes.filter(({ isSilent }) => isSilent).length;
  const fraction = unreachable / nodes.length;
  if (unreachable < UNREACHABLE_LEAST || fraction < UNREACHABLE_SHARE) return 0;
  if (fraction === 1) return isEverywhere ? Infinity : SLOW_MS;
  return fraction >= SEVERE_SHARE ? SLOWEST_MS : SLOW_MS;
}

function byDomain(nodes: readonly NodeHealth[]): ReadonlyMap<string, readonly NodeHealth[]> {
  const domains = Map.groupBy(nodes, (node) => node.domain);
  return domains;
}

/** Chooses the lost nodes whose pods are evicted now. */
export function takeTurn(nodes: readonly NodeHealth[], nowMs: number): EvictionTurn {
  const evict = new Set<string>();
  const held: string[] = [];
  let retryAfterMs = Infinity;
  const isEverywhere = nodes.every(({ isSilent }) => isSilent);
  for (const domain of byDomain(nodes).values()) {
    const waiting = domain
      .filter((node) => node.waitsSinceMs !== undefined)
      .sort((a, b) => a.waitsSinceMs! - b.waitsSinceMs! || (a.name < b.name ? -1 : 1));
    const apartMs = intervalMs(domain, isEverywhere);
    // Even if the clock was set back, no node waits longer than the interval.
    const lastMs = Math.max(
      -Infinity,
      ...domain.map((n) => Math.min(n.evictedMs ?? -Infinity, nowMs)),
    );
    const waitMs = apartMs === 0 ? 0 : lastMs + apartMs - nowMs;
    const may =
      apartMs === 0 ? waiting : waitMs > 0 || apartMs === Infinity ? [] : waiting.slice(0, 1);
    for (const { name } of may) evict.add(name);
    const rest = waiting.slice(may.length);
    held.push(...rest.map(({ name }) => name));
    if (rest.length > 0) retryAfterMs = Math.min(retryAfterMs, may.length > 0 ? apartMs : waitMs);
  }
  return { evict, held, retryAfterMs: Number.isFinite(retryAfterMs) ? retryAfterMs : undefined };
}
