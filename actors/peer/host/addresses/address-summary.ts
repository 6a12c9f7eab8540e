// What `skein install` says about the addresses that a peer has chosen.

import { isPrivate } from '../../../objects/routing/machine-ports.ts';
import { isInnerLink } from '../../../objects/routing/own-addresses.ts';
import {
  addressesFor,
  renewChoice,
  type AddressChoice,
  type MachineNetwork,
} from './address-choice.ts';
import { firstChoice, isPinned, type AddressOptions } from './address-tracker.ts';
import { readMachineNetwork } from './machine-network.ts';

const REASONS: Readonly<Record<AddressChoice['origin'], string>> = {
  default: 'until a second machine joins by another one',
  cluster: 'by which this machine reaches its cluster',
  flag: 'as given',
  upgrade: 'as before',
};

/** Empty for a machine with one address, which leaves no choice. Pure. */
export function addressSummary(
  network: MachineNetwork,
  choice: AddressChoice,
  given: readonly string[] | undefined,
  flag?: string,
): string {
  const { internal, all, detectedPublic } = addressesFor(network, choice);
  const outer = network.addresses.filter(
    ({ address, link }) => address === internal || (all.includes(address) && !isInnerLink(link)),
  );
  if (outer.length === 0)
    return 'This machine has no network address yet. The peer takes the first one that it gets.\n';
  const clients = given ?? detectedPublic;
  if (outer.length === 1 && clients.length === 0) return '';
  const { link } = outer.find(({ address }) => address === internal) ?? {};
  // Another address of the same interface is a floating or an anchor address, not a network of its own.
  const hints = outer
    .filter((one) => choice.origin === 'default' && isPrivate(one.address) && one.link !== link)
    .map(
      ({ address, link: name }) =>
        `To keep the cluster's traffic on ${name}, join the other machines by ${address}.\n`,
    );
  const reason =
    flag === undefined || flag === internal
      ? REASONS[choice.origin]
      : `since the given ${flag} is gone`;
  return [
    `Internal address: ${internal}${link ? ` (${link})` : ''}, ${reason}. --internal-ip chooses another.\n`,
    `Public address: ${clients.join(', ') || 'the same'}. --public-ip chooses another.\n`,
    ...hints,
  ].join('');
}

/** Throws if `--internal-ip` is not an address of this machine. */
export async function describeAddresses(options: AddressOptions): Promise<string> {
  if (isPinned(options)) return '';
  const network = await readMachineNetwork();
  return addressSummary(
    network,
    renewChoice(network, await firstChoice(network, options)),
    options.publicAddresses,
    options.internalAddress,
  );
}
