// Chooses the upstream DNS servers for names outside the cluster, from the machine's resolver configuration. Pure.

/** The servers that the machine's programs use, and those that a resolver on this machine itself uses. */
export interface MachineResolvers {
  readonly used: readonly string[];
  /** The upstream servers of systemd-resolved; empty on machines without it. */
  readonly behind: readonly string[];
}

const isOnLoopback = (server: string): boolean => server.startsWith('127.') || server === '::1';

/**
 * A resolver on loopback is queried first, since it may know the names of a VPN. Its upstream servers are the fallback
 * when it is down. If it forwards to the cluster's own server, queries would loop, so only its upstream servers are
 * used.
 */
export function upstreamServers(
  { used, behind }: MachineResolvers,
  ownAddress: string,
): readonly string[] {
  const others = (servers: readonly string[]): readonly string[] =>
    servers.filter((server) => server !== ownAddress);
  if (!used.every(isOnLoopback)) return others(used);
  const real = others(behind).filter((server) => !isOnLoopback(server));
  return behind.includes(ownAddress) ? real : [...new Set([...used, ...real])];
}
