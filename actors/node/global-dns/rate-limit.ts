// Response rate limiting (RRL) over UDP, so that forged queries cannot aim the name server at a victim. Pure.

import ipaddr from 'ipaddr.js';

export const RESPONSES_PER_SECOND = 100;
/** Further networks in the same second share one allowance. */
const NETWORKS_LIMIT = 65_536;

/** A truncated response makes a real client ask again over TCP, and is no larger than its query. */
export type RateVerdict = 'answer' | 'truncate' | 'drop';

/** The client's /24 or /56. */
const networkOf = (client: string): string =>
  client.includes(':')
    ? ipaddr.IPv6.parse(client.replace(/%.*/, '')).toByteArray().slice(0, 7).join()
    : client.slice(0, client.lastIndexOf('.'));

export function createRateLimit(perSecond: number): (client: string, nowMs: number) => RateVerdict {
  const counts = new Map<string, number>();
  let second = 0;
  return (client, nowMs) => {
    if (Math.floor(nowMs / 1_000) !== second) counts.clear();
    second = Math.floor(nowMs / 1_000);
    const network = networkOf(client);
    const key = counts.size < NETWORKS_LIMIT || counts.has(network) ? network : '';
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    if (count <= perSecond) return 'answer';
    return count % 2 === 0 ? 'truncate' : 'drop';
  };
}
