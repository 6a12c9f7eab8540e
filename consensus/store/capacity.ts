// The size limit of the store, and what is refused when it is full. Part of `apply`: every replica refuses alike.
//
//   below the limit: everything | in the reserve: no new keys but the zone's own; changes, deletions | full: deletions
//
// Events have a limit of their own, a tenth of the store's, and do not count against other keys. The limits end by
// themselves once enough was deleted.

import { SkeinError } from '../../runtime/index.ts';
import type { Keyspace } from './keyspace.ts';
import type { Operation } from './store.ts';
import { isEventKey, weightOf } from './weights.ts';
import { hasLevelFeature } from './format-levels.ts';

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

/** The space for Events in a store with this limit. */
export const eventsLimitOf = (limitBytes: number): number => Math.floor(limitBytes / 10);

/** Marks errors about the limit for Events, in their details. */
export const eventsFullReason = 'events-full';

type Put = Extract<Operation, { type: 'put' }>;

/** Why there is no space for these operations; undefined when there is. Deletions do not count. */
export function refusalForCapacity(
  keyspace: Keyspace,
  operations: readonly Operation[],
  limitBytes: number,
): SkeinError | undefined {
  const liveBytes = keyspace.liveBytes();
  const eventBytes = keyspace.eventBytes();
  const eventsLimitBytes = eventsLimitOf(limitBytes);
  const freeBytes = Math.min(limitBytes - liveBytes, eventsLimitBytes - eventBytes);
  if (commandGrowthBytes <= freeBytes) return undefined;
  const puts = operations.filter((operation) => operation.type === 'put');
  if (!hasLevelFeature(keyspace, 'events-limit')) {
    return fits(keyspace, puts, liveBytes, limitBytes) ? undefined : full(liveBytes, limitBytes);
  }
  if (operations.every(({ type, key }) => type === 'range' || isEventKey(key))) {
    if (fits(keyspace, puts, eventBytes, eventsLimitBytes)) return undefined;
    return new SkeinError(
      'too-large',
      `Events take ${eventBytes} bytes, and their limit is ${eventsLimitBytes}: retry after the oldest have been deleted`,
      { heldBytes: eventBytes, limitBytes: eventsLimitBytes, reason: eventsFullReason },
    );
  }
  // A controller's Events are written together with its changes, and must not make them fail. Beyond the reserve for
  // Events they count like other keys, so that memory stays bounded.
  const heldBytes = liveBytes - Math.min(eventBytes, withReserve(eventsLimitBytes));
  const others = puts.filter(({ key }) => !isEventKey(key));
  return fits(keyspace, others, heldBytes, limitBytes, freedBy(keyspace, operations))
    ? undefined
    : full(heldBytes, limitBytes);
}

/** A deletion in a spread namespace writes a record, which must not keep the deletion out of a full store. */
function freedBy(keyspace: Keyspace, operations: readonly Operation[]): number {
  if (!hasLevelFeature(keyspace, 'deletion-records')) return 0;
  return operations
    .filter(({ type, key }) => type === 'delete' && !isEventKey(key))
    .flatMap(({ key }) => keyspace.get(key) ?? [])
    .reduce((bytes, deleted) => bytes + weightOf(deleted), 0);
}

const withReserve = (limitBytes: number): number => Math.floor(limitBytes * (1 + RESERVED_PART));

function fits(
  keyspace: Keyspace,
  puts: readonly Put[],
  heldBytes: number,
  limitBytes: number,
  freedBytes = 0,
): boolean {
  let growthBytes = -freedBytes;
  let hasNewKey = false;
  for (const put of puts) {
    const before = keyspace.get(put.key);
    growthBytes += weightOf(put) - (before === undefined ? 0 : weightOf(before));
    hasNewKey ||= before === undefined && !put.key.startsWith(ownPrefix);
  }
  const allowedBytes = hasNewKey ? limitBytes : withReserve(limitBytes);
  return growthBytes <= 0 || heldBytes + growthBytes <= allowedBytes;
}

const full = (heldBytes: number, limitBytes: number): SkeinError =>
  new SkeinError(
    'too-large',
    `the store holds ${heldBytes} bytes, and its limit is ${limitBytes}: delete what is not needed, then retry`,
    { heldBytes, limitBytes },
  );
