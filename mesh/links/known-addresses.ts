// The addresses at which a peer may be reached: its currently announced addresses, and all that ever worked. Pure.
//
// A peer that moved announces its new addresses, but only peers with a link to it receive them. Other peers, or all
// peers after a full cluster shutdown, reconnect through addresses that worked earlier, dialling from either side.

import { parseRelayHint } from './relay-hint.ts';
import type { PeerId } from '../transport.ts';

/** The most addresses kept for one peer, including its announced addresses. */
export const KNOWN_LIMIT = 12;

export interface AddressBookEntry {
  readonly peer: PeerId;
  /** The addresses that the peer announces now, the best first. Empty for a peer that only dials out. */
  readonly addresses: readonly string[];
  /** When each address, announced now or earlier, was last dialled successfully, by the wall clock; 0 for never. */
  readonly workedMs: Readonly<Record<string, number>>;
  /** When a link to the peer last opened, by the wall clock. */
  readonly seenMs: number;
}

/** Returns the entry with newly announced addresses. */
export function withAnnouncedAddresses(
  entry: AddressBookEntry | undefined,
  peer: PeerId,
  announced: readonly string[],
  nowMs: number,
): AddressBookEntry {
  const before = entry?.workedMs ?? {};
  const known = { ...before };
  for (const address of announced) known[address] ??= 0;
  return bounded({ peer, addresses: announced, workedMs: known, seenMs: entry?.seenMs ?? nowMs });
}

/** Returns the entry after a link to the peer opened: by dialling `address`, or undefined when the peer dialled. */
export function withOpenedLink(
  entry: AddressBookEntry,
  address: string | undefined,
  nowMs: number,
): AddressBookEntry {
  if (address === undefined) return { ...entry, seenMs: nowMs };
  return bounded({ ...entry, seenMs: nowMs, workedMs: { ...entry.workedMs, [address]: nowMs } });
}

/**
 * The addresses to dial, the most promising first: announced addresses, then the last address that worked, then the
 * rest. A relay is useful only while it is announced.
 */
export function addressesToDial({ addresses, workedMs }: AddressBookEntry): readonly string[] {
  const announced = new Set(addresses);
  const former = Object.keys(workedMs)
    .filter((address) => !announced.has(address) && parseRelayHint(address) === undefined)
    .sort((a, b) => workedMs[b]! - workedMs[a]!);
  return [...addresses, ...former];
}

/**
 * Guesses a peer's addresses if it runs on this peer's machine and moved with it: its known ports at this peer's own
 * addresses.
 */
export function addressesOnMachine(
  { addresses, workedMs }: AddressBookEntry,
  own: readonly string[],
): readonly string[] {
  const isDialled = (address: string): boolean => parseRelayHint(address) === undefined;
  const known = [...new Set([...addresses, ...Object.keys(workedMs)])].filter(isDialled);
  const here = own.filter(isDialled).map(splitPort);
  const ports = new Set(known.map((address) => splitPort(address)[1]));
  // This peer's own port cannot be the other peer's.
  for (const [, port] of here) ports.delete(port);
  const candidates = here.flatMap(([host]) => [...ports].map((port) => `${host}:${port}`));
  return [...new Set(candidates)]
    .filter((candidate) => !known.includes(candidate))
    .slice(0, KNOWN_LIMIT);
}

/** The first three numbers of an IPv4 address, and the last one. */
const MACHINE = /^(\d+\.\d+\.\d+)\.(\d+)$/;

/**
 * Guesses a peer's addresses if all machines moved to this peer's network and kept their last octet, as behind a new
 * router: 10.0.5.7 for 192.168.1.7.
 */
export function addressesInNetwork(
  { addresses, workedMs }: AddressBookEntry,
  own: readonly string[],
): readonly string[] {
  const known = [...new Set([...addresses, ...Object.keys(workedMs)])];
  const candidates = own.flatMap((address) => {
    const [host] = splitPort(address);
    const network = MACHINE.exec(host)?.[1];
    if (network === undefined) return [];
    return known.flatMap((former) => {
      const [formerHost, port] = splitPort(former);
      const machine = MACHINE.exec(formerHost)?.[2];
      const there = `${network}.${machine}`;
      return machine === undefined || there === host ? [] : [`${there}:${port}`];
    });
  });
  return [...new Set(candidates)]
    .filter((candidate) => !known.includes(candidate))
    .slice(0, KNOWN_LIMIT);
}

const splitPort = (address: string): readonly [host: string, port: string] => {
  const at = address.lastIndexOf(':');
  return [address.slice(0, at), address.slice(at + 1)];
};

/** Enforces the limit by dropping addresses that are no longer announced, starting with the least recently working. */
function bounded(entry: AddressBookEntry): AddressBookEntry {
  const retained = addressesToDial(entry).slice(0, KNOWN_LIMIT);
  if (retained.length === Object.keys(entry.workedMs).length) return entry;
  const workedMs = Object.fromEntries(
    retained.map((address) => [address, entry.workedMs[address] ?? 0]),
  );
  return { ...entry, workedMs };
}
