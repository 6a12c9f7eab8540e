// Finds the volumes on a node's own disk that tie a pod to that node. Pure.

import type { ObjectView } from '../objects.ts';
import { isBoundTo, isProvisionedHere } from './volume-claims.ts';
import { isReplicated } from './replicated-volumes.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** Ephemeral volumes do not count: a replacement gets its own. */
export function localVolumesOf(
  view: Pick<ObjectView, 'get'>,
  { metadata, spec }: Stored<'Pod'>,
): readonly Stored<'PersistentVolume'>[] {
  return (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim }) => {
    if (persistentVolumeClaim === undefined) return [];
    const { claimName } = persistentVolumeClaim;
    const claim = view.get('PersistentVolumeClaim', metadata.namespace, claimName);
    const volume = view.get('PersistentVolume', '', claim?.spec?.volumeName ?? '');
    if (claim === undefined || volume === undefined || !isBoundTo(volume, claim)) return [];
    return isLocal(volume) ? [volume] : [];
  });
}

export function isLocal(volume: Stored<'PersistentVolume'>): boolean {
  if (isProvisionedHere(volume)) return true;
  const { local, hostPath, nodeAffinity } = volume.spec ?? {};
  return (local ?? hostPath) !== undefined && nodeAffinity !== undefined && !isReplicated(volume);
}
