// IP addresses and ranges (`10.0.0.0/8`): parsing, and one canonical form for each address.

import ipaddr from 'ipaddr.js';
import { byStart, intervalOf } from './address-intervals.ts';
import { isIpAddress, withoutLeadingZeros } from './ip-addresses.ts';

export type Address = ipaddr.IPv4 | ipaddr.IPv6;

export interface Cidr {
  readonly address: Address;
  /** The length of the prefix in bits. */
  readonly bits: number;
}

/** The error for an invalid range. */
export const CIDR_PROBLEM = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/96)';

/** Undefined when the text is not an IP address. Leading zeros are accepted, as in Kubernetes. */
export function parseAddress(text: string): Address | undefined {
  const plain = withoutLeadingZeros(text);
  return isIpAddress(plain) ? ipaddr.parse(plain) : undefined;
}

/** Undefined when the text is not a range. Bits beyond the prefix may be set. */
export function parseCidr(text: string): Cidr | undefined {
  const match = /^([^/]+)\/0*(\d{1,3})$/.exec(text);
  const address = match === null ? undefined : parseAddress(match[1]!);
  if (address === undefined) return undefined;
  const bits = Number(match![2]);
  return bits > address.toByteArray().length * 8 ? undefined : { address, bits };
}

/** Whether `outer` contains every address of `inner`. */
export const cidrContains = (outer: Cidr, inner: Cidr): boolean =>
  outer.bits <= inner.bits &&
  outer.address.kind() === inner.address.kind() &&
  inner.address.match(outer.address, outer.bits);

/** The canonical text of an address (RFC 5952). */
export const formatAddress = (address: Address): string =>
  address instanceof ipaddr.IPv6 ? address.toRFC5952String() : address.toString();

/** The canonical text of an IP address; undefined if the text is not an address. */
export function canonicalAddress(text: string): string | undefined {
  const address = parseAddress(text);
  return address && formatAddress(address);
}

/** The canonical texts of the ranges, leaving out each range that another range contains. */
export function widestRanges(texts: readonly string[]): readonly string[] {
  const ranges = new Map(
    texts.flatMap((text) => {
      const range = parseCidr(text.trim());
      return range === undefined ? [] : [[formatCidr(range), range] as const];
    }),
  );
  const sorted = [...ranges]
    .map(([text, range]) => ({ text, family: range.address.kind(), ...intervalOf(range) }))
    .sort(byStart);
  const covered = { ipv4: -1n, ipv6: -1n };
  for (const { text, family, last } of sorted) {
    if (last <= covered[family]) ranges.delete(text);
    else covered[family] = last;
  }
  return [...ranges.keys()];
}

/** The address of a range without the bits beyond the prefix. */
export function firstAddress({ address, bits }: Cidr): Address {
  const family = address instanceof ipaddr.IPv6 ? ipaddr.IPv6 : ipaddr.IPv4;
  return family.networkAddressFromCIDR(`${address.toString()}/${bits}`);
}

/** The address at an offset from the start of a range. */
export function addressAt(range: Cidr, place: number): Address {
  const bytes = firstAddress(range).toByteArray();
  let left = place;
  for (let index = bytes.length - 1; left > 0 && index >= 0; index--) {
    left += bytes[index]!;
    bytes[index] = left % 256;
    left = Math.floor(left / 256);
  }
  return ipaddr.fromByteArray(bytes);
}

/** The canonical text of a range, without bits beyond the prefix. */
export const formatCidr = (range: Cidr): string =>
  `${formatAddress(firstAddress(range))}/${range.bits}`;
