// Counts how much of each node's local storage is promised to claims. Pure.

import type { ObjectView } from '../objects.ts';
import { nodesWithReplicas } from './replicated-volumes.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { quantityUnits } from '../../values/quantity.ts';
import { GEO_PROVISIONER, geoRefusal, reservedBytes } from './geo-volumes.ts';
import {
  isNodeProvisioner,
  LOCAL_STORAGE_KEY,
  nodeOfLocalVolume,
  PROVISIONED_BY,
  SELECTED_NODE,
  storageBytes,
  storageClassOf,
} from './volume-claims.ts';

/** Undefined for a node that provides no local volumes. */
export const localCapacityBytes = ({ metadata }: Stored<'Node'>): number | undefined => {
  const annotation = metadata.annotations?.[LOCAL_STORAGE_KEY];
  return annotation === undefined ? undefined : quantityUnits(annotation);
};

/** The space that a volume of this provisioner and size takes on its node. */
export const diskBytes = (provisioner: string | undefined, sizeBytes: number): number =>
  provisioner === GEO_PROVISIONER ? reservedBytes(sizeBytes) : sizeBytes;

/**
 * The space that a node has left for a new geo-replicated volume, to compare with its `reservedBytes`. Undefined if the
 * node cannot have such volumes. `promised` is the result of `promisedStorage`.
 */
export function freeGeoBytes(
  node: Stored<'Node'>,
  promised: ReadonlyMap<string, number>,
): number | undefined {
  const capacityBytes = localCapacityBytes(node);
  if (capacityBytes === undefined || geoRefusal(node) !== undefined) return undefined;
  return capacityBytes - (promised.get(node.metadata.name) ?? 0);
}

/** The storage committed on each node: the size of its existing local volumes plus the volumes planned for it. */
export function promisedStorage(view: Pick<ObjectView, 'get' | 'list'>): Map<string, number> {
  const promised = new Map<string, number>();
  const add = (node: string | undefined, bytes: number): void => {
    if (node !== undefined) promised.set(node, (promised.get(node) ?? 0) + bytes);
  };
  for (const volume of view.list('PersistentVolume')) {
    const sizeBytes = storageBytes(volume.spec?.capacity);
    const provisioner = volume.metadata.annotations?.[PROVISIONED_BY];
    add(nodeOfLocalVolume(volume), diskBytes(provisioner, sizeBytes));
    for (const node of nodesWithReplicas(volume)) add(node, sizeBytes);
  }
  for (const claim of view.list('PersistentVolumeClaim')) {
    const node = claim.metadata.annotations?.[SELECTED_NODE];
    if (node === undefined || (claim.spec?.volumeName ?? '') !== '') continue;
    const { provisioner } = view.get('StorageClass', '', storageClassOf(claim)) ?? {};
    if (!isNodeProvisioner(provisioner)) continue;
    add(node, diskBytes(provisioner, storageBytes(claim.spec?.resources?.requests)));
  }
  return promised;
}
