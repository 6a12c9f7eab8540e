// The rules that bind claims to volumes, shared by scheduler, controllers and nodes. Pure.
//
//   claim   Pending --bound--> Bound --its volume gone--> Lost
//   volume  Available --bound--> Bound --its claim gone--> Released --Delete--> (none), or --Retain--> stays

import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Volume,
} from 'kubernetes-types/core/v1.d.ts';
import { deletionOf, finalizersOf } from '../finalizers.ts';
import {
  CLAIM_PROTECTION,
  storageClassOf,
  VOLUME_PROTECTION,
} from '../../kinds/core/volume-rules.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { matchesLabels, selectorOf } from '../../kinds/values/label-selectors.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import type { ObjectWrite } from '../objects.ts';
import { quantityUnits } from '../../values/quantity.ts';

export { CLAIM_PROTECTION, storageClassOf, VOLUME_PROTECTION };

/** The storage class that every new zone has: directories on the node of the first pod. */
export const LOCAL_CLASS = 'skein-local';
export const LOCAL_PROVISIONER = 'skein.dev/local';
export const GEO_PROVISIONER = 'skein.dev/geo-replicated';
/** Whether each node provisions these volumes itself, on its own disk. */
export const isNodeProvisioner = (provisioner: string | undefined): boolean =>
  provisioner === LOCAL_PROVISIONER || provisioner === GEO_PROVISIONER;
/** A storage class with this provisioner never creates volumes. */
export const NO_PROVISIONER = 'kubernetes.io/no-provisioner';
/** Whether this is an external provisioner, which users have installed. */
export const isExternalProvisioner = (provisioner: string): boolean =>
  !provisioner.startsWith('skein.dev/');
/** Keeps a volume until its directory is deleted from its node. */
export const LOCAL_FINALIZER = 'skein.dev/local-directory';
/** The annotation of a Node with the total space for local volumes, as a quantity. */
export const LOCAL_STORAGE_KEY = 'skein.dev/local-storage';

/** The annotation with the node for a new volume: the scheduler sets it, the provisioner reads it. */
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
/** The annotation of a claim with the time at which `skein backup` last saved its files. */
export const BACKED_UP_AT = 'skein.dev/backed-up-at';
export const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
/** The claim annotations that request a volume from a provisioner: the current name and the deprecated name. */
export const ASKED_PROVISIONER = [
  'volume.kubernetes.io/storage-provisioner',
  'volume.beta.kubernetes.io/storage-provisioner',
];
const BIND_COMPLETED = 'pv.kubernetes.io/bind-completed';
const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';
/** The annotations by which a claim gets its volume, or has it. */
export const BINDING_ANNOTATIONS: readonly string[] = [
  SELECTED_NODE,
  BIND_COMPLETED,
  BOUND_BY_CONTROLLER,
];

const HOSTNAME = 'kubernetes.io/hostname';

type Claim = Readonly<PersistentVolumeClaim>;
type StorageVolume = Readonly<PersistentVolume>;

/** The name of the claim behind a pod's volume; undefined for volumes of other types. */
export const claimNameOf = (pod: Readonly<Pod>, volume: Readonly<Volume>): string | undefined =>
  volume.persistentVolumeClaim?.claimName ??
  (volume.ephemeral === undefined ? undefined : `${pod.metadata?.name}-${volume.name}`);

/** The names of the claims that a pod uses, without duplicates. */
export const claimNamesOf = (pod: Readonly<Pod>): readonly string[] => [
  ...new Set(
    (pod.spec?.volumes ?? []).flatMap((volume) => {
      const name = claimNameOf(pod, volume);
      return name === undefined ? [] : [name];
    }),
  ),
];

/** Whether the volume is bound to exactly this claim, and not to an earlier one with the same name. */
export const isBoundTo = ({ spec }: StorageVolume, { metadata }: Claim): boolean =>
  spec?.claimRef !== undefined &&
  spec.claimRef.namespace === metadata?.namespace &&
  spec.claimRef.name === metadata?.name &&
  (spec.claimRef.uid ?? metadata?.uid) === metadata?.uid;

