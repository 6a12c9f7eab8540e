// Translates between the addresses on a tutorial's page and those of a site's network layout. Pure.

import { addressOf, asHost, joinAddress, laptopAddressFor } from './network-layouts.ts';
import { acmeDirectoryAt, type Site } from './site.ts';

type Addresses = Pick<Site, 'addresses'>;

/** The command as a user types it on `host`, which is a machine or the laptop. */
export function commandForSite({ addresses }: Addresses, host: string, shown: string): string {
  const from = addresses.get(host);
  const machines = [...addresses.values()];
  const translate = (text: string, before: string, onPage: string, after: string): string => {
    const target = machines.find((_, index) => addressOf(index) === onPage);
    if (target === undefined) return text;
    const isPublic = from === undefined || before === '--public-ip ';
    const address = isPublic ? target.public[0] : joinAddress(target, from);
    return `${before}${before === '//' || after === ':' ? asHost(address) : address}${after}`;
  };
  const command = shown
    .replace(/(--public-ip |\/\/|)(192\.0\.2\.\d+)(:?)/g, translate)
    .replace('=letsencrypt', `=${acmeDirectoryAt(laptopAddressFor(from ?? machines[0]!))}`);
  // A machine behind NAT cannot know its public address: see docs/guides/addresses.md.
  const needsPublicIp = from?.layout === 'nat' && /skein install(?!.*--public-ip)/.test(command);
  return needsPublicIp ? `${command} --public-ip ${from.public[0]}` : command;
}

/**
 * Replaces each address of a machine with the one on the page. A line that is only a link stays as it is, because
 * later commands use it. So does an IPv6 address that has a port and lacks its brackets.
 */
export function outputAsOnPage({ addresses }: Addresses, output: string): string {
  const onPage = new Map(
    [...addresses.values()].flatMap((machine, index) =>
      [...machine.public, machine.private].map((address) => [address, addressOf(index)] as const),
    ),
  );
  return output.replace(
    /^https:\S+$|\[([\da-f:]+)\]|\b2001:[\da-f:]*[\da-f]|\b\d+(?:\.\d+){3}\b/gm,
    (text, inBrackets?: string) => onPage.get(inBrackets ?? text) ?? text,
  );
}
