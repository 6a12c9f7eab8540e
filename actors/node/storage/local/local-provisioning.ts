// Decides which local volumes this node has to create, and which it may remove. Pure; local-provisioner.ts does it.
//
//   claim selects this node ---> directory created ---> PersistentVolume written ---> the binder binds both
//   claim deleted and unused ---> directory to the trash ---> PersistentVolume removed   (Delete; Retain keeps both)

import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import { finalizersOf, isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import {
  isKeptBy,
  LOCAL_FINALIZER,
  localRefusal,
  localVolumeName,
  nodeOfLocalVolume,
  PROVISIONED_BY,
  SELECTED_NODE,
  storageClassOf,
  volumeStatus,
} from '../../../objects/storage/volume-claims.ts';
import {
  GEO_PROVISIONER,
  reservedGeoVolume,
  VACATED_NODE,
} from '../../../objects/storage/geo-volumes.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type StorageVolume = Stored<'PersistentVolume'>;

export type LocalStep =
  | { readonly type: 'make'; readonly claim: Claim; readonly name: string }
  /** A standby has gone to another node. */
  | { readonly type: 'vacate'; readonly name: string }
  | { readonly type: 'reserve'; readonly volume: StorageVolume; readonly name: string }
  | {
      readonly type: 'remove';
      readonly volume: StorageVolume;
      readonly name: string;
      /** Whether only the PersistentVolume object is deleted, while its data is kept. */
      readonly keepsData: boolean;
    };

type Objects = Pick<ObjectView, 'get' | 'list'>;

/** Undefined when there is nothing to do, or not on this node. */
export function stepForClaim(
  view: Objects,
  claim: Claim,
  node: string,
  provisioner: string,
): LocalStep | undefined {
  const isOurs = claim.metadata.annotations?.[SELECTED_NODE] === node;
  const isOpen = claim.status?.phase !== 'Bound' && (claim.spec?.volumeName ?? '') === '';
  if (!isOurs || !isOpen || isEnding(claim)) return undefined;
  const storageClass = view.get('StorageClass', '', storageClassOf(claim));
  if (storageClass?.provisioner !== provisioner) return undefined;
  if (localRefusal(claim) !== undefined) return undefined;
  const name = localVolumeName(claim);
  // The volume exists, so the binder does the rest.
  if (view.get('PersistentVolume', '', name) !== undefined) return undefined;
  const isGeo = provisioner === GEO_PROVISIONER;
  if (isGeo && reservedGeoVolume(view.list('PersistentVolume'), claim)) return undefined;
  return { type: 'make', claim, name };
}

/** Undefined when there is nothing to do, or not on this node. */
export function stepForVolume(
  view: Objects,
  volume: StorageVolume,
  node: string,
  provisioner: string,
): LocalStep | undefined {
  if (volume.metadata.annotations?.[PROVISIONED_BY] !== provisioner) return undefined;
  if (nodeOfLocalVolume(volume) !== node && volume.metadata.annotations?.[VACATED_NODE] === node)
    return { type: 'vacate', name: volume.metadata.name };
  if (nodeOfLocalVolume(volume) !== node || !finalizersOf(volume).includes(LOCAL_FINALIZER)) {
    return undefined;
  }
  const ref = volume.spec?.claimRef;
  const claim = view.get('PersistentVolumeClaim', ref?.namespace ?? '', ref?.name ?? '');
  const name = volume.metadata.name;
  const keepsData = volume.spec?.persistentVolumeReclaimPolicy !== 'Delete';
  // Without the uid of a claim, the volume is free for another claim, or reserved for one that may not exist yet.
  const isReleased = isEnding(volume) || (!keepsData && ref?.uid !== undefined);
  if (isKeptBy(volume, claim) || !isReleased) return { type: 'reserve', volume, name };
  return { type: 'remove', volume, name, keepsData };
}

export const reclaimPolicyOf = (view: Objects, claim: Claim): string =>
  view.get('StorageClass', '', storageClassOf(claim))?.reclaimPolicy ?? 'Delete';

/** The volume as it is stored, or the reason why it is not valid. */
export function provisionedVolume(
  volume: PersistentVolume,
  stamp: { readonly nowMs: number; readonly uid: string },
): PersistentVolume | { readonly refusal: string } {
  const prepared = prepareCreate('PersistentVolume', volume, stamp);
  if (!prepared.ok) return { refusal: prepared.message };
  return { ...prepared.object, status: volumeStatus(prepared.object, 'Available', stamp.nowMs) };
}