/** Whether the claim keeps the volume. A volume that is only reserved for the claim can still be deleted. */
export const isKeptBy = (volume: StorageVolume, claim: Claim | undefined): boolean =>
  claim !== undefined &&
  isBoundTo(volume, claim) &&
  (volume.spec?.claimRef?.uid !== undefined ||
    volume.metadata?.deletionTimestamp === undefined ||
    claim.spec?.volumeName === volume.metadata.name);

export const isProvisionedHere = ({ metadata }: StorageVolume): boolean =>
  isNodeProvisioner(metadata?.annotations?.[PROVISIONED_BY]);

/** The node with the data of a local or geo-replicated volume. */
export const nodeOfLocalVolume = (volume: StorageVolume): string | undefined =>
  isProvisionedHere(volume)
    ? volume.spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.find(
        ({ key }) => key === HOSTNAME,
      )?.values?.[0]
    : undefined;

export const storageBytes = (amounts: Readonly<Record<string, string>> | undefined): number =>
  quantityUnits(amounts?.['storage']);

/**
 * The snapshot or claim whose data a new volume shall start with, as KIND "NAME"; undefined when it may be empty.
 */
export function dataSourceOf({ spec }: Claim): string | undefined {
  const source = spec?.dataSourceRef ?? spec?.dataSource;
  return source === undefined ? undefined : `${source.kind} "${source.name}"`;
}

/** Why no local volume can be created for the claim; undefined if the claim is acceptable. */
export function localRefusal(claim: Claim): string | undefined {
  const source = dataSourceOf(claim);
  if (source === undefined) return undefined;
  return `class "${storageClassOf(claim)}" provisions only empty volumes, but the claim asks for the data of ${source}`;
}

/** Whether a free volume fulfils the claim. */
export function fitsClaim(volume: StorageVolume, claim: Claim): boolean {
  const { spec, status, metadata } = volume;
  if (metadata?.deletionTimestamp !== undefined) return false;
  if (spec?.claimRef !== undefined ? !isBoundTo(volume, claim) : isTaken(status?.phase)) {
    return false;
  }
  const wanted = claim.spec;
  // Only a volume that was chosen or created for this claim can hold the data that the claim requests.
  const isChosen = spec?.claimRef !== undefined || (wanted?.volumeName ?? '') !== '';
  if (dataSourceOf(claim) !== undefined && !isChosen) return false;
  return (
    storageClassOf(volume) === storageClassOf(claim) &&
    (spec?.volumeMode ?? 'Filesystem') === (wanted?.volumeMode ?? 'Filesystem') &&
    (wanted?.accessModes ?? []).every((mode) => spec?.accessModes?.includes(mode) === true) &&
    storageBytes(spec?.capacity) >= storageBytes(wanted?.resources?.requests) &&
    (wanted?.selector === undefined ||
      matchesLabels(selectorOf(wanted.selector), metadata?.labels ?? {}))
  );
}

const isTaken = (phase: string | undefined): boolean =>
  phase === 'Bound' || phase === 'Released' || phase === 'Failed';

/** The volume that was created for the claim, or else the smallest volume that fits. Ties go to the first by name. */
export function bestVolume<V extends StorageVolume>(
  volumes: readonly V[],
  claim: Claim,
): V | undefined {
  const named = claim.spec?.volumeName ?? '';
  const fitting = volumes.filter(
    (volume) => (named === '' || volume.metadata?.name === named) && fitsClaim(volume, claim),
  );
  const size = (volume: V): number =>
    volume.spec?.claimRef === undefined ? storageBytes(volume.spec?.capacity) : -1;
  return fitting.sort((a, b) => size(a) - size(b))[0];
}

