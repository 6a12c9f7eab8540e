// Keeps this zone's entry in the charter current: its keys, and the addresses at which other zones can dial it. Pure.

import { withoutWildcards, type Member } from '../../../../mesh/index.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { ZoneEntry } from '../../../objects/federation/charter.ts';

/**
 * The maximum number of addresses per zone: enough for a public and a private address of five voters, and a DNS name or
 * two.
 */
const ADDRESSES_LIMIT = 12;

/**
 * The addresses of a peer that other zones can dial: its first address and the addresses it joined with. A peer that
 * listens on a wildcard also gossips every other interface, including the pod network. Relay hints are useful only
 * within the zone.
 */
export const currentAddresses = (
  gossiped: readonly string[],
  recorded: readonly string[],
): readonly string[] =>
  gossiped
    .filter((address) => !address.startsWith('relay:'))
    .filter((address, index) => index === 0 || recorded.includes(address));

/** The addresses at which other zones see this peer. */
export const observedAddresses = ({ ties = {} }: Member['facts']): readonly string[] =>
  Object.values(ties).flatMap(({ observedAddress }) => observedAddress ?? []);

/**
 * Earlier addresses stay, after the current ones, until the list is full: a public address or a DNS name is observed
 * only while a link uses it, and is needed when no link is up.
 */
export function withAddresses(entry: ZoneEntry, current: readonly string[]): ZoneEntry {
  const merge = (addresses: readonly string[]): readonly string[] =>
    [...new Set(withoutWildcards(addresses))].slice(0, ADDRESSES_LIMIT);
  const written = withoutWildcards(entry.addresses);
  const isComplete = merge(current).every((address) => written.includes(address));
  return { ...entry, addresses: isComplete ? written : merge([...current, ...written]) };
}

/** The corrected entry; undefined if no correction is needed. */
export function correctedEntry(written: ZoneEntry, present: ZoneEntry): ZoneEntry | undefined {
  const { membershipKey, apiAuthority, next, addresses } = present;
  const { next: _, ...rest } = withAddresses(written, addresses);
  const corrected = { ...rest, membershipKey, apiAuthority, ...(next !== undefined && { next }) };
  return sameValue(corrected, written) ? undefined : corrected;
}
