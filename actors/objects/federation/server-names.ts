// The TLS server name (SNI) of a zone's API. Every peer of every zone routes that name to the zone.

const SUFFIX = '.zone.skein.internal';

/** The server name of the API across all zones. It lacks the suffix, so it differs from that of a zone named `all`. */
export const ALL_ZONES_SERVER_NAME = 'all-zones.skein.internal';

export const serverNameOf = (zone: string): string => `${zone}${SUFFIX}`;

/** Undefined if the server name does not name a zone. */
export const zoneNamed = (serverName: string): string | undefined =>
  serverName.endsWith(SUFFIX) ? serverName.slice(0, -SUFFIX.length) : undefined;