/** Both objects of a binding, which must be written together. */
export function bound(
  claim: Claim,
  volume: StorageVolume,
  nowMs: number,
): { readonly claim: PersistentVolumeClaim; readonly volume: PersistentVolume } {
  const { metadata, spec } = claim;
  const isOurs = volume.spec?.claimRef?.uid === undefined;
  // After the first binding, the driver's resizer maintains the current class.
  const attributesClass =
    claim.status?.phase === 'Bound' ? undefined : volume.spec?.volumeAttributesClassName;
  return {
    claim: {
      ...claim,
      metadata: {
        ...metadata,
        annotations: {
          ...metadata?.annotations,
          [BIND_COMPLETED]: 'yes',
          ...((spec?.volumeName ?? '') === '' ? { [BOUND_BY_CONTROLLER]: 'yes' } : {}),
        },
      },
      spec: { ...spec, volumeName: volume.metadata?.name ?? '' },
      status: {
        ...claim.status,
        phase: 'Bound',
        accessModes: [...(volume.spec?.accessModes ?? [])],
        capacity: { ...volume.spec?.capacity },
        ...(attributesClass !== undefined && { currentVolumeAttributesClassName: attributesClass }),
      },
    },
    volume: {
      ...volume,
      metadata: {
        ...volume.metadata,
        annotations: {
          ...volume.metadata?.annotations,
          ...(isOurs ? { [BOUND_BY_CONTROLLER]: 'yes' } : {}),
        },
      },
      spec: {
        ...volume.spec,
        claimRef: referenceTo(claim),
      },
      status: volumeStatus(volume, 'Bound', nowMs),
    },
  };
}

/** The claim as it was before it had a volume, so that it gets another one. */
export function unbound(claim: Claim): PersistentVolumeClaim {
  const {
    [BIND_COMPLETED]: _bound,
    [BOUND_BY_CONTROLLER]: _by,
    [SELECTED_NODE]: _node,
    ...annotations
  } = claim.metadata?.annotations ?? {};
  const { volumeName: _volume, ...spec } = claim.spec ?? {};
  return {
    ...claim,
    metadata: { ...claim.metadata, annotations },
    spec,
    status: { phase: 'Pending' },
  };
}

export const referenceTo = ({ metadata }: Claim) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  namespace: metadata?.namespace ?? '',
  name: metadata?.name ?? '',
  uid: metadata?.uid ?? '',
  resourceVersion: metadata?.resourceVersion ?? '',
});

/** The status with a new phase and the time of the change. */
export const volumeStatus = (
  { status }: StorageVolume,
  phase: string,
  nowMs: number,
): NonNullable<PersistentVolume['status']> =>
  status?.phase === phase
    ? status
    : Object.assign({ phase }, { lastPhaseTransitionTime: timestamp(nowMs) });

/** The volume object for a claim's directory on one node. It is reserved for that claim. */
export function localVolume(
  claim: Claim,
  node: string,
  path: string,
  reclaimPolicy: string,
): PersistentVolume {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: localVolumeName(claim),
      annotations: { [PROVISIONED_BY]: LOCAL_PROVISIONER },
      finalizers: [VOLUME_PROTECTION, LOCAL_FINALIZER],
    },
    spec: {
      capacity: { storage: claim.spec?.resources?.requests?.['storage'] ?? '0' },
      accessModes: [...(claim.spec?.accessModes ?? [])],
      persistentVolumeReclaimPolicy: reclaimPolicy,
      storageClassName: storageClassOf(claim),
      volumeMode: 'Filesystem',
      local: { path },
      claimRef: referenceTo(claim),
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [node] }] },
          ],
        },
      },
    },
  };
}

/**
 * Call this after a local volume's directory is deleted. Deletes the PersistentVolume too, unless it has other
 * finalizers.
 */
export function withoutDirectory(volume: StorageVolume, nowMs: number): ObjectWrite {
  const finalizers = finalizersOf(volume).filter(
    (name) => name !== LOCAL_FINALIZER && name !== VOLUME_PROTECTION,
  );
  const metadata = { ...volume.metadata, finalizers };
  return deletionOf('PersistentVolume', { ...volume, metadata }, nowMs);
}

/** The name derives from the claim's uid, so that a recreated claim gets a new volume. */
export const localVolumeName = ({ metadata }: KubernetesObject): string => `pvc-${metadata?.uid}`;
