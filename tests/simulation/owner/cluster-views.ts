// What the owner reads from the public API: the home zone, and the state of the namespace's volumes.

import type { PersistentVolumeList } from 'kubernetes-types/core/v1.d.ts';
import { isGeoVolume, isStandby } from '../../../actors/objects/storage/geo-volumes.ts';
import { NAMESPACE } from './applications.ts';
import { ZONES } from './sequence.ts';
import type { OwnerWorld } from './world.ts';
import type { Move, ZoneObject } from '../../../actors/index.ts';

const API = '/apis/skein.dev/v1';
export const MOVE_PATH = `${API}/moves/${NAMESPACE}`;

/** What `skein move` shows in the zone. */
export async function readMove(
  world: OwnerWorld,
  zone: string,
): Promise<Move['status'] | undefined> {
  const { status, body } = await world.get(zone, MOVE_PATH);
  return status === 200 ? (body as Move).status : undefined;
}

/** What `skein zones` shows in the zone. Empty if the zone does not respond. */
export async function readZones(world: OwnerWorld, zone: string): Promise<readonly ZoneObject[]> {
  const { status, body } = await world.get(zone, `${API}/zones`);
  return status === 200 ? (body as { readonly items: readonly ZoneObject[] }).items : [];
}

/** Resolves with the zone to ask about the namespace, given the zone that the owner would like to ask. */
export type ZoneChooser = (wanted?: string) => Promise<string>;

/**
 * Chooses the wanted zone if the namespace is spread there, and else the home zone, or the zone in which the spread has ended. A command in a zone without the
 * namespace would be about another namespace of the same name.
 */
export function createZoneChooser(
  world: OwnerWorld,
  retiredZones: ReadonlySet<string>,
): ZoneChooser {
  let lastHome: string = ZONES[0];
  const has = async (zone: string, path: string): Promise<boolean> =>
    (await world.get(zone, path)).status === 200;
  const isSpreadTo = (zone: string): Promise<boolean> =>
    has(zone, `${API}/namespaces/${NAMESPACE}/placements/placement`);
  const isHome = async (zone: string): Promise<boolean> =>
    (await readZones(world, zone)).some(
      ({ metadata, status }) => metadata.name === zone && status.homeOf.includes(NAMESPACE),
    );
  const hasVolumes = async (zone: string): Promise<boolean> => {
    const { status, body } = await world.get(zone, '/api/v1/persistentvolumes');
    const { items = [] } = status === 200 ? (body as PersistentVolumeList) : {};
    return items.some((volume) => isGeoVolume(volume) && !isStandby(volume));
  };
  const findZone = async (
    holds: (zone: string) => Promise<boolean>,
  ): Promise<string | undefined> => {
    for (const zone of new Set([lastHome, ...ZONES])) if (await holds(zone)) return zone;
    return undefined;
  };
  return async (wanted) => {
    const home = await findZone(isHome);
    lastHome = home ?? lastHome;
    if (wanted !== undefined && (await isSpreadTo(wanted))) return wanted;
    const found = home ?? (await findZone(isSpreadTo)) ?? (await findZone(hasVolumes));
    const isGone = retiredZones.has(lastHome) && world.zones.of(lastHome).up().length === 0;
    return found ?? (isGone ? ZONES.find((zone) => zone !== lastHome)! : lastHome);
  };
}
