// `--zone`: calls the API of another zone, or of all zones, through whichever peer responds.

import type { Client } from '../client/client.ts';
import { isNotFound, refused, unreachablePeer } from '../shell/failure.ts';
import type { CommandFailure } from '../shell/failure.ts';
import type { PeerAccess } from '../kubeconfig/kubeconfig.ts';

/** A zone as a peer reports it. */
export interface KnownZone {
  readonly metadata: { readonly name: string };
  readonly spec?: {
    /** The TLS server name (SNI) of the zone's API, by which any peer routes connections to the zone. */
    readonly serverName?: string;
    /** The certificate authority of the zone's API, as PEM. */
    readonly apiAuthority?: string;
  };
  readonly status?: { readonly state?: string; readonly silentSince?: string };
}

/** The zones that the peer knows. Empty if the peer's version has no federation. */
export async function knownZones(client: Client): Promise<readonly KnownZone[]> {
  try {
    const path = '/apis/skein.dev/v1/zones';
    return (await client.json<{ readonly items: readonly KnownZone[] }>({ path })).items;
  } catch (error) {
    if (isNotFound(error)) return [];
    throw error;
  }
}

/** The access to a zone through a peer of another zone. Undefined for that peer's own zone. */
export function accessTo({ spec }: KnownZone, through: PeerAccess): PeerAccess | undefined {
  const { serverName, apiAuthority } = spec ?? {};
  if (serverName === undefined || apiAuthority === undefined) return undefined;
  return { ...through, serverName, authority: apiAuthority };
}

/** The failure for a zone that is unreachable now. */
export function silence({ metadata, status }: KnownZone): CommandFailure | undefined {
  if (status?.silentSince === undefined) return undefined;
  return unreachablePeer(`Zone ${metadata.name} has been unreachable since ${status.silentSince}.`);
}

export async function zoneNamed(client: Client, name: string): Promise<KnownZone> {
  const zones = await knownZones(client);
  const found = zones.find(({ metadata }) => metadata.name === name);
  if (found === undefined) {
    throw refused(`There is no zone ${JSON.stringify(name)}. \`skein zones\` lists them.`);
  }
  return found;
}
