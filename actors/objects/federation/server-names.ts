// The name of a zone's API in TLS: any peer of any zone that is asked for it leads there.

const SUFFIX = '.zone.skein.internal';

export const serverNameOf = (zone: string): string => `${zone}${SUFFIX}`;

/** Undefined for a name that is no zone's. */
export const zoneNamed = (serverName: string): string | undefined =>
  serverName.endsWith(SUFFIX) ? serverName.slice(0, -SUFFIX.length) : undefined;
