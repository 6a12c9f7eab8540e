// Warns of addresses and ranges that are valid but oddly spelled, since other programs may read them otherwise. Pure.

import ipaddr from 'ipaddr.js';
import type { Address } from '../../values/cidr.ts';
import { firstAddress, formatAddress, parseAddress, parseCidr } from '../../values/cidr.ts';
import { isIpAddress } from '../../values/ip-addresses.ts';
import type { Warnings } from './deprecated-names.ts';

const INVALID_SOON = 'will be considered invalid in a future Kubernetes release';
const CANONICAL = 'should be in RFC 5952 canonical format';

const MAPPED_BITS = 96;

/** An IPv4 address in the notation of IPv6, such as `::ffff:10.0.0.1`. */
const isMapped = (address: Address): address is ipaddr.IPv6 =>
  address instanceof ipaddr.IPv6 && address.isIPv4MappedAddress();

const plainText = (address: Address): string =>
  formatAddress(isMapped(address) ? address.toIPv4Address() : address);

/** Warns of an oddly spelled IP address. Invalid addresses are left to validation. */
export function addressWarnings(text: string | undefined, path: string): Warnings {
  const address = parseAddress(text ?? '');
  if (address === undefined) return [];
  const quoted = JSON.stringify(text);
  const better = plainText(address);
  if (!isIpAddress(text!) || isMapped(address)) {
    return [`${path}: non-standard IP address ${quoted} ${INVALID_SOON}: use "${better}"`];
  }
  return better === text ? [] : [`${path}: IPv6 address ${quoted} ${CANONICAL} ("${better}")`];
}

/** Warns of an oddly spelled CIDR range. A range is written like `10.0.0.0/8`. */
export function rangeWarnings(text: string | undefined, path: string): Warnings {
  const range = parseCidr(text ?? '');
  if (range === undefined) return [];
  const quoted = JSON.stringify(text);
  const first = firstAddress(range);
  const own = plainText(range.address);
  const network = plainText(first);
  const better = `${network}/${range.bits - (isMapped(first) ? MAPPED_BITS : 0)}`;
  const found: string[] = [];
  if (own !== network) {
    const single = `${own}/${range.address.toByteArray().length * 8}`;
    const choice = `(should be "${better}" or "${single}"?)`;
    found.push(`${path}: CIDR value ${quoted} is ambiguous in this context ${choice}`);
  }
  const [address = '', bits] = text!.split('/');
  if (!isIpAddress(address) || bits !== String(range.bits) || isMapped(range.address)) {
    found.push(`${path}: non-standard CIDR value ${quoted} ${INVALID_SOON}: use "${better}"`);
  }
  return found.length > 0 || better === text
    ? found
    : [`${path}: IPv6 CIDR value ${quoted} ${CANONICAL} ("${better}")`];
}
