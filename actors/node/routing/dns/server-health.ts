// Tracks which upstream DNS servers are unresponsive, so that queries do not wait for them. Pure.

/** How often a query is also sent to an unresponsive server, to detect its recovery. */
const RETRY_MS = 5_000;

export interface ServerHealth {
  /** Sorts responsive servers before unresponsive servers, keeping the order within each group. */
  readonly sorted: (servers: readonly string[]) => readonly string[];
  readonly isSilent: (server: string) => boolean;
  /** The unresponsive server that is due for a retry. */
  readonly due: (servers: readonly string[], nowMs: number) => string | undefined;
  readonly note: (server: string, isUnreachable: boolean, nowMs: number) => void;
}

export function createServerHealth(): ServerHealth {
  /** When each unresponsive server is retried. */
  const unreachable = new Map<string, number>();
  return {
    sorted: (servers) => {
      // The machine's list may have changed.
      for (const server of unreachable.keys())
        if (!servers.includes(server)) unreachable.delete(server);
      const answering = servers.filter((server) => !unreachable.has(server));
      return [...answering, ...servers.filter((server) => unreachable.has(server))];
    },
    isSilent: (server) => unreachable.has(server),
    due: (servers, nowMs) => {
      const found = servers.find((server) => (unreachable.get(server) ?? Infinity) <= nowMs);
      if (found !== undefined) unreachable.set(found, nowMs + RETRY_MS);
      return found;
    },
    note: (server, isUnreachable, nowMs) => {
      if (!isUnreachable) unreachable.delete(server);
      else if (!unreachable.has(server)) unreachable.set(server, nowMs + RETRY_MS);
    },
  };
}
