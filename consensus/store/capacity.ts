// The size limit of the store, and what is refused when it is full. Part of `apply`: every replica refuses alike.
//
//   below the limit: everything | in the reserve: no new keys but the zone's own; changes, deletions | full: deletions
//
// The limits end by themselves once enough was deleted.

import { SkeinError } from '../../runtime/index.ts';
import type { Keyspace } from './keyspace.ts';
import type { Operation } from './store.ts';
import { weightOf } from './weights.ts';

/**
 * The store's size limit, as counted in `weights.ts`: about 230,000 objects of 2 KB, which take 693 MB of memory when
 * they are ASCII.
 */
export const maxStoreBytes = 512 * (1 << 20);
/** This part of the limit is reserved for changes of existing keys and for the zone's own keys. */
const RESERVED_PART = 1 / 8;
/** The prefix of locks, leases and replica records: without them a full zone could not even clean up. */
const ownPrefix = '/skein/';
/** An upper bound on the bytes that one command can add to the store. */
const commandGrowthBytes = 4 * (1 << 20);

/** Why there is no space for these operations; undefined when there is. Deletions do not count. */
export function refusalForCapacity(
  keyspace: Keyspace,
  operations: readonly Operation[],
  limitBytes: number,
): SkeinError | undefined {
  const heldBytes = keyspace.liveBytes();
  if (heldBytes + commandGrowthBytes <= limitBytes) return undefined;
  let growthBytes = 0;
  let hasNewKey = false;
  for (const operation of operations) {
    if (operation.type !== 'put') continue;
    const before = keyspace.get(operation.key);
    growthBytes += weightOf(operation) - (before === undefined ? 0 : weightOf(before));
    hasNewKey ||= before === undefined && !operation.key.startsWith(ownPrefix);
  }
  const allowedBytes = hasNewKey ? limitBytes : limitBytes * (1 + RESERVED_PART);
  if (growthBytes <= 0 || heldBytes + growthBytes <= allowedBytes) return undefined;
  return new SkeinError(
    'too-large',
    `the store holds ${heldBytes} bytes, and its limit is ${limitBytes}: delete what is not needed, then retry`,
    { heldBytes, limitBytes },
  );
}
