// Finds free loopback addresses for a node's pods. Pure.

import { SkeinError } from '../../../../runtime/index.ts';

/** The IPv4 addresses of a node: the first is the node's own, the others are for pods. */
export interface AddressRange {
  readonly text: string;
  readonly first: number;
  /** The end of the range, exclusive. */
  readonly end: number;
}

/** Parses a range such as `127.70.3.0/24`. Throws `invalid` unless it is in 127.0.0.0/8 and has at least 4 addresses. */
export function parseAddressRange(text: string): AddressRange {
  const match = /^127\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})\/(\d{1,2})$/.exec(text);
  const parts = match?.slice(1, 4).map(Number) ?? [];
  const bits = Number(match?.[4]);
  if (match === null || parts.some((part) => part > 255) || bits < 9 || bits > 30) {
    throw new SkeinError(
      'invalid',
      `address range "${text}" must lie in 127.0.0.0/8 with a prefix of 9 to 30 bits, such as 127.70.3.0/24`,
      { range: text },
    );
  }
  const size = 2 ** (32 - bits);
  const address = 127 * 2 ** 24 + parts[0]! * 2 ** 16 + parts[1]! * 2 ** 8 + parts[2]!;
  const first = Math.floor(address / size) * size;
  return { text, first, end: first + size };
}

export function formatAddress(address: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join('.');
}

/**
 * The next free address after `after`, wrapping around, so that a released address is reused as late as possible.
 * Undefined when all addresses are taken. The last address, usually for broadcasts, is never used.
 */
export function nextFreeAddress(
  range: AddressRange,
  taken: ReadonlySet<string>,
  after: number,
): number | undefined {
  const first = range.first + 2;
  const count = range.end - 1 - first;
  const start = after >= first && after < range.end - 1 ? after + 1 - first : 0;
  for (let i = 0; i < count; i++) {
    const address = first + ((start + i) % count);
    if (!taken.has(formatAddress(address))) return address;
  }
  return undefined;
}
