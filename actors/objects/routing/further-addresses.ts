// Further addresses: those of a machine that its Node does not list, such as floating and anchor addresses. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import { rangeOwnerOf } from './foreign-addresses.ts';
import type { OwnAddresses } from './own-addresses.ts';
import type { ZoneNetwork } from './zone-network.ts';

/** The Node annotation with the further addresses of its machine, separated by commas. */
export const FURTHER_KEY = 'skein.dev/further-addresses';

/** The addresses at which the machine may publish ports. An address of the pool belongs to its Service. */
export const publishableAddresses = (
  { reachable = [] }: OwnAddresses,
  network: ZoneNetwork,
): readonly string[] => reachable.filter((address) => rangeOwnerOf(address, network) === undefined);

export const furtherAddressesOf = ({ metadata }: Stored<'Node'>): readonly string[] =>
  metadata.annotations?.[FURTHER_KEY]?.split(',') ?? [];
