// Puts a simulated site back to an earlier format level.

import { inNameOf } from '../../../../actors/objects/store/object-store.ts';
import { migrationMarker } from '../../../../actors/objects/upgrade/migration.ts';
import { levelKey } from '../../../../consensus/index.ts';
import { unwrap } from '../../../../runtime/index.ts';
import type { Site } from './site.ts';

/** The peers of a zone, by default of the first. */
export const peersOf = ({ world }: Site, zone?: string) =>
  world.machines
    .find((machine) => zone === undefined || machine.zone === zone)!
    .cluster.up()
    .map(({ life }) => life.peer);

/** Makes the store that of a zone whose peers were upgraded, and whose upgrade is not finished. */
export async function lowerLevel(site: Site, level: number, zone?: string): Promise<void> {
  const { store } = peersOf(site, zone).find((peer) => peer.store.status().role === 'leader')!;
  const success = [
    { type: 'put', key: levelKey, value: String(level) },
    { type: 'delete', key: migrationMarker.key },
  ] as const;
  unwrap(await store.transact({ compare: [], success }, inNameOf({ type: 'leader' })));
  await site.world.sleep(2);
}
