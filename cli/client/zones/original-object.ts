// Reads an object in the zone that decides on its deletion, which a lagging mirror does not show.

import type { Client } from '../client.ts';
import type { ApiObject } from '../watch.ts';
import { isOutage } from '../../shell/failure.ts';

const DRY_RUN = { apiVersion: 'v1', kind: 'DeleteOptions', dryRun: ['All'] };

/**
 * Every zone forwards the dry run of a deletion to the home zone, or for a StatefulSet's claim to the primary zone. The
 * result is the object as a deletion would leave it, and undefined if that zone refuses. Throws during an outage.
 */
export const findOriginal = (client: Client, path: string): Promise<ApiObject | undefined> =>
  client
    .json<ApiObject>({ method: 'DELETE', path, body: DRY_RUN, isQuiet: true, isOfOwnZone: true })
    .catch((error: unknown) => {
      if (isOutage(error)) throw error;
      return undefined;
    });
