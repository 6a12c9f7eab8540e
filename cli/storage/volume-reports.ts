// Reads where claims have their data, and finds the zone in which a command must reach it.

import type { VolumeReport } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import type { Session } from '../client/session.ts';
import { unlessUnavailable } from '../shell/failure.ts';

/** Of all namespaces for ''. */
export const volumeReports = (
  client: Client,
  namespace: string,
): Promise<readonly VolumeReport[]> =>
  client.api.volumeReports(namespace).list({ isOfOwnZone: true });

/** The other zone in which pods use the claim; undefined if that is this one, or unknown. */
export async function otherZoneOf(
  client: Client,
  namespace: string,
  claim: string,
): Promise<string | undefined> {
  const reports = await unlessUnavailable(volumeReports(client, namespace));
  return reports?.find(({ metadata }) => metadata.name === claim)?.status.otherZone;
}

export async function clientForClaim(
  { client, inZone }: Pick<Session, 'client' | 'inZone'>,
  namespace: string,
  claim: string,
): Promise<Client> {
  const zone = await otherZoneOf(client, namespace, claim);
  return zone === undefined ? client : inZone(zone);
}
