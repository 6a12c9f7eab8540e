// The address pool for Services of type LoadBalancer: validates its entries and finds free addresses. Pure.
//
//   192.0.2.50    192.0.2.64/28    192.0.2.50-192.0.2.60    and the same of IPv6

import { prefixEnd, type StoreView } from '../../../consensus/index.ts';
import {
  addressAt,
  firstAddress,
  formatAddress,
  parseAddress,
  parseCidr,
  type Address,
} from '../../values/cidr.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import { contains, familyOf, type IpFamily } from './range-rules.ts';
import type { ZoneNetwork } from './zone-network.ts';

/** The maximum number of addresses in one pool entry. */
const BLOCK_LIMIT = 65_536;

export const LOAD_BALANCER_DUTY = 'load-balancer';
/** The prefix of the allocation keys. Each value lists the Services that hold the address, as NAMESPACE/NAME, separated by spaces. */
export const poolPrefix = '/skein/pool-addresses/';

export const poolKey = (address: string): string => `${poolPrefix}${address}`;

export const poolRule: RecordRule = {
  prefix: poolPrefix,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && behalf.duty === LOAD_BALANCER_DUTY
      ? undefined
      : `only the duty ${LOAD_BALANCER_DUTY} assigns pool addresses to Services`,
};

/** The Services that hold each address, in the order in which they got it. */
export const poolHolders = (
  view: Pick<StoreView, 'range'>,
): ReadonlyMap<string, readonly string[]> =>
  new Map(
    view
      .range(poolPrefix, prefixEnd(poolPrefix))
      .kvs.map(({ key, value }) => [key.slice(poolPrefix.length), value.split(' ')]),
  );

/** The first Service of each address. Services that share an address can be served by the same machines. */
export const poolAllocations = (view: Pick<StoreView, 'range'>): ReadonlyMap<string, string> =>
  new Map([...poolHolders(view)].map(([address, [first]]) => [address, first!]));

/** A contiguous range of addresses. */
interface Block {
  readonly first: Address;
  readonly count: number;
}

const numberOf = (address: Address): bigint =>
  BigInt(`0x${Buffer.from(address.toByteArray()).toString('hex')}`);

/** Undefined if the text is not an address, a CIDR or a range. */
function blockOf(text: string): Block | undefined {
  const range = parseCidr(text);
  if (range !== undefined) {
    const bits = range.address.toByteArray().length * 8;
    return { first: firstAddress(range), count: 2 ** (bits - range.bits) };
  }
  const [first, last, ...more] = text.split('-').map((part) => parseAddress(part.trim()));
  if (first === undefined || more.length > 0) return undefined;
  if (!text.includes('-')) return { first, count: 1 };
  if (last?.kind() !== first.kind()) return undefined;
  const count = Number(numberOf(last) - numberOf(first)) + 1;
  return count < 1 ? undefined : { first, count };
}

const addressIn = ({ first }: Block, index: number): string =>
  formatAddress(addressAt({ address: first, bits: first.toByteArray().length * 8 }, index));

/** Returns what is wrong with the pool, as a sentence that says what to do. */
export function poolProblem({ pool, services, pods }: ZoneNetwork): string | undefined {
  for (const text of pool) {
    const block = blockOf(text);
    if (block === undefined) {
      return `${text} is not an address, a CIDR range or FIRST-LAST, such as 192.0.2.50-192.0.2.60`;
    }
    if (block.count > BLOCK_LIMIT) {
      return `${text} has more than ${BLOCK_LIMIT} addresses: name a smaller part of your network`;
    }
    const ends = [addressIn(block, 0), addressIn(block, block.count - 1)];
    const met = [...services, ...pods].find((range) => ends.some((end) => isInside(range, end)));
    if (met !== undefined) {
      return `${text} is in ${met}, a range inside the cluster: choose unused addresses of your own network`;
    }
  }
  return undefined;
}

const isInside = (range: string, address: string): boolean =>
  contains(range, `${address}/${familyOf(address) === 'IPv4' ? 32 : 128}`);

export function isInPool(pool: readonly string[], address: string): boolean {
  const asked = parseAddress(address);
  return pool.some((text) => {
    const block = blockOf(text);
    if (block === undefined || asked?.kind() !== block.first.kind()) return false;
    const index = numberOf(asked) - numberOf(block.first);
    return index >= 0n && index < BigInt(block.count);
  });
}

/** The first unallocated address of this family. */
export function firstFreePoolAddress(
  pool: readonly string[],
  family: IpFamily,
  isTaken: (address: string) => boolean,
): string | undefined {
  for (const text of pool) {
    const block = blockOf(text);
    if (block === undefined || familyOf(formatAddress(block.first)) !== family) continue;
    for (let index = 0; index < block.count; index++) {
      const address = addressIn(block, index);
      if (!isTaken(address)) return address;
    }
  }
  return undefined;
}
