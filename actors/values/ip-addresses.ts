// Checks IP addresses as text: which texts are valid, and which addresses are special.

import { isIPv4, isIPv6 } from 'node:net';
import ipaddr from 'ipaddr.js';

export const isIpv4 = isIPv4;

/** Accepts an address without the zone of an interface (`fe80::1%eth0`). */
export const isIpv6 = (text: string): boolean => isIPv6(text) && !text.includes('%');

export const isIpAddress = (text: string): boolean => isIpv4(text) || isIpv6(text);

/**
 * Strips leading zeros from an IPv4 address. Kubernetes accepts `010.0.0.1` in its older fields and means 10.0.0.1,
 * while other programs read it as 8.0.0.1.
 */
export const withoutLeadingZeros = (text: string): string =>
  text.replaceAll(/\b0+(?=[\da-f])/gi, '');

/** Like `isIpAddress`, but allows leading zeros, as older Kubernetes fields do. */
export const isOldIpAddress = (text: string): boolean => isIpAddress(withoutLeadingZeros(text));

/** The error for an invalid address. */
export const IP_PROBLEM = 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)';

/** Ranges that other machines cannot reach, with Kubernetes' explanation for each. */
const SPECIAL_BLOCKS = (
  [
    ['0.0.0.0/32', '::/128', 'may not be unspecified (0.0.0.0 or ::)'],
    ['127.0.0.0/8', '::1/128', 'may not be in the loopback range (127.0.0.0/8, ::1/128)'],
    [
      '169.254.0.0/16',
      'fe80::/10',
      'may not be in the link-local range (169.254.0.0/16, fe80::/10)',
    ],
    [
      '224.0.0.0/24',
      'ff02::/16',
      'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)',
    ],
  ] as const
).map(([v4, v6, problem]) => ({
  ipv4: ipaddr.IPv4.parseCIDR(v4),
  ipv6: ipaddr.IPv6.parseCIDR(v6),
  problem,
}));

/** Why other machines cannot reach this address; empty for a normal address and for an invalid one. */
export function specialIpProblems(text: string): readonly string[] {
  const ip = withoutLeadingZeros(text);
  if (!isIpAddress(ip)) return [];
  // An IPv4 address in IPv6 notation is treated as IPv4.
  const address = ipaddr.process(ip);
  const found = SPECIAL_BLOCKS.find((block) =>
    address instanceof ipaddr.IPv4 ? address.match(block.ipv4) : address.match(block.ipv6),
  );
  return found === undefined ? [] : [found.problem];
}
