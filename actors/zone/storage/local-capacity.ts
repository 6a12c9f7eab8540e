// Chooses the node for a local volume that does not wait for a pod: the one with the most space. Pure.

import { GEO_PROVISIONER, geoRefusal } from '../../objects/storage/geo-volumes.ts';
import {
  diskBytes,
  localCapacityBytes,
  promisedStorage,
} from '../../objects/storage/local-storage.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { storageBytes } from '../../objects/storage/volume-claims.ts';

/** The node with the most space; undefined when none has enough. */
export function nodeWithMostSpace(
  view: ObjectView,
  claim: Stored<'PersistentVolumeClaim'>,
  provisioner: string,
): string | undefined {
  const promised = promisedStorage(view);
  const wanted = diskBytes(provisioner, storageBytes(claim.spec?.resources?.requests));
  const offers = view.list('Node').flatMap((node) => {
    if (provisioner === GEO_PROVISIONER && geoRefusal(node) !== undefined) return [];
    const name = node.metadata?.name ?? '';
    const leftBytes = (localCapacityBytes(node) ?? -1) - (promised.get(name) ?? 0);
    const isFit = isNodeReady(node) && node.spec?.unschedulable !== true && leftBytes >= wanted;
    return isFit ? [{ name, leftBytes }] : [];
  });
  return offers.sort((a, b) => b.leftBytes - a.leftBytes)[0]?.name;
}
