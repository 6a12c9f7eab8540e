// Which addresses a Service cannot have as an external IP, because they belong to something else in the cluster. Pure.

import { cidrContains, parseAddress, parseCidr } from '../../values/cidr.ts';
import { isInPool } from './address-pool.ts';
import type { ZoneNetwork } from './zone-network.ts';

export function isWithin(ranges: readonly string[], text: string): boolean {
  const address = parseAddress(text);
  const single = address && { address, bits: address.toByteArray().length * 8 };
  return ranges.some((range) => {
    const outer = parseCidr(range);
    return single !== undefined && outer !== undefined && cidrContains(outer, single);
  });
}

/**
 * Names the zone's range (Services, pods or load balancer pool) that contains the address; undefined if no range does.
 * Machine addresses are not covered: they are shared port by port.
 */
export function rangeOwnerOf(address: string, network: ZoneNetwork): string | undefined {
  if (isWithin(network.services, address)) return 'the cluster addresses of Services';
  if (isWithin(network.pods, address)) return 'the addresses of pods';
  return isInPool(network.pool, address) ? 'the pool for load balancers' : undefined;
}
