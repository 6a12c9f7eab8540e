// Lets a backup or a restore reach a claim whose volume is in another zone.

import { isAllowed } from '../client/access-review.ts';
import type { Client } from '../client/client.ts';
import { knownZones, ownZoneOf } from '../client/zones/zone-choice.ts';
import { refused } from '../shell/failure.ts';
import { otherZoneOf } from './volume-reports.ts';
import type { NamedClaim } from './claim-pods.ts';
import { type StorageContext, undo } from './storage-context.ts';
import { waitFor } from '../client/waiting.ts';
import { CLAIM_ZONES, type Stored } from '../../actors/index.ts';

/** How long the home zone has to pass on an annotation. */
const MIRROR_TIMEOUT_MS = 5_000;

/** The context with a client of that zone; undefined if that zone does not let the user at the data of volumes. */
export async function contextIn(
  context: StorageContext,
  zone: string,
  namespace: string,
): Promise<StorageContext | undefined> {
  const client = await context.inZone(zone);
  const resourceAttributes = {
    namespace,
    verb: 'create',
    group: 'skein.dev',
    resource: 'volumedata',
  };
  return (await isAllowed(client, resourceAttributes)) ? { ...context, client } : undefined;
}

export const otherZoneText = (zone: string): string =>
  `its volume is in zone ${zone}, which does not respond or gives you no access. Run this command there, or let that zone give you access with skein zones allow --admin`;

async function chooseZone(
  client: Client,
  { namespace, name }: NamedClaim,
  zone: string | null,
): Promise<void> {
  await client.api
    .persistentVolumeClaims(namespace)
    .patch(name, { metadata: { annotations: { [CLAIM_ZONES]: zone } } });
}

/**
 * Runs `act` in the zone of the claim's volume. Without access there, a claim that `isNew` gets its volume in this zone
 * instead, unless its namespace has a primary zone.
 */
export async function inZoneOfClaim<T>(
  context: StorageContext,
  claim: NamedClaim,
  isNew: boolean,
  act: (there: StorageContext) => Promise<T>,
): Promise<T> {
  const { client, terminal } = context;
  const readOtherZone = (): Promise<string | undefined> =>
    otherZoneOf(client, claim.namespace, claim.name);
  const zone = await readOtherZone();
  if (zone === undefined) return act(context);
  const there = await contextIn(context, zone, claim.namespace);
  if (there !== undefined) return act(there);
  if (!isNew) throw refused(otherZoneText(zone));

  await chooseZone(client, claim, ownZoneOf(await knownZones(client))?.metadata.name ?? null);
  try {
    await waitFor(client, terminal.interrupted, readOtherZone, {
      until: (otherZone) => otherZone === undefined,
      timeoutMs: MIRROR_TIMEOUT_MS,
      timeoutText: () => otherZoneText(zone),
    });
    return await act(context);
  } finally {
    // From now on the volume itself ties the claim to this zone.
    await undo(client, () => chooseZone(client, claim, null));
  }
}

/** Whether the claim's geo-replicated volume is written in another zone than the one that returned the claim. */
export const isInOtherZone = ({ status }: Stored<'PersistentVolumeClaim'>): boolean =>
  status?.conditions?.some(({ type }) => type === 'skein.dev/OtherZone') === true;
