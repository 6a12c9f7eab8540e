// Parses `--public-ip` and `--internal-ip`: the addresses at which clients and other machines reach a machine.

import { isIP, SocketAddress } from 'node:net';
import { wrongUsage } from '../../shell/failure.ts';
import type { Arguments } from '../../shell/flags.ts';

/** Unspecified, loopback, link-local, multicast, broadcast and IPv4-mapped addresses. Private ranges are allowed. */
const UNREACHABLE = /^((0|127|169\.254|22[4-9]|23\d|255)\.|::1?$|::ffff:|(fe[89ab].|ff..):)/;

function parseAddress(text: string, complaint: string): string {
  const version = text.includes('%') ? 0 : isIP(text);
  const family = version === 6 ? 'ipv6' : 'ipv4';
  const address = version === 0 ? undefined : new SocketAddress({ address: text, family }).address;
  if (address !== undefined && !UNREACHABLE.test(address)) return address;
  throw wrongUsage(complaint);
}

/** Throws a usage error. */
export function internalAddressOf(args: Arguments): string | undefined {
  const text = args.text('internal-ip');
  const complaint = `--internal-ip ${JSON.stringify(text)} is not an address at which other machines can reach this one: give one such as 10.0.0.2.`;
  return text === undefined ? undefined : parseAddress(text, complaint);
}

/** Undefined without the flag, and empty for `none`. Throws a usage error. */
export function publicAddressesOf(args: Arguments): readonly string[] | undefined {
  const texts = args.texts('public-ip');
  if (texts.length === 0) return undefined;
  if (texts.join() === 'none') return [];
  const addresses = texts.map((text) =>
    parseAddress(
      text,
      `--public-ip ${JSON.stringify(text)} is not an address at which clients can reach a machine: give one such as 203.0.113.7, or none alone.`,
    ),
  );
  if (new Set(addresses.map(isIP)).size === addresses.length) return addresses;
  throw wrongUsage(
    `--public-ip was given ${addresses.join(', ')}: give at most one IPv4 and one IPv6 address.`,
  );
}
