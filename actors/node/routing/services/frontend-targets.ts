// Where the kernel leads the connections of a place: an address and port for each endpoint, or the front's. Pure.

import type { Family } from '../nftables/ruleset.ts';
import type { Endpoint } from '../route-table.ts';
import { directAddress } from './frontends.ts';
import type { Place } from './frontends.ts';

export interface FrontPlace {
  readonly address: string;
  readonly port: number;
}

export interface Target extends FrontPlace {
  /** The same at every peer, whatever the order. */
  readonly identity: string;
  /**
   * The set that its address is in. Pods may reach themselves, and strangers answer only if the machine asks in its own
   * name. A front is in none.
   */
  readonly among: 'itself' | 'strangers' | undefined;
}

/** One for each endpoint. `front` stands for all that the kernel does not reach. */
export function targetsOf(
  { endpoints }: Place,
  family: Family,
  front: FrontPlace | undefined,
): readonly Target[] {
  const behindFront = (endpoint?: Endpoint): readonly Target[] => {
    const identity = endpoint === undefined ? '' : identityOf(endpoint);
    return front === undefined ? [] : [{ ...front, identity, among: undefined }];
  };
  if (endpoints.length === 0) return behindFront();
  return endpoints.flatMap((endpoint) => {
    const address = directAddress(endpoint, family);
    if (address === undefined) return behindFront(endpoint);
    const among = 'podUid' in endpoint ? 'itself' : 'strangers';
    return [{ address, port: endpoint.port, identity: identityOf(endpoint), among }];
  });
}

const identityOf = (endpoint: Endpoint): string =>
  'podUid' in endpoint ? endpoint.podUid : endpoint.address;

/** `ADDRESS PORT` */
export const textOf = ({ address, port }: FrontPlace): string => `${address} ${port}`;
