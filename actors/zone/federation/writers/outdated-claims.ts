// Finds the claim of a StatefulSet whose volume another zone took over, and has deleted since. Pure.
//
// Each zone has its own object for such a claim, so no deletion record reaches a former primary zone that was away.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isMirrorable } from '../../../objects/federation/mirrored-kinds.ts';
import { zoneThatEnded } from '../../../objects/federation/primary-record.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { isStandby } from '../../../objects/storage/geo-volumes.ts';

export function outdatedClaimOf(
  view: Pick<ObjectView, 'get'>,
  records: Pick<StoreView, 'get'>,
  volume: Stored<'PersistentVolume'>,
): Stored<'PersistentVolumeClaim'> | undefined {
  const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
  const id = volume.metadata.name;
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  if (isStandby(volume)) return undefined;
  if (claim?.spec?.volumeName !== id || isEnding(claim)) return undefined;
  const isEnded = zoneThatEnded(records, namespace, id) !== undefined;
  return isEnded && !isMirrorable('PersistentVolumeClaim', claim) ? claim : undefined;
}
