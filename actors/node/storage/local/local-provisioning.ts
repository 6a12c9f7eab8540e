// Decides which local volumes this node has to create, and which it may remove. Pure; local-provisioner.ts does it.
//
//   claim selects this node ---> directory created ---> PersistentVolume written ---> the binder binds both
//   claim deleted and unused ---> directory removed ---> PersistentVolume removed      (Delete; Retain keeps both)

import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import { finalizersOf, isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import {
  isBoundTo,
  LOCAL_FINALIZER,
  LOCAL_PROVISIONER,
  localRefusal,
  localVolume,
  localVolumeName,
  nodeOfLocalVolume,
  SELECTED_NODE,
  storageClassOf,
  volumeStatus,
} from '../../../objects/storage/volume-claims.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type StorageVolume = Stored<'PersistentVolume'>;

export type LocalStep =
  | { readonly type: 'make'; readonly claim: Claim; readonly name: string }
  | {
      readonly type: 'remove';
      readonly volume: StorageVolume;
      readonly name: string;
      /** Whether only the PersistentVolume object is deleted, while its data is kept. */
      readonly keepsData: boolean;
    };

type Objects = Pick<ObjectView, 'get'>;

/** Undefined when there is nothing to do, or not on this node. */
export function stepForClaim(view: Objects, claim: Claim, node: string): LocalStep | undefined {
  const isOurs = claim.metadata?.annotations?.[SELECTED_NODE] === node;
  const isOpen = claim.status?.phase !== 'Bound' && (claim.spec?.volumeName ?? '') === '';
  if (!isOurs || !isOpen || isEnding(claim)) return undefined;
  const storageClass = view.get('StorageClass', '', storageClassOf(claim));
  if (storageClass?.provisioner !== LOCAL_PROVISIONER) return undefined;
  if (localRefusal(claim) !== undefined) return undefined;
  const name = localVolumeName(claim);
  // The volume exists, so the binder does the rest.
  if (view.get('PersistentVolume', '', name) !== undefined) return undefined;
  return { type: 'make', claim, name };
}

/** Undefined when there is nothing to do, or not on this node. */
export function stepForVolume(
  view: Objects,
  volume: StorageVolume,
  node: string,
): LocalStep | undefined {
  if (nodeOfLocalVolume(volume) !== node || !finalizersOf(volume).includes(LOCAL_FINALIZER)) {
    return undefined;
  }
  const ref = volume.spec?.claimRef;
  const claim = view.get('PersistentVolumeClaim', ref?.namespace ?? '', ref?.name ?? '');
  if (claim !== undefined && isBoundTo(volume, claim)) return undefined;
  const keepsData = volume.spec?.persistentVolumeReclaimPolicy !== 'Delete';
  // Without a claimRef, a user has released the volume for another claim.
  if (!isEnding(volume) && (keepsData || ref === undefined)) return undefined;
  return { type: 'remove', volume, name: volume.metadata?.name ?? '', keepsData };
}

/** The volume for `path`, reserved for its claim, or the reason why there is none. */
export function provisionedVolume(
  view: Objects,
  claim: Claim,
  made: {
    readonly node: string;
    readonly path: string;
    readonly nowMs: number;
    readonly uid: string;
  },
): PersistentVolume | { readonly refusal: string } {
  const { node, path, nowMs, uid } = made;
  const policy = view.get('StorageClass', '', storageClassOf(claim))?.reclaimPolicy ?? 'Delete';
  const prepared = prepareCreate('PersistentVolume', localVolume(claim, node, path, policy), {
    nowMs,
    uid,
  });
  if (!prepared.ok) return { refusal: prepared.message };
  return { ...prepared.object, status: volumeStatus(prepared.object, 'Available', nowMs) };
}
