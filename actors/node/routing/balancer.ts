// The load balancer: the order in which a route's endpoints are tried, round robin or by client address.

import { hash32 } from '../../kinds/values/stable-hash.ts';
import { DEFAULT_AFFINITY_SECONDS, type Endpoint, type Route } from './route-table.ts';

/** How many clients are remembered per route. The most recent stay; the others are routed by their hash. */
const CLIENTS_LIMIT = 65_536;

export interface Balancer {
  /**
   * All endpoints, in the order in which to try them for a connection from `client`. `nowMs` is monotonic. With session
   * affinity a client returns to its previous endpoint, even if endpoints have been added since.
   */
  readonly order: (
    route: Pick<Route, 'key' | 'isSticky' | 'staySeconds' | 'endpoints'>,
    client: string,
    nowMs: number,
  ) => readonly Endpoint[];
  /** Drops what is remembered of a route that no longer exists. */
  readonly forget: (route: string) => void;
}

interface AffinityEntry {
  readonly identity: string;
  readonly untilMs: number;
}

export function createBalancer(): Balancer {
  const turns = new Map<string, number>();
  const stays = new Map<string, Map<string, AffinityEntry>>();
  return {
    order: ({ key, isSticky, staySeconds, endpoints }, client, nowMs) => {
      if (endpoints.length === 0) return [];
      if (!isSticky) {
        const turn = (turns.get(key) ?? 0) % endpoints.length;
        turns.set(key, turn + 1);
        return [...endpoints.slice(turn), ...endpoints.slice(0, turn)];
      }
      const clients = stays.getOrInsertComputed(key, () => new Map<string, AffinityEntry>());
      const last = clients.get(client);
      const known = last !== undefined && nowMs < last.untilMs ? last.identity : undefined;
      // A shorter affinity timeout means that the user wants clients to be rebalanced when it expires.
      const isShort = staySeconds < DEFAULT_AFFINITY_SECONDS;
      const order = byAffinity(endpoints, isShort ? `${client} ${nowMs}` : client);
      const first = order.find((endpoint) => identityOf(endpoint) === known) ?? order[0]!;
      // Move the client to the end, since the first entry is evicted when the map is full.
      clients.delete(client);
      if (clients.size === CLIENTS_LIMIT) clients.delete(clients.keys().next().value!);
      clients.set(client, { identity: identityOf(first), untilMs: nowMs + staySeconds * 1_000 });
      return [first, ...order.filter((endpoint) => endpoint !== first)];
    },
    forget: (route) => {
      turns.delete(route);
      stays.delete(route);
    },
  };
}

const identityOf = (endpoint: Endpoint): string =>
  'podUid' in endpoint ? endpoint.podUid : endpoint.address;

/**
 * Rendezvous hashing: every peer chooses the same endpoint without any memory, and when one disappears, only its own
 * clients move.
 */
export function byAffinity<E extends Endpoint>(
  endpoints: readonly E[],
  client: string,
): readonly E[] {
  return endpoints
    .map((endpoint) => ({ endpoint, rank: hash32(`${identityOf(endpoint)} ${client}`) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ endpoint }) => endpoint);
}
