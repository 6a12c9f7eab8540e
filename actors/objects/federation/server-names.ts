// The TLS server name (SNI) of a zone's API. Every peer of every zone routes that name to the zone.

const SUFFIX = '.zone.skein.internal';

export const serverNameOf = (zone: string): string => `${zone}${SUFFIX}`;

/** Undefined if the server name does not name a zone. */
export const zoneNamed = (serverName: string): string | undefined =>
  serverName.endsWith(SUFFIX) ? serverName.slice(0, -SUFFIX.length) : undefined;
