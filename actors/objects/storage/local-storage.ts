// Counts how much of each node's local storage is promised to claims. Pure.

import type { ObjectView } from '../objects.ts';
import { nodesWithReplicas } from './replicated-volumes.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { quantityUnits } from '../../values/quantity.ts';
import {
  LOCAL_PROVISIONER,
  LOCAL_STORAGE_KEY,
  nodeOfLocalVolume,
  SELECTED_NODE,
  storageBytes,
  storageClassOf,
} from './volume-claims.ts';

/** Undefined for a node that provides no local volumes. */
export const localCapacityBytes = ({ metadata }: Stored<'Node'>): number | undefined => {
  const annotation = metadata?.annotations?.[LOCAL_STORAGE_KEY];
  return annotation === undefined ? undefined : quantityUnits(annotation);
};

/** The storage committed on each node: the size of its existing local volumes plus the volumes planned for it. */
export function promisedStorage(view: Pick<ObjectView, 'get' | 'list'>): Map<string, number> {
  const promised = new Map<string, number>();
  const add = (node: string | undefined, bytes: number): void => {
    if (node !== undefined) promised.set(node, (promised.get(node) ?? 0) + bytes);
  };
  for (const volume of view.list('PersistentVolume')) {
    const sizeBytes = storageBytes(volume.spec?.capacity);
    add(nodeOfLocalVolume(volume), sizeBytes);
    for (const node of nodesWithReplicas(volume)) add(node, sizeBytes);
  }
  for (const claim of view.list('PersistentVolumeClaim')) {
    const node = claim.metadata?.annotations?.[SELECTED_NODE];
    if (node === undefined || (claim.spec?.volumeName ?? '') !== '') continue;
    const { provisioner } = view.get('StorageClass', '', storageClassOf(claim)) ?? {};
    if (provisioner === LOCAL_PROVISIONER) add(node, storageBytes(claim.spec?.resources?.requests));
  }
  return promised;
}
