// Zones below the oldest format level, with which this release exchanges nothing but heartbeats. Pure.

import { OLDEST_LEVEL, type StoreView } from '../../../consensus/index.ts';
import type { ZoneObservation } from '../../../mesh/index.ts';
import { charterOf, ownZone } from './charter.ts';

/** The other zones of the charter that are not known to be at the oldest level or above. No report counts as too old. */
export function zonesBelowOldestLevel(
  records: Pick<StoreView, 'get'>,
  observations: readonly Pick<ZoneObservation, 'name' | 'report'>[],
): readonly string[] {
  const levelOf = (zone: string): number =>
    observations.find(({ name }) => name === zone)?.report?.level ?? 0;
  return Object.keys(charterOf(records)?.zones ?? {})
    .filter((zone) => zone !== ownZone(records) && levelOf(zone) < OLDEST_LEVEL)
    .sort();
}

export const describeOldZone = (zone: string) => ({
  title: `zone ${zone} is below format level ${OLDEST_LEVEL}, so this zone refuses its link`,
  remedy: `upgrade ${zone} to Skein 0.5.0, and run \`skein upgrade finish\` there`,
});
