// The types of volume snapshots, limited to the fields that Skein reads. The CRDs in the cluster validate the rest.

import type { ObjectReference } from 'kubernetes-types/core/v1.d.ts';
import type { CustomKind, KubernetesObject } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';

export const SNAPSHOT_GROUP = 'snapshot.storage.k8s.io';

export const SNAPSHOT: CustomKind = `volumesnapshots.${SNAPSHOT_GROUP}`;
export const CONTENT: CustomKind = `volumesnapshotcontents.${SNAPSHOT_GROUP}`;
export const SNAPSHOT_CLASS: CustomKind = `volumesnapshotclasses.${SNAPSHOT_GROUP}`;

interface SnapshotError {
  readonly message?: string;
  readonly time?: string;
}

export interface VolumeSnapshot extends KubernetesObject {
  readonly spec: {
    readonly source: {
      readonly persistentVolumeClaimName?: string;
      readonly volumeSnapshotContentName?: string;
    };
    readonly volumeSnapshotClassName?: string;
  };
  readonly status?: {
    readonly boundVolumeSnapshotContentName?: string;
    readonly creationTime?: string;
    readonly readyToUse?: boolean;
    readonly restoreSize?: string;
    readonly error?: SnapshotError;
  };
}

/** The driver's side of a snapshot. */
export interface SnapshotContent extends KubernetesObject {
  readonly spec: {
    readonly driver: string;
    readonly deletionPolicy: string;
    readonly volumeSnapshotRef: ObjectReference;
    readonly source: { readonly volumeHandle?: string; readonly snapshotHandle?: string };
    readonly volumeSnapshotClassName?: string;
    readonly sourceVolumeMode?: string;
  };
  readonly status?: {
    readonly snapshotHandle?: string;
    /** Nanoseconds since the Unix epoch. */
    readonly creationTime?: number;
    readonly readyToUse?: boolean;
    /** The size of a restored volume, in bytes. */
    readonly restoreSize?: number;
    readonly error?: SnapshotError;
  };
}

export interface SnapshotClass extends KubernetesObject {
  readonly driver: string;
  readonly deletionPolicy: string;
  readonly parameters?: Readonly<Record<string, string>>;
}

type Reads = Pick<ObjectView, 'get' | 'list'>;

/** Looks up a VolumeSnapshot; undefined if it does not exist, or its CRD is not installed. */
export const getSnapshot = (
  view: Reads,
  namespace: string,
  name: string,
): VolumeSnapshot | undefined =>
  view.get(SNAPSHOT, namespace, name) as unknown as VolumeSnapshot | undefined;

export const getContent = (view: Reads, name: string): SnapshotContent | undefined =>
  view.get(CONTENT, '', name) as unknown as SnapshotContent | undefined;

export const snapshotClasses = (view: Reads): readonly SnapshotClass[] =>
  view.list(SNAPSHOT_CLASS) as unknown as readonly SnapshotClass[];
