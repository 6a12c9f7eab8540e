// The DNAT targets of a frontend: the address and port of each endpoint, or of the userspace proxy listener. Pure.

import type { Family } from '../nftables/ruleset.ts';
import type { Endpoint } from '../route-table.ts';
import { directAddress, type Frontend } from './frontends.ts';

export interface TargetAddress {
  readonly address: string;
  readonly port: number;
}

export interface Target extends TargetAddress {
  /** Identifies the endpoint in the same way on every peer, whatever the order of endpoints. */
  readonly identity: string;
  /**
   * The nftables set that contains the target's address: `itself` for pods, which need hairpin NAT, and `strangers` for
   * other endpoints, whose replies come back only with masquerading. A proxy listener is in neither set.
   */
  readonly among: 'itself' | 'strangers' | undefined;
}

/** One target per endpoint. `front`, the proxy listener, stands in for all endpoints that the kernel cannot reach. */
export function targetsOf(
  { endpoints }: Frontend,
  family: Family,
  listener: TargetAddress | undefined,
): readonly Target[] {
  const behindListener = (endpoint?: Endpoint): readonly Target[] => {
    const identity = endpoint === undefined ? '' : identityOf(endpoint);
    return listener === undefined ? [] : [{ ...listener, identity, among: undefined }];
  };
  if (endpoints.length === 0) return behindListener();
  return endpoints.flatMap((endpoint) => {
    const address = directAddress(endpoint, family);
    if (address === undefined) return behindListener(endpoint);
    const among = 'podUid' in endpoint ? 'itself' : 'strangers';
    return [{ address, port: endpoint.port, identity: identityOf(endpoint), among }];
  });
}

const identityOf = (endpoint: Endpoint): string =>
  'podUid' in endpoint ? endpoint.podUid : endpoint.address;

/** `ADDRESS PORT` */
export const textOf = ({ address, port }: TargetAddress): string => `${address} ${port}`;
