// Tracks which upstream DNS servers are unresponsive, so that queries do not wait for them. Pure.

/** How often a query is also sent to an unresponsive server, to detect its recovery. */
const RETRY_MS = 5_000;

export interface ServerHealth {
  /** Servers that answer come first, each group in its own order. */
  readonly sorted: (servers: readonly string[]) => readonly string[];
  readonly isSilent: (server: string) => boolean;
  /** The unresponsive server that is due for a retry. */
  readonly due: (servers: readonly string[], nowMs: number) => string | undefined;
  readonly note: (server: string, isSilent: boolean, nowMs: number) => void;
}

export function createServerHealth(): ServerHealth {
  /** When each unresponsive server is retried. */
  const silent = new Map<string, number>();
  return {
    sorted: (servers) => {
      // The machine's list may have changed.
      for (const server of silent.keys()) if (!servers.includes(server)) silent.delete(server);
      const answering = servers.filter((server) => !silent.has(server));
      return [...answering, ...servers.filter((server) => silent.has(server))];
    },
    isSilent: (server) => silent.has(server),
    due: (servers, nowMs) => {
      const found = servers.find((server) => (silent.get(server) ?? Infinity) <= nowMs);
      if (found !== undefined) silent.set(found, nowMs + RETRY_MS);
      return found;
    },
    note: (server, isSilent, nowMs) => {
      if (!isSilent) silent.delete(server);
      else if (!silent.has(server)) silent.set(server, nowMs + RETRY_MS);
    },
  };
}
