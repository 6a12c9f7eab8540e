// The API resources of federation, as this machine serves them.

import type { ExtraResource } from '../../api/extra-resources.ts';
import type { PeerParts } from '../peer-parts.ts';
import { evacuations } from '../resources/skein-evacuations.ts';
import { zones, zoneTies } from '../resources/skein-zones.ts';
import { acceptances } from '../resources/acceptances.ts';
import { lateEditResource } from '../resources/late-edits.ts';
import { zoneChanges } from '../resources/zone-changes.ts';
import { newsOf } from '../open-ties.ts';
import type { TyingWish } from './zone-tying.ts';
import { tieToOthers } from './zone-tying.ts';
import type { Prepared } from './host-preparation.ts';

export function zoneResources(prepared: Prepared, parts: PeerParts): readonly ExtraResource[] {
  const { identity, clock, kept } = prepared;
  const tie = (wish: TyingWish) => tieToOthers(wish, parts, identity, clock);
  const ownNews = () => newsOf(parts.mesh, parts.store, kept.current().zone);
  const ports = { ...parts, clock, zone: kept.current().zone, ownNews, tie };
  const ofCharter = [zones(ports), zoneTies(ports), zoneChanges(parts)];
  return [...ofCharter, evacuations(parts), acceptances(ports), lateEditResource(ports)];
}
