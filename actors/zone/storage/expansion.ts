// Decides whether a bound claim may grow: its class must allow it and its node must have space. Pure.

import { NO_PLAN, type Moment, type Note, type Plan } from '../duties/controller.ts';
import {
  diskBytes,
  localCapacityBytes,
  promisedStorage,
} from '../../objects/storage/local-storage.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isReplicated } from '../../objects/storage/replicated-volumes.ts';
import {
  nodeOfLocalVolume,
  PROVISIONED_BY,
  storageBytes,
  storageClassOf,
} from '../../objects/storage/volume-claims.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type StorageVolume = Stored<'PersistentVolume'>;

export function expansion(
  view: ObjectView,
  claim: Claim,
  volume: StorageVolume,
  _moment: Moment,
): Plan {
  const storage = claim.spec?.resources?.requests?.['storage'] ?? '0';
  const moreBytes =
    storageBytes(claim.spec?.resources?.requests) - storageBytes(claim.status?.capacity);
  if (moreBytes <= 0 || isLeftToResizer(view, claim, volume)) return NO_PLAN;
  const refusal = whyNot(view, claim, volume);
  if (refusal !== undefined) {
    return { writes: [], notes: [claimNote(claim, 'Warning', 'VolumeResizeFailed', refusal)] };
  }
  const capacity = { ...volume.spec?.capacity, storage };
  return {
    writes: [
      {
        type: 'update',
        kind: 'PersistentVolume',
        object: { ...volume, spec: { ...volume.spec, capacity } },
      },
      {
        type: 'update',
        kind: 'PersistentVolumeClaim',
        object: { ...claim, status: { ...claim.status, capacity } },
      },
    ],
    notes: [claimNote(claim, 'Normal', 'VolumeResizeSuccessful', `Resized volume to ${storage}`)],
  };
}

/**
 * Whether another component expands the volume and reports progress in the claim: a CSI resizer, or the machines with
 * the replicas of a replicated volume.
 */
const isLeftToResizer = (view: ObjectView, claim: Claim, volume: StorageVolume): boolean =>
  (volume.spec?.csi !== undefined || isReplicated(volume)) &&
  view.get('StorageClass', '', storageClassOf(claim))?.allowVolumeExpansion === true;

function whyNot(view: ObjectView, claim: Claim, volume: StorageVolume): string | undefined {
  const storageClass = view.get('StorageClass', '', storageClassOf(claim));
  const name = nodeOfLocalVolume(volume);
  if (name === undefined || storageClass?.allowVolumeExpansion !== true) {
    return 'only dynamically provisioned volumes can be expanded, and only if their storage class has allowVolumeExpansion';
  }
  const node = view.get('Node', '', name);
  const capacityBytes = (node && localCapacityBytes(node)) ?? 0;
  const provisioner = volume.metadata.annotations?.[PROVISIONED_BY];
  const moreBytes =
    diskBytes(provisioner, storageBytes(claim.spec?.resources?.requests)) -
    diskBytes(provisioner, storageBytes(volume.spec?.capacity));
  const isEnough = (promisedStorage(view).get(name) ?? 0) + moreBytes <= capacityBytes;
  return isEnough
    ? undefined
    : `node ${name} does not have enough free storage for the larger volume`;
}

export const claimNote = (
  about: Claim,
  type: Note['type'],
  reason: string,
  message: string,
): Note => ({
  kind: 'PersistentVolumeClaim',
  about,
  type,
  reason,
  message,
});
