// The scheduler's view of claims and volumes, read only when a pod has claims.

import type { StoreView } from '../../../consensus/index.ts';
import { localCapacityBytes, promisedStorage } from '../../objects/storage/local-storage.ts';
import { withWriterMark } from '../../objects/pod-admission/volume-writer.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { zoneRefusal } from '../../objects/federation/claim-zones.ts';
import type { Stored } from '../../kinds/kinds.ts';

export interface StorageView {
  readonly claim: (namespace: string, name: string) => Stored<'PersistentVolumeClaim'> | undefined;
  /** Why no pod of this zone may use the claim; undefined if pods may use it. */
  readonly zoneRefusal: (claim: Stored<'PersistentVolumeClaim'>) => string | undefined;
  /** The pod as it is bound: marked as a single writer if its claims require that. */
  readonly withWriterMark: (pod: Stored<'Pod'>) => Stored<'Pod'>;
  readonly volume: (name: string) => Stored<'PersistentVolume'> | undefined;
  readonly volumes: () => readonly Stored<'PersistentVolume'>[];
  readonly storageClass: (name: string) => Stored<'StorageClass'> | undefined;
  /** The space that a node has left for new volumes; undefined when it provides none. */
  readonly leftBytes: (node: Stored<'Node'>) => number | undefined;
  /** The pods of the namespace that have claims and are bound to a node. */
  readonly boundPods: (namespace: string) => readonly Stored<'Pod'>[];
  readonly podsOn: (node: string) => readonly Stored<'Pod'>[];
  readonly hasNode: (name: string) => boolean;
  /** The storage drivers of a node. */
  readonly csiNode: (node: string) => Stored<'CSINode'> | undefined;
  readonly csiDriver: (name: string) => Stored<'CSIDriver'> | undefined;
  /** The names of volumes that are attached, or about to be. */
  readonly attachedTo: (driver: string, node: string) => readonly string[];
  /** The storage capacity that drivers report. */
  readonly capacities: () => readonly Stored<'CSIStorageCapacity'>[];
}

/** The storage view is a snapshot, so create a new one for each view of the zone. */
export function storageView(
  objects: Pick<ObjectView, 'get' | 'keys' | 'list' | 'podsMarked' | 'podsOnNode'>,
  records?: Pick<StoreView, 'get' | 'range'>,
): StorageView {
  const refusals = new Map<string | undefined, string | undefined>();
  let promised: ReadonlyMap<string, number> | undefined;
  return {
    claim: (namespace, name) => objects.get('PersistentVolumeClaim', namespace, name),
    zoneRefusal: (claim) => {
      const uid = claim.metadata.uid;
      if (!refusals.has(uid)) refusals.set(uid, records && zoneRefusal(objects, records, claim));
      return refusals.get(uid);
    },
    withWriterMark: (pod) => withWriterMark(pod, { view: objects }),
    volume: (name) => objects.get('PersistentVolume', '', name),
    volumes: () => objects.list('PersistentVolume'),
    storageClass: (name) => objects.get('StorageClass', '', name),
    leftBytes: (node) => {
      const capacityBytes = localCapacityBytes(node);
      if (capacityBytes === undefined) return undefined;
      promised ??= promisedStorage(objects);
      return capacityBytes - (promised.get(node.metadata.name) ?? 0);
    },
    boundPods: (namespace) =>
      [...objects.podsMarked('volume-claims', namespace)].filter(
        ({ spec }) => (spec?.nodeName ?? '') !== '',
      ),
    podsOn: (node) => objects.podsOnNode(node),
    hasNode: (name) => objects.get('Node', '', name) !== undefined,
    csiNode: (node) => objects.get('CSINode', '', node),
    csiDriver: (name) => objects.get('CSIDriver', '', name),
    attachedTo: (driver, node) =>
      objects
        .list('VolumeAttachment')
        .filter(({ spec }) => spec?.attacher === driver && spec.nodeName === node)
        .map(({ spec }) => spec?.source.persistentVolumeName ?? ''),
    capacities: () => objects.list('CSIStorageCapacity'),
  };
}
