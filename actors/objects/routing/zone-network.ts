// A zone's network settings: the Service and pod ranges, and how packets travel between machines. Pure.

import { z } from 'zod';
import { defineRecord, type RecordValue, type StoreView } from '../../../consensus/index.ts';
import { addressAt, formatAddress, parseCidr } from '../../values/cidr.ts';

/**
 * The key of the settings. They are written when the zone is bootstrapped, and later by users who may change networks.
 */
export const networkKey = '/skein/network';

const zoneNetworkSchema = z.object({
  /** The cluster IP ranges, the primary family first. They never change. */
  services: z.array(z.string()),
  /** The ranges from which each node's pod CIDR is allocated. */
  pods: z.array(z.string()),
  /** Whether the zone adds pod ranges by itself. Earlier releases did not store it: read it with `growsPodRanges`. */
  growsPods: z.boolean().optional(),
  /** Whether pod traffic may cross the LAN unencrypted. */
  trustsLan: z.boolean(),
  /** The UDP port for pod traffic between machines. */
  podPort: z.number(),
  /**
   * Addresses and ranges for Services of type LoadBalancer. If the pool is empty, these Services get the machines'
   * addresses.
   */
  pool: z.array(z.string()),
  /**
   * Which controller assigns addresses to LoadBalancer Services that name no class: Skein's, or a controller that users
   * installed.
   */
  loadBalancers: z.enum(['skein', 'others']),
  /**
   * Whether published ports answer at all addresses of a machine, or only at the primary ones, which its Node has. A
   * zone that an earlier release created lacks the field, which means `primary`.
   */
  publishOn: z.enum(['all', 'primary']).optional(),
});
export type ZoneNetwork = RecordValue<typeof zoneNetworkSchema>;

/** The settings of a zone that has none stored. They match the first release. */
export const FIRST_NETWORK: ZoneNetwork = {
  services: ['10.96.0.0/12'],
  pods: ['10.244.0.0/16'],
  trustsLan: false,
  podPort: 7480,
  pool: [],
  loadBalancers: 'skein',
};

export const networkRecord = defineRecord<Partial<ZoneNetwork>>(
  networkKey,
  zoneNetworkSchema.partial() as z.ZodType<Partial<ZoneNetwork>>,
);

export function networkOf(records: Pick<StoreView, 'get'>): ZoneNetwork {
  const stored = networkRecord.read(records);
  return stored === undefined ? FIRST_NETWORK : { ...FIRST_NETWORK, ...stored };
}

/** The address of the Service `kubernetes`, by which containers reach the API. */
export const apiAddressOf = (network: ZoneNetwork): string => serviceAddress(network, 1);

/** The address of the cluster's DNS server. */
export const dnsAddressOf = (network: ZoneNetwork): string => serviceAddress(network, 10);

const serviceAddress = ({ services }: ZoneNetwork, index: number): string =>
  formatAddress(addressAt(parseCidr(services[0]!)!, index));
