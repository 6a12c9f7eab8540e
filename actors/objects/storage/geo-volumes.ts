// The PersistentVolumes of the class geo-replicated. Each is on one node, and has the same name in every zone. Pure.

import type { ObjectReference, PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import {
  GEO_PROVISIONER,
  isBoundTo,
  LOCAL_FINALIZER,
  PROVISIONED_BY,
  VOLUME_PROTECTION,
} from './volume-claims.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isEnding } from '../finalizers.ts';
import { affinityTo } from './replicated-volumes.ts';
import type { ObjectView } from '../objects.ts';

export const GEO_CLASS = 'geo-replicated';
export { GEO_PROVISIONER };
/** The label of a Node whose machine supports these volumes. Its value is `true`. */
export const GEO_CAPABLE = 'skein.dev/geo-replicated';
/** The annotation of a Node without that label: what its machine lacks, and the remedy. */
export const GEO_MISSING_KEY = 'skein.dev/geo-replicated-missing';

/** Keeps a primary's PersistentVolume until the charter has dropped it, so that the standby learns of its deletion. */
export const REPLICATION_FINALIZER = 'skein.dev/zone-replication';

/**
 * The annotations of a standby volume that was given another node: the node that it had, while that may have the only
 * snapshot; and the node that may delete its snapshots.
 */
export const PREVIOUS_NODE = 'skein.dev/previous-node';
export const VACATED_NODE = 'skein.dev/vacated-node';

/** The annotation of a PersistentVolume in a zone that is not the primary zone. */
export const STANDBY_MARK = 'skein.dev/standby';
export const isStandby = ({ metadata }: PersistentVolume): boolean =>
  metadata?.annotations?.[STANDBY_MARK] === 'true';

export const isDroppedStandby = (volume: PersistentVolume): boolean =>
  isStandby(volume) && isEnding(volume);

const MIB = 1024 ** 2;
/** The metadata of even the smallest file system needs this much. */
const LEAST_SPARE_BYTES = 256 * MIB;

export const isGeoVolume = ({ metadata }: PersistentVolume): boolean =>
  metadata?.annotations?.[PROVISIONED_BY] === GEO_PROVISIONER;

/** Undefined for a volume of another provisioner. */
export const nodeOfGeoVolume = (volume: Stored<'PersistentVolume'>): string | undefined =>
  isGeoVolume(volume)
    ? volume.spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0]
    : undefined;

/** The disk space that a volume takes: its claim's size, and spare space for snapshots and metadata. */
export const reservedBytes = (claimBytes: number): number =>
  Math.ceil((claimBytes + Math.max(claimBytes / 2, LEAST_SPARE_BYTES)) / MIB) * MIB;

/** Why the node cannot have these volumes; undefined if it can. */
export const geoRefusal = ({ metadata }: Stored<'Node'>): string | undefined =>
  metadata.labels?.[GEO_CAPABLE] === 'true'
    ? undefined
    : (metadata.annotations?.[GEO_MISSING_KEY] ?? 'the peer has not reported Btrfs support');

/** The volume that waits for this claim, as on a standby. Such a claim must never get a new, empty volume. */
export const reservedGeoVolume = <V extends Stored<'PersistentVolume'>>(
  volumes: readonly V[],
  claim: Stored<'PersistentVolumeClaim'>,
): V | undefined => volumes.find((volume) => isGeoVolume(volume) && isBoundTo(volume, claim));

export interface GeoVolumeFields {
  readonly id: string;
  readonly node: string;
  /** A quantity. */
  readonly storage: string;
  readonly className: string;
  readonly accessModes: readonly string[];
  readonly reclaimPolicy: string;
  /** Without a uid, the volume is reserved for a claim that may not exist yet, as on a standby. */
  readonly claimRef: ObjectReference;
}

export const geoVolume = (fields: GeoVolumeFields): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: {
    name: fields.id,
    annotations: { [PROVISIONED_BY]: GEO_PROVISIONER },
    finalizers: [VOLUME_PROTECTION, LOCAL_FINALIZER],
  },
  spec: {
    capacity: { storage: fields.storage },
    accessModes: [...fields.accessModes],
    persistentVolumeReclaimPolicy: fields.reclaimPolicy,
    storageClassName: fields.className,
    volumeMode: 'Filesystem',
    // The attacher supplies the real path, which depends on the peer's data directory and on the term.
    local: { path: `/skein/geo-replicated/${fields.id}` },
    claimRef: fields.claimRef,
    nodeAffinity: affinityTo([fields.node]),
  },
});

/**
 * Whether an administrator has reserved the volume of a deleted claim for the next claim of its name, by removing the
 * uid from `claimRef` while a pod still holds the claim.
 */
export function isRescued(
  view: Pick<ObjectView, 'get'>,
  { metadata, spec }: Stored<'PersistentVolume'>,
): boolean {
  const { namespace = '', name = '', uid } = spec?.claimRef ?? {};
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  return uid === undefined && claim?.spec?.volumeName === metadata.name && isEnding(claim);
}
