// Actor addresses: `skein://PEER/PATH`, plus `#INCARNATION` when an actor was spawned under a reusable name.

/**
 * The name of an actor in the whole cluster. PATH is the names from the root down, joined by "/". An address without an
 * incarnation means whichever actor currently has the path (well-known actors).
 */
export type Address = string & { readonly __address: unique symbol };

const SCHEME = 'skein://';

export interface AddressParts {
  readonly peer: string;
  readonly path: string;
  readonly incarnation?: number | undefined;
}

export function formatAddress(parts: AddressParts): Address {
  const suffix = parts.incarnation === undefined ? '' : `#${parts.incarnation}`;
  return `${SCHEME}${parts.peer}/${parts.path}${suffix}` as Address;
}

/** The peer in an address, without parsing the rest. */
export function peerOf(address: Address): string {
  return address.slice(SCHEME.length, address.indexOf('/', SCHEME.length));
}

/** Undefined when `text` is not an address. */
export function parseAddress(text: string): AddressParts | undefined {
  // Parsed by hand, as a regular expression is too slow here: this runs for each message from another peer.
  if (!text.startsWith(SCHEME)) return undefined;
  const slash = text.indexOf('/', SCHEME.length);
  const hash = text.indexOf('#', SCHEME.length);
  const end = hash < 0 ? text.length : hash;
  if (slash <= SCHEME.length || slash + 1 >= end) return undefined;
  const peer = text.slice(SCHEME.length, slash);
  const path = text.slice(slash + 1, end);
  if (hash < 0) return { peer, path, incarnation: undefined };
  const incarnation = text.slice(hash + 1);
  return /^\d+$/.test(incarnation) ? { peer, path, incarnation: Number(incarnation) } : undefined;
}
