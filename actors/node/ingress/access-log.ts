// The proxy's access log: the configuration that sends each request to the peer, and the lines that users read. Pure.

import { FAILURE_RULE, LOG_FORMAT_RULES } from '../../objects/ingress/failed-requests.ts';

const RING = 'access';

/** The peer listens here. */
export const ACCESS_SOCKET = 'access.sock';

/** The proxy never waits for the peer. While that is down, the ring keeps the last 15,000 requests or so. */
export const ACCESS_RING: readonly string[] = [
  `ring ${RING}`,
  '  format raw',
  '  size 2097152',
  '  timeout connect 1s',
  '  timeout server 24d',
  `  server peer unix@${ACCESS_SOCKET}`,
];

export const logRules = (hasAccessLog: boolean): readonly string[] => [
  FAILURE_RULE,
  hasAccessLog ? `log ring@${RING} len 700 format raw local0` : 'option dontlog-normal',
  ...LOG_FORMAT_RULES,
];

export interface LoggedRequest {
  readonly endMs: number;
  /** Of the server; `-` if the proxy has answered. */
  readonly address: string;
  /** Such as `192.0.2.7 GET shop.example.org/cart 200 12ms`. */
  readonly text: string;
}

/** The requests in these lines of the proxy, by section. As in nginx, 499 means that the client has left. */
export function parseRequests(lines: readonly string[]): ReadonlyMap<string, LoggedRequest[]> {
  const bySection = new Map<string, LoggedRequest[]>();
  for (const line of lines) {
    const [time, , section, address, code, state, duration, method, path, client, host] =
      line.split(' ');
    if (host === undefined) continue;
    const durationMs = Math.max(0, Number(duration));
    const status = /^C[HCQ]/.test(state!) ? 499 : code;
    bySection
      .getOrInsertComputed(section!, () => [])
      .push({
        endMs: Number(time) + durationMs,
        address: address!,
        text: `${client} ${method} ${host}${path} ${status} ${durationMs}ms`,
      });
  }
  return bySection;
}
