// Decides the next step of one PersistentVolume: its phase follows its claim. Pure.
//
// The directories of `skein-local` volumes are deleted by their node, which then deletes the volumes.

import { NO_PLAN, type Moment, type Note, type Plan } from '../duties/controller.ts';
import {
  finalizersOf,
  isEnding,
  withFinalizer,
  withoutFinalizer,
} from '../../objects/finalizers.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import {
  isBoundTo,
  nodeOfLocalVolume,
  PROVISIONED_BY,
  VOLUME_PROTECTION,
  volumeStatus,
  withoutDirectory,
} from '../../objects/storage/volume-claims.ts';

type StorageVolume = Stored<'PersistentVolume'>;

export function reconcileVolume(view: ObjectView, volume: StorageVolume, moment: Moment): Plan {
  const phase = phaseOf(view, volume);
  const policy = volume.spec?.persistentVolumeReclaimPolicy;
  const isToGo =
    phase !== 'Bound' && (isEnding(volume) || (phase === 'Released' && policy === 'Delete'));
  if (isToGo && isLost(view, volume)) return { writes: [withoutDirectory(volume, moment.nowMs)] };
  if (isEnding(volume)) {
    const isHeld = phase === 'Bound' || !finalizersOf(volume).includes(VOLUME_PROTECTION);
    if (isHeld) return NO_PLAN;
    return { writes: [withoutFinalizer('PersistentVolume', volume, VOLUME_PROTECTION)] };
  }
  if (!finalizersOf(volume).includes(VOLUME_PROTECTION)) {
    return { writes: [withFinalizer('PersistentVolume', volume, VOLUME_PROTECTION)] };
  }
  if (volume.status?.phase === phase || volume.status?.phase === 'Failed') return NO_PLAN;
  const object = { ...volume, status: volumeStatus(volume, phase, moment.nowMs) };
  // A volume that was provisioned for its claim is also deleted by its provisioner.
  const isMade = volume.metadata.annotations?.[PROVISIONED_BY] !== undefined;
  if (phase !== 'Released' || policy === 'Retain' || isMade) {
    return { writes: [{ type: 'update', kind: 'PersistentVolume', object }] };
  }
  const message = `cannot ${policy?.toLowerCase()} a volume that was not dynamically provisioned: remove its data and delete it, or set persistentVolumeReclaimPolicy to Retain`;
  const failed = { ...volumeStatus(volume, 'Failed', moment.nowMs), message };
  return {
    writes: [{ type: 'update', kind: 'PersistentVolume', object: { ...object, status: failed } }],
    notes: [note(volume, 'VolumeFailedDelete', message)],
  };
}

function phaseOf(view: ObjectView, volume: StorageVolume): string {
  const ref = volume.spec?.claimRef;
  if (ref === undefined) return 'Available';
  const claim = view.get('PersistentVolumeClaim', ref.namespace ?? '', ref.name ?? '');
  if (claim !== undefined && isBoundTo(volume, claim)) {
    return claim.spec?.volumeName === volume.metadata.name ? 'Bound' : 'Available';
  }
  // Reserved for a claim that does not exist yet.
  return ref.uid === undefined ? 'Available' : 'Released';
}

/** The volume's node has left the zone together with the data, so no peer remains that could delete the directory. */
function isLost(view: ObjectView, volume: StorageVolume): boolean {
  const node = nodeOfLocalVolume(volume);
  return node !== undefined && view.get('Node', '', node) === undefined;
}

const note = (about: StorageVolume, reason: string, message: string): Note => ({
  kind: 'PersistentVolume',
  about,
  type: 'Warning',
  reason,
  message,
});
