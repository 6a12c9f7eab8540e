// Explains a URL of a published port at an address that no Node lists, such as a floating address. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import type { Remedy } from '../../objects/health/finding.ts';
import { furtherAddressesOf } from '../../objects/routing/further-addresses.ts';
import {
  addressesOfNode,
  DETECTED_KEY,
  publicAddressesOf,
} from '../../objects/routing/machine-ports.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';
import type { Observations, Problem } from './symptoms/symptom.ts';

type Seen = Pick<Observations, 'view' | 'records'>;

const PUBLISH: Remedy = {
  text: 'As a cluster administrator, publish all node ports, load balancer ports and host ports at all addresses',
  command: 'skein network set --publish-on all',
};

/** The Nodes whose machines have this address beside those that they list. */
const holdersOf = (address: string, { view }: Seen): readonly Stored<'Node'>[] =>
  view.list('Node').filter((node) => furtherAddressesOf(node).includes(address));

/** The addresses in a load balancer's status that stand for `address`: those of the machines that have it. */
export const standingFor = (address: string, seen: Seen): readonly string[] =>
  holdersOf(address, seen).flatMap(addressesOfNode);

/**
 * What the zone's setting `publishOn` means for a node port or load balancer port at this address. Undefined if the
 * setting closes nothing there. `isClosed` is false if that depends on where a provider's NAT delivers the packets.
 */
export function publishingLimit(
  address: string,
  seen: Seen,
): (Pick<Problem, 'why' | 'remedies'> & { readonly isClosed: boolean }) | undefined {
  if (networkOf(seen.records).publishOn === 'all') return undefined;
  const nodes = seen.view.list('Node');
  const listing = nodes.find((node) => addressesOfNode(node).includes(address));
  const isGiven =
    listing !== undefined &&
    publicAddressesOf(listing).includes(address) &&
    listing.metadata.annotations?.[DETECTED_KEY] === undefined;
  const [holder] = listing === undefined ? holdersOf(address, seen) : [];
  const further = isGiven ? furtherAddressesOf(listing) : [];
  if (holder === undefined && further.length === 0) return undefined;
  const setting =
    'the network setting publishOn is primary, so published ports answer only at the internal and public addresses of machines';
  return {
    isClosed: holder !== undefined,
    why:
      holder === undefined
        ? `${setting}, and not at ${further.join(', ')}, where a provider may deliver packets for ${address}`
        : `${address} is a further address of ${holder.metadata.name}, but ${setting}`,
    remedies: [PUBLISH],
  };
}
