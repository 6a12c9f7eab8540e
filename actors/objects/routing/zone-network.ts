// A zone's network settings: the Service and pod ranges, and how packets travel between machines. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import { addressAt, formatAddress, parseCidr } from '../../values/cidr.ts';

/**
 * The key of the settings. They are written when the zone is bootstrapped, and later by users who may change networks.
 */
export const networkKey = '/skein/network';

export interface ZoneNetwork {
  /** The cluster IP ranges, the primary family first. They never change. */
  readonly services: readonly string[];
  /** The ranges from which each node's pod CIDR is allocated. */
  readonly pods: readonly string[];
  /** Whether the zone adds pod ranges by itself. Earlier releases did not store it: read it with `growsPodRanges`. */
  readonly growsPods?: boolean | undefined;
  /** Whether pod traffic may cross the LAN unencrypted. */
  readonly trustsLan: boolean;
  /** The UDP port for pod traffic between machines. */
  readonly podPort: number;
  /**
   * Addresses and ranges for Services of type LoadBalancer. If the pool is empty, these Services get the machines'
   * addresses.
   */
  readonly pool: readonly string[];
  /**
   * Which controller assigns addresses to LoadBalancer Services that name no class: Skein's, or a controller that users
   * installed.
   */
  readonly loadBalancers: 'skein' | 'others';
}

/** The settings of a zone that has none stored. They match the first release. */
export const FIRST_NETWORK: ZoneNetwork = {
  services: ['10.96.0.0/12'],
  pods: ['10.244.0.0/16'],
  trustsLan: false,
  podPort: 7480,
  pool: [],
  loadBalancers: 'skein',
};

export function networkOf(records: Pick<StoreView, 'get'>): ZoneNetwork {
  const kv = records.get(networkKey);
  if (kv === undefined) return FIRST_NETWORK;
  return { ...FIRST_NETWORK, ...(JSON.parse(kv.value) as Partial<ZoneNetwork>) };
}

/** The address of the Service `kubernetes`, by which containers reach the API. */
export const apiAddressOf = (network: ZoneNetwork): string => serviceAddress(network, 1);

/** The address of the cluster's DNS server. */
export const dnsAddressOf = (network: ZoneNetwork): string => serviceAddress(network, 10);

const serviceAddress = ({ services }: ZoneNetwork, index: number): string =>
  formatAddress(addressAt(parseCidr(services[0]!)!, index));
