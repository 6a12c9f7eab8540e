// Allocates the loopback addresses of a peer's pods: a /24 of 127.64.0.0/10 that no other peer of the zone has.

import type { StoreView } from '../../../../consensus/index.ts';
import type { RecordRule } from '../../../objects/store/proposed-writes.ts';
import { hash32 } from '../../../kinds/values/stable-hash.ts';

/** The ranges from 127.64.0.0/24 to 127.127.255.0/24. */
const RANGE_COUNT = 64 * 256;

/** The key that contains the id of the peer with this range. */
export const podRangeKey = (range: string): string => `/skein/pod-ranges/${range}`;

/** A range is allocated once, and then belongs to that peer permanently. */
export const podRangeRule: RecordRule = {
  prefix: podRangeKey(''),
  refuse: ({ before, value, isPinned }, { peer, behalf }) => {
    const isFree = isPinned && before === undefined;
    return behalf === undefined && isFree && value === peer
      ? undefined
      : 'a peer may claim only free ranges, and only for itself';
  },
};

const rangeAt = (index: number): string => `127.${64 + (index >> 8)}.${index & 255}.0/24`;

/** The node's own address is the first one of its range. */
export const nodeAddressIn = (range: string): string => range.replace(/\.0\/24$/, '.1');

/** The ranges in the order in which this peer tries them; the same at every start. */
export function* podRanges(peerId: string): Generator<string> {
  const first = hash32(peerId) % RANGE_COUNT;
  for (let offset = 0; offset < RANGE_COUNT; offset++)
    yield rangeAt((first + offset) % RANGE_COUNT);
}

/** The first range that no other peer of the zone has, according to this peer's Raft replica. */
export function freePodRange(
  view: StoreView,
  peerId: string,
  isTakenHere: (range: string) => boolean,
): string | undefined {
  for (const range of podRanges(peerId)) {
    const holder = view.get(podRangeKey(range));
    if ((holder === undefined || holder.value === peerId) && !isTakenHere(range)) return range;
  }
  return undefined;
}
