// Sets of IP addresses as sorted intervals, so that unions and differences of many CIDRs cost n log n.

import ipaddr from 'ipaddr.js';

type Address = ipaddr.IPv4 | ipaddr.IPv6;

/** Both ends are included. */
export interface Interval {
  readonly first: bigint;
  readonly last: bigint;
}

export function intervalOf(cidr: { readonly address: Address; readonly bits: number }): Interval {
  const { address, bits } = cidr;
  const bytes = address.toByteArray();
  const value = BigInt(`0x${Buffer.from(bytes).toString('hex')}`);
  const hostBits = (1n << BigInt(bytes.length * 8 - bits)) - 1n;
  return { first: value & ~hostBits, last: value | hostBits };
}

/** Ascending, and the wider of two intervals with the same start first. */
export const byStart = (a: Interval, b: Interval): number =>
  Number(a.first - b.first) || Number(b.last - a.last);

/** Sorted intervals that neither overlap nor touch. */
export function unionOf(intervals: readonly Interval[]): readonly Interval[] {
  const union: Interval[] = [];
  for (const { first, last } of intervals.toSorted(byStart)) {
    const before = union.at(-1);
    if (before === undefined || first > before.last + 1n) union.push({ first, last });
    else if (last > before.last) union[union.length - 1] = { first: before.first, last };
  }
  return union;
}

export function differenceOf(whole: Interval, removed: readonly Interval[]): readonly Interval[] {
  const rest: Interval[] = [];
  let next = whole.first;
  for (const { first, last } of unionOf(removed)) {
    if (first > whole.last) break;
    if (first > next) rest.push({ first: next, last: first - 1n });
    if (last >= next) next = last + 1n;
  }
  return next > whole.last ? rest : [...rest, { first: next, last: whole.last }];
}

export const addressOfNumber = (value: bigint, bytes: 4 | 16): Address =>
  ipaddr.fromByteArray([...Buffer.from(value.toString(16).padStart(bytes * 2, '0'), 'hex')]);
