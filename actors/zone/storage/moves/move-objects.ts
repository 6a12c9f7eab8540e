// The objects of a volume move: its holder pods, the claims that it fills, and the switch of the volumes. Pure.

import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import { withClass } from '../../../kinds/core/previous-classes.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { REPLACES_VOLUME } from '../../../objects/federation/primary-record.ts';
import { finalizersOf } from '../../../objects/finalizers.ts';
import type { ObjectWrite } from '../../../objects/objects.ts';
import { isGeoVolume, REPLICATION_FINALIZER } from '../../../objects/storage/geo-volumes.ts';
import { holderPod } from '../../../objects/storage/holder-pod.ts';
import { REPLICATED } from '../../../objects/storage/replicated-volumes.ts';
import {
  bound,
  CLAIM_PROTECTION,
  storageBytes,
  storageClassOf,
} from '../../../objects/storage/volume-claims.ts';
import {
  auxiliaryClaimName,
  holderName,
  MOVE_LABEL,
  MOVING,
  NEW_VOLUME_OF,
  OLD_VOLUME_OF,
  type MoveEnd,
  type VolumeMove,
} from '../../../objects/storage/volume-moves.ts';
import { bytesQuantity } from '../../../values/quantity.ts';
import type { Moment } from '../../duties/controller.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type Volume = Stored<'PersistentVolume'>;

export interface BoundPair {
  readonly claim: Claim;
  readonly volume: Volume;
}

const MIB = 1024 ** 2;
const PROVISIONING_ANNOTATIONS =
  /^volume(\.beta)?\.kubernetes\.io\/(selected-node|storage-provisioner)$/;

/**
 * The holder of new volumes goes through the scheduler, which has them provisioned on its node. `node` is that of the
 * old volumes, if it is known, or one of the move's target nodes.
 */
export function moveHolder(namespace: string, move: VolumeMove, end: MoveEnd, node?: string): Pod {
  const isSource = end === 'source';
  const targetNode = isSource ? move.node : (node ?? move.node);
  const [claim = '', ...companions] = move.claims
    .filter((one) => (one.node ?? move.node) === targetNode)
    .map(({ name }) => (isSource ? name : auxiliaryClaimName(move, name, 'new')));
  const { metadata, spec, ...pod } = holderPod({
    name: holderName(move, end, targetNode),
    namespace,
    claim,
    companions,
    isReadOnly: isSource,
    node: isSource ? node : undefined,
  });
  return {
    ...pod,
    metadata: { ...metadata, labels: { [MOVE_LABEL]: move.id } },
    spec: {
      ...spec!,
      ...(!isSource && { nodeSelector: { 'kubernetes.io/hostname': targetNode } }),
    },
  };
}

/** A directory may hold more than its claim requests, while other classes enforce the size. */
function sizeFor({ spec, status }: Claim, usedBytes: number): number {
  const neededBytes = Math.ceil((1.25 * usedBytes) / (16 * MIB)) * 16 * MIB;
  return Math.max(
    storageBytes(spec?.resources?.requests),
    storageBytes(status?.capacity),
    neededBytes,
  );
}

const auxiliaryClaim = (
  { metadata, spec }: Claim,
  name: string,
  mark: string,
  storageClassName: string,
  bytes: number,
): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: metadata.namespace, name, annotations: { [mark]: metadata.name } },
  spec: {
    accessModes: [...(spec?.accessModes ?? [])],
    volumeMode: 'Filesystem',
    storageClassName,
    resources: { requests: { storage: bytesQuantity(bytes) } },
  },
});

/** The claim for the new volume of `claim`. */
export const targetClaim = (
  move: Pick<VolumeMove, 'id'>,
  claim: Claim,
  className: string,
  usedBytes: number,
): PersistentVolumeClaim =>
  auxiliaryClaim(
    claim,
    auxiliaryClaimName(move, claim.metadata.name, 'new'),
    NEW_VOLUME_OF,
    className,
    sizeFor(claim, usedBytes),
  );

export function withMoveMark(volume: Volume, isMoving: boolean): Volume {
  const { [MOVING]: _mark, ...annotations } = volume.metadata.annotations ?? {};
  return {
    ...volume,
    metadata: {
      ...volume.metadata,
      annotations: { ...annotations, ...(isMoving && { [MOVING]: 'true' }) },
    },
  };
}

/** The claim as it will be with the volume of `next`. */
function withVolumeOf({ metadata, status, ...claim }: Claim, next: BoundPair): Claim {
  const annotationsOf = (
    given: Claim['metadata'],
    areOfProvisioning: boolean,
  ): Record<string, string> =>
    Object.fromEntries(
      Object.entries(given.annotations ?? {}).filter(
        ([key]) => PROVISIONING_ANNOTATIONS.test(key) === areOfProvisioning,
      ),
    );
  const annotations = {
    ...annotationsOf(metadata, false),
    ...annotationsOf(next.claim.metadata, true),
  };
  const conditions = (status?.conditions ?? []).filter(({ type }) => type !== REPLICATED);
  return withClass(
    { ...claim, metadata: { ...metadata, annotations }, status: { conditions } },
    storageClassOf(next.volume),
  );
}

/** The new volume inherits the protection from deletion, and the place among the volumes that zones replicate. */
function asSuccessor(next: Volume, old: Volume): Volume {
  const isReplicated = isGeoVolume(next) && finalizersOf(old).includes(REPLICATION_FINALIZER);
  const replication = {
    annotations: { ...next.metadata.annotations, [REPLACES_VOLUME]: old.metadata.name },
    finalizers: [...finalizersOf(next), REPLICATION_FINALIZER],
  };
  const isRetained = old.spec?.persistentVolumeReclaimPolicy === 'Retain';
  return {
    ...next,
    metadata: { ...next.metadata, ...(isReplicated && replication) },
    spec: { ...next.spec, ...(isRetained && { persistentVolumeReclaimPolicy: 'Retain' }) },
  };
}

/**
 * Gives the claim of `old` the volume of `next`, whose own claim is deleted. A new claim named `keptAs` keeps the former
 * volume. These writes must be one transaction.
 */
export function switchVolumes(
  old: BoundPair,
  next: BoundPair,
  keptAs: string,
  { nowMs, random }: Moment,
): readonly ObjectWrite[] {
  const moved = bound(withVolumeOf(old.claim, next), asSuccessor(next.volume, old.volume), nowMs);
  const keeper = auxiliaryClaim(
    old.claim,
    keptAs,
    OLD_VOLUME_OF,
    storageClassOf(old.volume),
    storageBytes(old.volume.spec?.capacity),
  );
  const stamp = {
    uid: randomUuid(random),
    creationTimestamp: timestamp(nowMs),
    finalizers: [CLAIM_PROTECTION],
  };
  const former = withMoveMark(old.volume, false);
  const finalizers = finalizersOf(former).filter((name) => name !== REPLICATION_FINALIZER);
  const kept = bound(
    { ...keeper, metadata: { ...keeper.metadata, ...stamp } },
    { ...former, metadata: { ...former.metadata, finalizers } },
    nowMs,
  );
  const emptied = { ...next.claim, metadata: { ...next.claim.metadata, finalizers: [] } };
  return [
    { type: 'update', kind: 'PersistentVolumeClaim', object: moved.claim },
    { type: 'update', kind: 'PersistentVolume', object: moved.volume },
    { type: 'create', kind: 'PersistentVolumeClaim', object: kept.claim },
    { type: 'update', kind: 'PersistentVolume', object: kept.volume },
    { type: 'delete', kind: 'PersistentVolumeClaim', object: emptied },
  ];
}
