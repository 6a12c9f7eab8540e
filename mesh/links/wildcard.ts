// Wildcard addresses, on which a socket can listen but which no other machine can dial. Pure.

const WILDCARD = /^(?:0\.0\.0\.0|::|\[::\]):\d+$/;

/** Filters `host:port` addresses. Release 0.2.0 stored the listen address of a zone's first peer. */
export const withoutWildcards = (addresses: readonly string[]): readonly string[] =>
  addresses.filter((address) => !WILDCARD.test(address));
