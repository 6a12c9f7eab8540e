// Lets a backup or a restore reach a claim whose volume is in another zone.

import { setTimeout as delay } from 'node:timers/promises';
import { isAllowed } from '../client/access-review.ts';
import type { Client } from '../client/client.ts';
import { knownZones, ownZoneOf } from '../client/zones/zone-choice.ts';
import type { Invocation } from '../shell/command.ts';
import { refused } from '../shell/failure.ts';
import { POLL_INTERVAL_MS } from './claim-holder.ts';
import type { HeldClaim } from './claim-pods.ts';
import { otherZoneOf } from './volume-reports.ts';

type NamedClaim = Pick<HeldClaim, 'namespace' | 'name'>;

/** How long the home zone has to pass on an annotation. */
const MIRROR_TIMEOUT_MS = 5_000;

/** The invocation with a session in that zone; undefined if that zone does not let the user at the data of volumes. */
export async function invocationIn(
  invocation: Invocation,
  zone: string,
  namespace: string,
): Promise<Invocation | undefined> {
  const session = await invocation.session();
  const client = await session.inZone(zone);
  const resourceAttributes = {
    namespace,
    verb: 'create',
    group: 'skein.dev',
    resource: 'volumedata',
  };
  return (await isAllowed(client, resourceAttributes))
    ? { ...invocation, session: () => Promise.resolve({ ...session, client }) }
    : undefined;
}

export const otherZoneText = (zone: string): string =>
  `its volume is in zone ${zone}, which does not respond or gives you no access. Run this command there, or let that zone give you access with skein zones allow --admin`;

async function chooseZone(
  client: Client,
  { namespace, name }: NamedClaim,
  zone: string | null,
): Promise<void> {
  const { CLAIM_ZONES } = await import('../../actors/index.ts');
  await client.json({
    method: 'PATCH',
    path: `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${name}`,
    contentType: 'application/merge-patch+json',
    body: { metadata: { annotations: { [CLAIM_ZONES]: zone } } },
  });
}

/**
 * Runs `act` in the zone of the claim's volume. Without access there, a claim that `isNew` gets its volume in this zone
 * instead, unless its namespace has a primary zone.
 */
export async function inZoneOfClaim<T>(
  invocation: Invocation,
  claim: NamedClaim,
  isNew: boolean,
  act: (there: Invocation) => Promise<T>,
): Promise<T> {
  const { client } = await invocation.session();
  const zone = await otherZoneOf(client, claim.namespace, claim.name);
  const there =
    zone === undefined ? invocation : await invocationIn(invocation, zone, claim.namespace);
  if (there !== undefined) return act(there);
  if (!isNew) throw refused(otherZoneText(zone!));
  await chooseZone(client, claim, ownZoneOf(await knownZones(client))?.metadata.name ?? null);
  try {
    for (
      const endMs = performance.now() + MIRROR_TIMEOUT_MS;
      await otherZoneOf(client, claim.namespace, claim.name);
    ) {
      if (performance.now() > endMs) throw refused(otherZoneText(zone!));
      await delay(POLL_INTERVAL_MS, undefined, { signal: invocation.terminal.interrupted });
    }
    return await act(invocation);
  } finally {
    // From now on the volume itself ties the claim to this zone.
    await chooseZone(client, claim, null);
  }
}
