// The other ends of this machine's WireGuard link. Pure.

import type { LinkEntries } from './network-links.ts';

/** Keeps the way open through NAT and firewalls. */
const KEEPALIVE_SECONDS = 25;

export interface WirePeer {
  readonly key: string;
  readonly host: string | undefined;
  readonly ranges: readonly string[];
}

/** The kernel only takes packets of a key from the pods of its machine. */
export const wirePeers = (peers: readonly WirePeer[], port: number): LinkEntries =>
  new Map(
    peers.map(({ key, host, ranges }) => {
      const place = host?.includes(':') ? `[${host}]` : host;
      const endpoint = place === undefined ? '' : ` endpoint ${place}:${port}`;
      const words = `allowed-ips ${ranges.join()} persistent-keepalive ${KEEPALIVE_SECONDS}`;
      const put = `wg set skein-wire peer ${key}${endpoint} ${words}`;
      return [`wire ${key}`, { put, drop: `wg set skein-wire peer ${key} remove` }];
    }),
  );

/** A key as others say it is only used when it is one. */
export const isWireKey = (key: string): boolean => /^[A-Za-z0-9+/]{43}=$/.test(key);
