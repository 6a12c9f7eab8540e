// Pod CIDR allocation: one record for each node's range of pod addresses, so that no two nodes have the same range.

import { prefixEnd, type StoreView } from '../../../consensus/index.ts';
import { addressAt, formatAddress, parseCidr } from '../../values/cidr.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import { familyOf, NODE_BITS, type IpFamily } from './range-rules.ts';

export const POD_RANGES_DUTY = 'pod-ranges';
/** The prefix of the allocation keys. Each value is the name of the node that holds the range. */
const PREFIX = '/skein/node-ranges/';
export const nodeRangeKey = (range: string): string => `${PREFIX}${range}`;

export const nodeRangeRule: RecordRule = {
  prefix: PREFIX,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && behalf.duty === POD_RANGES_DUTY
      ? undefined
      : `only the duty ${POD_RANGES_DUTY} assigns ranges to nodes`,
};

/** The names of nodes by their ranges. */
export const heldRanges = (view: Pick<StoreView, 'range'>): ReadonlyMap<string, string> =>
  new Map(
    view
      .range(PREFIX, prefixEnd(PREFIX))
      .kvs.map(({ key, value }) => [key.slice(PREFIX.length), value]),
  );

/** How many node ranges fit in a pod range. */
const nodeCapacityOf = (range: string): number =>
  2 ** (NODE_BITS[familyOf(range)] - parseCidr(range)!.bits);

function partOf(range: string, index: number): string {
  const family = familyOf(range);
  const whole = parseCidr(range)!;
  const hostBits = whole.address.toByteArray().length * 8 - NODE_BITS[family];
  return `${formatAddress(addressAt(whole, index * 2 ** hostBits))}/${NODE_BITS[family]}`;
}

/**
 * The unallocated node ranges of a family. The search starts behind as many ranges as are allocated, where the next
 * free one usually is, and wraps around.
 */
export function* unallocatedRanges(
  pods: readonly string[],
  family: IpFamily,
  held: ReadonlyMap<string, string>,
): Generator<string, undefined> {
  const ranges = pods.filter((one) => familyOf(one) === family);
  const capacities = ranges.map(nodeCapacityOf);
  const capacity = capacities.reduce((sum, one) => sum + one, 0);
  const start = [...held.keys()].filter((range) => familyOf(range) === family).length;
  for (let step = 0; step < capacity; step++) {
    let index = (start + step) % capacity;
    let at = 0;
    while (index >= capacities[at]!) index -= capacities[at++]!;
    const part = partOf(ranges[at]!, index);
    if (!held.has(part)) yield part;
  }
}

/** How many more nodes can get a range. */
export function freeNodeRanges(pods: readonly string[], held: ReadonlyMap<string, string>): number {
  const free = (family: IpFamily): number => {
    const capacity = pods
      .filter((range) => familyOf(range) === family)
      .reduce((sum, range) => sum + nodeCapacityOf(range), 0);
    return capacity - [...held.keys()].filter((range) => familyOf(range) === family).length;
  };
  return Math.min(...[...new Set(pods.map(familyOf))].map(free));
}
