// Finds the data source of a new replicated volume: another claim, or a snapshot. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { bytesQuantity } from '../../../values/quantity.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { isReplicated, makesClones } from '../../../objects/storage/replicated-volumes.ts';
import { allVolumeReplicas, readVolumeReplicas } from '../../../objects/storage/volume-replicas.ts';
import { storageBytes } from '../../../objects/storage/volume-claims.ts';
import { getContent, getSnapshot } from '../snapshots/snapshot-kinds.ts';

export interface InitialData {
  /** The replicated volume that has the data. */
  readonly volume: string;
  readonly sizeBytes: number;
  /** The machines that can make a point-in-time clone of the volume. */
  readonly nodes: readonly string[];
}

type View = Pick<ObjectView, 'get' | 'list'>;

/** Undefined for a claim that starts empty. Returns an error message if the source does not exist. */
export function initialData(
  view: View,
  records: StoreView,
  claim: Stored<'PersistentVolumeClaim'>,
): InitialData | string | undefined {
  const source = claim.spec?.dataSourceRef ?? claim.spec?.dataSource;
  if (source === undefined) return undefined;
  const namespace = claim.metadata.namespace;
  const what = `${source.kind} "${source.name}"`;
  const volume =
    source.kind === 'VolumeSnapshot'
      ? volumeOfSnapshot(view, namespace, source.name)
      : volumeOfClaim(view, namespace, source.name);
  if (volume === undefined) {
    return `${what} does not exist, is not ready, or does not belong to a replicated volume`;
  }
  const data = dataOf(view, records, volume);
  if (typeof data === 'string') return `the data of ${what} cannot be copied: ${data}`;
  return storageBytes(claim.spec?.resources?.requests) < data.sizeBytes
    ? `the claim must request at least ${bytesQuantity(data.sizeBytes)}, the size of ${what}`
    : data;
}

function volumeOfClaim(view: View, namespace: string, name: string): string | undefined {
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  const volume = view.get('PersistentVolume', '', claim?.spec?.volumeName ?? '');
  return claim?.status?.phase === 'Bound' && volume !== undefined && isReplicated(volume)
    ? volume.metadata.name
    : undefined;
}

function volumeOfSnapshot(view: View, namespace: string, name: string): string | undefined {
  const { status } = getSnapshot(view, namespace, name) ?? {};
  const content = getContent(view, status?.boundVolumeSnapshotContentName ?? '');
  return status?.readyToUse === true ? content?.status?.snapshotHandle : undefined;
}

/** Returns an error message if the volume cannot be cloned. */
export function dataOf(view: View, records: StoreView, volume: string): InitialData | string {
  const { replicas } = readVolumeReplicas(records, volume) ?? {};
  if (replicas === undefined) return `there is no volume ${volume} of the class replicated`;
  if (!replicas.isFormatted || replicas.source !== undefined) return 'no pod has used it yet';
  const nodes = replicas.current.filter((name) => {
    const node = view.get('Node', '', name);
    return node !== undefined && makesClones(node);
  });
  if (nodes.length > 0) return { volume, sizeBytes: replicas.sizeBytes, nodes };
  return `cloning needs a data directory on XFS or Btrfs, and there is none on ${replicas.current.join(' or ')}. Copy the files with a pod that mounts both claims`;
}

/** Whether another volume is cloned from this one, and does not have the data yet. */
export const isBeingCopied = (records: StoreView, volume: string): boolean =>
  [...allVolumeReplicas(records).values()].some(({ replicas }) => replicas.source === volume);
