// The CEL IP and CIDR library: ip(), isIP(), cidr(), containsIP() and others.

import ipaddr from 'ipaddr.js';
import { cidrContains, firstAddress, formatAddress } from '../../values/cidr.ts';
import type { Address, Cidr } from '../../values/cidr.ts';
import { isIpAddress } from '../../values/ip-addresses.ts';
import { perCharacter } from '../cost/prices.ts';
import { ExpressionError } from '../expression-error.ts';
import { OpaqueValue } from '../values.ts';
import type { Library } from './library.ts';
import { overloadsOf } from './signature.ts';

const IP = 'net.IP';
const CIDR = 'net.CIDR';

/** An IPv4-mapped IPv6 address is ambiguous, so it is refused. */
function addressOf(text: string): Address | string {
  if (text.includes('%')) return `IP address "${text}" with zone value is not allowed`;
  if (!isIpAddress(text)) {
    return `IP Address "${text}" parse error during conversion from string: ParseAddr("${text}"): unable to parse IP`;
  }
  const address = ipaddr.parse(text);
  return address instanceof ipaddr.IPv6 && address.isIPv4MappedAddress()
    ? `IPv4-mapped IPv6 address "${text}" is not allowed`
    : address;
}

class IpValue extends OpaqueValue {
  readonly typeName = IP;
  readonly address: Address;

  constructor(address: Address) {
    super();
    this.address = address;
  }

  static parse(text: string): IpValue {
    const address = addressOf(text);
    if (typeof address === 'string') throw new ExpressionError(address);
    return new IpValue(address);
  }

  get text(): string {
    return formatAddress(this.address);
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof IpValue && this.text === other.text;
  }
}

const UNREADABLE = 'network address parse error during conversion from string:';

function rangeOf(text: string): Cidr | string {
  const [, start = '', bits = ''] = /^([^/]+)\/(0|[1-9]\d{0,2})$/.exec(text) ?? [];
  if (start === '')
    return `${UNREADABLE} netip.ParsePrefix("${text}"): ${text.includes('/') ? 'no valid prefix' : "no '/'"}`;
  const address = addressOf(start);
  if (typeof address === 'string') return address;
  if (Number(bits) > address.toByteArray().length * 8) {
    return `${UNREADABLE} netip.ParsePrefix("${text}"): prefix length out of range`;
  }
  return { address, bits: Number(bits) };
}

class CidrValue extends OpaqueValue {
  readonly typeName = CIDR;
  readonly range: Cidr;

  constructor(range: Cidr) {
    super();
    this.range = range;
  }

  static parse(text: string): CidrValue {
    const range = rangeOf(text);
    if (typeof range === 'string') throw new ExpressionError(`${UNREADABLE} ${range}`);
    return new CidrValue(range);
  }

  /** Bits beyond the prefix are kept. */
  get text(): string {
    return `${formatAddress(this.range.address)}/${this.range.bits}`;
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof CidrValue && this.text === other.text;
  }
}

/** Whether the address is in this range of its family. */
const isIn =
  (ipv4: string, ipv6: string) =>
  ({ address }: IpValue): boolean =>
    address instanceof ipaddr.IPv4
      ? address.match(ipaddr.IPv4.parseCIDR(ipv4))
      : address.match(ipaddr.IPv6.parseCIDR(ipv6));

const isUnspecified = isIn('0.0.0.0/32', '::/128');
const isLoopback = isIn('127.0.0.0/8', '::1/128');
const isMulticast = isIn('224.0.0.0/4', 'ff00::/8');
const isLinkLocal = isIn('169.254.0.0/16', 'fe80::/10');
/** In IPv6 the flags nibble of a multicast address may have any value. */
const isLinkLocalMulticast = ({ address }: IpValue): boolean => {
  const [first, second, third] = address.toByteArray();
  return address instanceof ipaddr.IPv4
    ? first === 224 && second === 0 && third === 0
    : first === 0xff && (second! & 0x0f) === 2;
};
const isGlobal = (ip: IpValue): boolean =>
  ![isUnspecified, isLoopback, isMulticast, isLinkLocal].some((test) => test(ip)) &&
  ip.text !== '255.255.255.255';

const containsIp = ({ range }: CidrValue, { address }: IpValue): boolean =>
  cidrContains(range, { address, bits: address.toByteArray().length * 8 });

const perText = { cost: perCharacter };
/** The cost of comparing two addresses of at most 16 bytes. */
const COMPARED = 4;
const containing = (more: number) => ({
  cost: (_: number, other: number) => COMPARED + more + (other > 1 ? perCharacter(other) : 0),
});

export const network: Library = {
  types: [IP, CIDR],
  overloads: overloadsOf(
    {
      [`ip(string): ${IP}`]: { run: (text: string) => IpValue.parse(text), ...perText },
      'isIP(string): bool': {
        run: (text: string) => typeof addressOf(text) !== 'string',
        ...perText,
      },
      'ip.isCanonical(string): bool': {
        run: (text: string) => IpValue.parse(text).text === text,
        cost: (size) => perCharacter(2 * size),
      },
      [`string(${IP}): string`]: ({ text }: IpValue) => text,
      [`${IP}.family(): int`]: ({ address }: IpValue) => (address.kind() === 'ipv4' ? 4 : 6),
      [`${IP}.isUnspecified(): bool`]: isUnspecified,
      [`${IP}.isLoopback(): bool`]: isLoopback,
      [`${IP}.isLinkLocalMulticast(): bool`]: isLinkLocalMulticast,
      [`${IP}.isLinkLocalUnicast(): bool`]: isLinkLocal,
      [`${IP}.isGlobalUnicast(): bool`]: isGlobal,
      [`cidr(string): ${CIDR}`]: { run: (text: string) => CidrValue.parse(text), ...perText },
      'isCIDR(string): bool': {
        run: (text: string) => typeof rangeOf(text) !== 'string',
        ...perText,
      },
      [`string(${CIDR}): string`]: ({ text }: CidrValue) => text,
      [`${CIDR}.ip(): ${IP}`]: ({ range }: CidrValue) => new IpValue(range.address),
      [`${CIDR}.prefixLength(): int`]: ({ range }: CidrValue) => range.bits,
      [`${CIDR}.masked(): ${CIDR}`]: ({ range }: CidrValue) =>
        new CidrValue({ address: firstAddress(range), bits: range.bits }),
      [`${CIDR}.containsIP(${IP}): bool`]: { run: containsIp, ...containing(0) },
      [`${CIDR}.containsIP(string): bool`]: {
        run: (range: CidrValue, text: string) => containsIp(range, IpValue.parse(text)),
        ...containing(0),
      },
      [`${CIDR}.containsCIDR(${CIDR}): bool`]: {
        run: (one: CidrValue, two: CidrValue) => cidrContains(one.range, two.range),
        ...containing(3),
      },
      [`${CIDR}.containsCIDR(string): bool`]: {
        run: (range: CidrValue, text: string) =>
          cidrContains(range.range, CidrValue.parse(text).range),
        ...containing(3),
      },
    },
    [IP, CIDR],
  ),
};
