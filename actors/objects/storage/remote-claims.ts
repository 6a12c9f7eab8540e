// The claims of spread namespaces whose current data is in another zone. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { charterOf, ownZone, spreadOf } from '../federation/charter.ts';
import { usableZones, zoneRefusal } from '../federation/claim-zones.ts';
import type { ObjectView } from '../objects.ts';

/** The zone in which pods use the claim, unless that is this zone. */
export const otherZoneOf = (
  view: ObjectView,
  records: StoreView,
  claim: Stored<'PersistentVolumeClaim'>,
): string | undefined =>
  zoneRefusal(view, records, claim) === undefined
    ? undefined
    : usableZones(view, records, claim).find((zone) => zone !== ownZone(records));

/** Stand-ins for the replicated claims of StatefulSets whose pods have not run in this zone. All namespaces for ''. */
export const absentClaims = (
  view: ObjectView,
  records: StoreView,
  asked: string,
): readonly Stored<'PersistentVolumeClaim'>[] =>
  Object.entries(charterOf(records)?.namespaces ?? {})
    .filter(
      ([namespace]) =>
        [namespace, ''].includes(asked) && spreadOf(records, namespace) !== undefined,
    )
    .flatMap(([namespace, { writers }]) =>
      Object.entries(writers?.claims ?? {})
        .filter(([name]) => view.get('PersistentVolumeClaim', namespace, name) === undefined)
        .map(([name, { className, storage }]) => ({
          metadata: { namespace, name, uid: '' },
          spec: { storageClassName: className, resources: { requests: { storage } } },
        })),
    );
