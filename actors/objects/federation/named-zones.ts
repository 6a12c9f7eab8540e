// A Placement names its zones, so that a zone which joins later gets no Secrets unasked. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { Placement } from '../../kinds/skein/placement-fields.ts';
import { charterOf } from './charter.ts';
import type { Migration } from '../upgrade/migration.ts';
import { convertObjects } from '../upgrade/stored-objects.ts';

type Records = Pick<StoreView, 'get'>;

/** A Placement without zones gets those that run pods today. It stays as it is until this zone is federated. */
export function withNamedZones<P extends Placement>(placement: P, records: Records): P {
  const { zones: members } = charterOf(records) ?? {};
  if (placement.spec?.zones !== undefined || members === undefined) return placement;
  const zones = Object.keys(members).filter((zone) => members[zone]!.isWitness !== true);
  return { ...placement, spec: { ...placement.spec, zones: zones.toSorted() } };
}

export const namedZonesMigration: Migration = {
  name: 'named-zones',
  description: 'A namespace that is spread over all zones stays in those that there are now.',
  offUntilThen:
    'a zone that joins still gets the Secrets of all namespaces that are spread without --over',
  plan: (view) =>
    convertObjects(view, 'Placement', (placement, isMirror) =>
      isMirror ? placement : withNamedZones(placement, view),
    ),
};
