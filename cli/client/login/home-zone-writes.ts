// Sends a write to the home zone directly, if that zone has refused it from the zone that forwarded it.
//
// A forwarded write has only the rights that the home zone gives to the forwarding zone. A login that is signed in to
// the home zone too has its own rights there.

import { asFailure, isForbidden, unlessUnavailable } from '../../shell/failure.ts';
import { withApi, type Client, type Request } from '../client.ts';
import { namespaceIn } from '../zones/zone-failover.ts';

/** The versions and uids of a mirror mean nothing in the home zone. */
const hasPrecondition = ({ body, text }: Request): boolean =>
  /"(resourceVersion|uid)"/.test(text ?? JSON.stringify(body ?? {}));

export function withHomeZoneWrites(
  client: Client,
  inZone: (zone: string) => Promise<Client>,
): Client {
  const json = async <T>(request: Request, signal?: AbortSignal): Promise<T> => {
    try {
      return await client.json<T>(request, signal);
    } catch (error) {
      const namespace = namespaceIn(request.path);
      const isForwarded = isForbidden(error) && /User "zone:/.test(asFailure(error).message);
      const isWrite = (request.method ?? 'GET') !== 'GET';
      if (!isForwarded || !isWrite || namespace === undefined || hasPrecondition(request))
        throw error;
      const placement = await unlessUnavailable(client.api.placements(namespace).get('placement'));
      const home = placement?.status?.home;
      const direct = home === undefined ? undefined : await inZone(home).catch(() => undefined);
      if (direct === undefined) throw error;
      return direct.json<T>(request, signal).catch((second: unknown) => {
        throw isForbidden(second) ? error : second;
      });
    }
  };
  return withApi({ ...client, json });
}
