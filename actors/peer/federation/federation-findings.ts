// The findings of `skein doctor` about lost zones, the removal of this zone, and inactive values of Placements. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { ZoneObservation } from '../../../mesh/index.ts';
import { inactiveValues } from '../../kinds/skein/placement-confirmation.ts';
import type { FederationProblem } from '../../node/health/examination.ts';
import type { ObjectView } from '../../objects/objects.ts';
import {
  isRemoved,
  REJOIN,
  REMOVED,
  zoneOutages,
} from '../../zone/federation/distribution/zone-outages.ts';

/** The doctor reports an unreachable zone before it fails over, but not a link that is just being dialled again. */
const UNREACHABLE_AFTER_MS = 15_000;

export function federationFindings(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  zones: readonly ZoneObservation[],
  monotonicMs: number,
): readonly FederationProblem[] {
  const fault = { check: 'zone unreachable', severity: 'fault' } as const;
  const inactive = view.list('Placement').flatMap((placement) =>
    inactiveValues(placement).map(({ message }): FederationProblem => ({
      check: 'zones',
      severity: 'note',
      sentence: `in the Placement of ${placement.metadata?.namespace}, ${message}`,
    })),
  );
  if (isRemoved(records, zones)) {
    const sentence = `${REMOVED}; its spread namespaces keep running here, and get no more updates`;
    return [{ ...fault, sentence, remedy: REJOIN }, ...inactive];
  }
  const isLate = ({ isHeard, sinceMs }: ZoneObservation): boolean =>
    !isHeard && monotonicMs - sinceMs >= UNREACHABLE_AFTER_MS;
  const outages = zoneOutages(view, records, zones, isLate).map(
    ({ zone, title, effect, remedy }) => ({
      ...fault,
      about: zone,
      sentence: `${title}; ${effect}`,
      remedy,
    }),
  );
  return [...outages, ...inactive];
}
