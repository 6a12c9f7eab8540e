// Validates changes to the zone's network settings. Pure.

import { z } from 'zod';
import type { RecordRule } from '../store/proposed-writes.ts';
import { isInPool, poolProblem } from './address-pool.ts';
import { POD_RANGES_DUTY } from './node-ranges.ts';
import { contains, doOverlap, rangeProblem } from './range-rules.ts';
import { networkKey, type ZoneNetwork } from './zone-network.ts';

/** The API resource through which users change the settings. */
export const NETWORKS = 'networks';

/**
 * The allowed range for the pod traffic port. Lower ports are privileged, and the two ports after the chosen port are
 * used too.
 */
const PORTS = { least: 1_024, most: 65_533 };
/** UDP ports that peers already use: for the mesh, and to agree which peer owns a machine's kernel rules. */
const TAKEN_PORTS = [7_460, 7_479];
export const RANGES_LIMIT = 64;

const ranges = z.array(z.string().max(64)).max(RANGES_LIMIT);

/** What users send: only the fields to change. */
export const networkChange = z.strictObject({
  services: ranges.optional(),
  pods: ranges.optional(),
  growsPods: z.boolean().optional(),
  trustsLan: z.boolean().optional(),
  podPort: z.number().int().min(PORTS.least).max(PORTS.most).optional(),
  pool: ranges.optional(),
  loadBalancers: z.enum(['skein', 'others']).optional(),
  publishOn: z.enum(['all', 'primary']).optional(),
});

/** The addresses that are already in use. */
export interface HeldAddresses {
  /** The names of nodes by their ranges. */
  readonly nodes: ReadonlyMap<string, string>;
  /** The names of nodes by the addresses of their machines. */
  readonly machines: ReadonlyMap<string, string>;
  /** Services, as NAMESPACE/NAME, by their addresses of the pool. */
  readonly pool: ReadonlyMap<string, string>;
  /** Ranges that were added for Services, as ServiceCIDRs. */
  readonly services: readonly string[];
}

/** Returns the reason for a refusal, a sentence that says what to do; undefined when the change is fine. */
export function refuseChange(
  old: ZoneNetwork,
  next: ZoneNetwork,
  held: HeldAddresses,
): string | undefined {
  if (old.services.join() !== next.services.join()) {
    return `the Service range ${old.services.join(', ')} cannot be changed, because Services have addresses in it and certificates contain the API's address: for another range, create a new cluster with skein up --service-range RANGE`;
  }
  const problem = rangeProblem(next) ?? poolProblem(next);
  if (problem !== undefined) return problem;
  const taken = TAKEN_PORTS.find((port) => next.podPort <= port && port <= next.podPort + 2);
  if (taken !== undefined && next.podPort !== old.podPort) {
    return `pods need the UDP ports ${next.podPort} to ${next.podPort + 2}, but peers already use ${taken}: choose another, such as 8472`;
  }
  const more = next.pods.filter((range) => !old.pods.includes(range));
  const added = held.services.find((range) => more.some((one) => doOverlap(range, one)));
  if (added !== undefined) {
    return `a ServiceCIDR uses ${added} for Services: choose a pod range that does not overlap it`;
  }
  for (const [address, node] of held.machines) {
    const own = `${address}/${address.includes(':') ? 128 : 32}`;
    const met = next.pods.find((range) => !old.pods.includes(range) && contains(range, own));
    if (met !== undefined) {
      return `${met} contains ${address}, the address of ${node}, which would become unreachable: choose a range that contains no machine`;
    }
    if (isInPool(next.pool, address) && !isInPool(old.pool, address)) {
      return `the pool contains ${address}, the address of ${node}: choose only unused addresses`;
    }
  }
  for (const [range, node] of held.nodes) {
    if (!next.pods.some((whole) => contains(whole, range))) {
      return `${range} belongs to ${node}, whose pods have addresses in it: keep the current range and list the new one after it`;
    }
  }
  for (const [address, service] of held.pool) {
    if (!isInPool(next.pool, address)) {
      return `${address} belongs to the Service ${service}: delete that first, or leave the address in the pool`;
    }
  }
  return undefined;
}

/** Only authorised users, the peer that bootstraps the zone and the duty that adds pod ranges may change the settings. */
export const networkRule: RecordRule = {
  prefix: networkKey,
  refuse: (_record, { behalf }) =>
    (behalf?.type === 'user' &&
      behalf.action.resource === NETWORKS &&
      behalf.action.verb === 'create') ||
    (behalf?.type === 'duty' && behalf.duty === POD_RANGES_DUTY)
      ? undefined
      : 'network settings can be changed only through their resource',
};
