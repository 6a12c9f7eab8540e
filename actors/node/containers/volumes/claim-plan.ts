// Plans a claim's local directory as a pod's volume. Pure.

import type { Volume } from 'kubernetes-types/core/v1.d.ts';
import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { claimNameOf, isBoundTo } from '../../../objects/storage/volume-claims.ts';
import type { VolumeDependencies } from './volume-file.ts';
import { moveRefusal } from '../../../objects/storage/volume-moves.ts';

export interface ClaimPlan {
  readonly type: 'claim';
  readonly path: string;
  readonly isReadOnly: boolean;
  /** Whether only pods use the directory, so that its owner may be changed. */
  readonly isOwned: boolean;
}

export interface BoundClaim {
  readonly claim: Stored<'PersistentVolumeClaim'>;
  readonly volume: Stored<'PersistentVolume'>;
}

/** Errors: not-found (no claim or volume, or not bound yet), conflict. */
export function boundClaim(
  pod: Stored<'Pod'>,
  volume: Volume,
  { objects }: VolumeDependencies,
): Result<BoundClaim> {
  const namespace = pod.metadata.namespace;
  const name = claimNameOf(pod, volume)!;
  const claim = objects.get('PersistentVolumeClaim', namespace, name);
  if (claim === undefined)
    return failedWith('not-found', `persistentvolumeclaim "${name}" not found`);
  if (volume.ephemeral !== undefined && !isOwnedBy(claim, pod)) {
    const message = `PVC ${namespace}/${name} was not created for pod ${namespace}/${pod.metadata.name} (pod is not owner)`;
    return failedWith('conflict', message);
  }
  const volumeName = claim.spec?.volumeName ?? '';
  if (claim.status?.phase !== 'Bound' || volumeName === '') {
    return failedWith('not-found', `persistentvolumeclaim "${name}" is not bound to a volume yet`);
  }
  const found = objects.get('PersistentVolume', '', volumeName);
  if (found === undefined || !isBoundTo(found, claim)) {
    return failedWith(
      'not-found',
      `persistentvolume "${volumeName}" does not exist or is not bound to claim "${name}"`,
    );
  }
  const refusal = moveRefusal(found, pod);
  return refusal === undefined ? ok({ claim, volume: found }) : failedWith('conflict', refusal);
}

/** A volume that is a directory of this machine already. Errors: unsupported. */
export function claimPlan(volume: Volume, { volume: found }: BoundClaim): Result<ClaimPlan> {
  const name = found.metadata.name;
  if (found.spec?.volumeMode === 'Block') {
    return failedWith(
      'unsupported',
      `"${name}" has volumeMode Block, which needs a peer that runs as root, and a local path below /dev`,
    );
  }
  const path = found.spec?.local?.path ?? found.spec?.hostPath?.path;
  if (path === undefined) {
    return failedWith('unsupported', `volume "${name}" is of a type that no node can mount`);
  }
  const isReadOnly = volume.persistentVolumeClaim?.readOnly === true;
  // A pod that mounts the volume read-only does not take ownership of the files.
  return ok({
    type: 'claim',
    path,
    isReadOnly,
    isOwned: !isReadOnly && found.spec?.local !== undefined,
  });
}

const isOwnedBy = ({ metadata }: Stored<'PersistentVolumeClaim'>, pod: Stored<'Pod'>): boolean =>
  metadata.ownerReferences?.some(({ uid }) => uid === pod.metadata.uid) === true;
