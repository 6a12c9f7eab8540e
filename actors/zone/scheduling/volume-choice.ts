// Decides on which nodes a pod's claims can be used, and which volumes the claims without one get.
//
//   bound claim      only nodes that its volume can be reached from
//   open claim       a volume that is there and fits, else a new one where there is room; the first pod decides

import { absentKey, type Compare } from '../../../consensus/index.ts';
import { storeKey } from '../../objects/store/object-keys.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import {
  bestVolume,
  bound,
  claimNameOf,
  claimNamesOf,
  isExternalProvisioner,
  isNodeProvisioner,
  localRefusal,
  localVolumeName,
  NO_PROVISIONER,
  SELECTED_NODE,
  storageBytes,
  storageClassOf,
} from '../../objects/storage/volume-claims.ts';
import {
  replicationAddress,
  isReplicated,
  REPLICATED_PROVISIONER,
  replicatedRefusal,
} from '../../objects/storage/replicated-volumes.ts';
import {
  GEO_PROVISIONER,
  geoRefusal,
  reservedGeoVolume,
} from '../../objects/storage/geo-volumes.ts';
import { diskBytes } from '../../objects/storage/local-storage.ts';
import { createDriverVolumes } from './driver-volumes.ts';
import type { NodeView } from './cluster-view.ts';
import type { PendingPod } from './demand.ts';
import { matchesNodeSelector } from '../../kinds/pod/node-affinity.ts';
import type { StorageView } from './storage-view.ts';
import { moveRefusal } from '../../objects/storage/volume-moves.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type StorageVolume = Stored<'PersistentVolume'>;

/** The choice for a claim, written together with the pod's binding. */
export interface VolumeChoice {
  readonly claim: Claim;
  readonly node: string;
  /** The existing volume to bind; undefined if a new volume must be provisioned on the node. */
  readonly volume: StorageVolume | undefined;
  /** Whether a CSI driver must first provision the volume, which it may refuse. The pod is bound only afterwards. */
  readonly isAwaited?: boolean;
}

/** The choices of one batch: a volume chosen for one pod is not offered to the next. */
export interface VolumeChoices {
  /** Why the pod's claims cannot be used on this node, in Kubernetes' words; undefined when they can. */
  readonly refuses: (pending: PendingPod, node: NodeView) => string | undefined;
  /** Call this only for a node that was not refused. */
  readonly take: (pending: PendingPod, node: NodeView) => readonly VolumeChoice[];
}

/** Whether an external driver creates the volumes, rather than a node or the zone itself. */
const isDriver = (provisioner: string): boolean =>
  provisioner !== NO_PROVISIONER && isExternalProvisioner(provisioner);

const CONFLICT = 'node(s) had volume node affinity conflict';
const NONE_FITS = "node(s) didn't find available persistent volumes to bind";
const NO_SPACE = 'node(s) did not have enough free storage';
const NO_REPLICAS = 'node(s) lack DRBD for replicated volumes';
const NO_GEO = 'node(s) cannot hold geo-replicated volumes';
const ELSEWHERE = 'node(s) cannot write to a volume while a pod on another node does';

const isReachable = ({ spec }: StorageVolume, { traits }: NodeView): boolean =>
  matchesNodeSelector(spec?.nodeAffinity?.required, traits);

export function createVolumeChoices(
  storage: StorageView,
  isReady: (node: string) => boolean,
): VolumeChoices {
  const chosen = new Map<string, VolumeChoice>();
  const takenVolumes = new Set<string | undefined>();
  const takenBytes = new Map<string, number>();
  const usedHere = new Set<string>();
  const drivers = createDriverVolumes(storage);
  const isTaken = ({ metadata }: StorageVolume): boolean => takenVolumes.has(metadata.name);

  const volumeFor = (claim: Claim, node: NodeView): StorageVolume | undefined =>
    bestVolume(
      storage.volumes().filter((volume) => isReachable(volume, node) && !isTaken(volume)),
      claim,
    );

  const refusesOpen = (claim: Claim, node: NodeView): string | undefined => {
    const { name } = node.traits;
    const earlier = chosen.get(claim.metadata.uid);
    if (earlier !== undefined) return earlier.node === name ? undefined : CONFLICT;
    const storageClass = storage.storageClass(storageClassOf(claim));
    if (storageClass?.volumeBindingMode !== 'WaitForFirstConsumer') {
      return 'pod has unbound immediate PersistentVolumeClaims';
    }
    const { provisioner } = storageClass;
    const isGeo = provisioner === GEO_PROVISIONER;
    const made =
      storage.volume(localVolumeName(claim)) ??
      (isGeo ? reservedGeoVolume(storage.volumes(), claim) : undefined);
    if (made !== undefined) return isReachable(made, node) ? undefined : CONFLICT;
    const selected = claim.metadata.annotations?.[SELECTED_NODE];
    if (isDriver(provisioner) && storage.hasNode(selected ?? '')) {
      return `waiting for a volume to be created by the provisioner ${provisioner}`;
    }
    // If the selected node was lost before it made the volume, there is no data there yet, and another node can be
    // chosen.
    if (selected !== undefined && selected !== name && isReady(selected)) return CONFLICT;
    if (volumeFor(claim, node) !== undefined) return undefined;
    if (storageClass.provisioner === NO_PROVISIONER || !isAllowed(storageClass, node)) {
      return NONE_FITS;
    }
    if (isDriver(provisioner)) return drivers.refusesNew(claim, storageClass, node);
    const isCopied = provisioner === REPLICATED_PROVISIONER;
    if (!isNodeProvisioner(provisioner) && !isCopied) return undefined;
    const refusal = isCopied ? replicatedRefusal(claim) : localRefusal(claim);
    if (refusal !== undefined) return refusal;
    if (isCopied && replicationAddress(node.node) === undefined) return NO_REPLICAS;
    const lacking = isGeo ? geoRefusal(node.node) : undefined;
    if (lacking !== undefined) return `${NO_GEO} (${lacking})`;
    if (selected === name) return undefined;
    const leftBytes = (storage.leftBytes(node.node) ?? -1) - (takenBytes.get(name) ?? 0);
    return leftBytes >= diskBytes(provisioner, storageBytes(claim.spec?.resources?.requests))
      ? undefined
      : NO_SPACE;
  };

  /** Whether the claim is used by a bound pod that has not finished, or by a pod placed in this batch. */
  const isInUse = ({ metadata }: Claim): boolean =>
    usedHere.has(metadata.uid) ||
    storage
      .boundPods(metadata.namespace)
      .some((pod) => !isPodTerminal(pod) && claimNamesOf(pod).includes(metadata.name));

  /** A second pod, as in a rolling update, can only run beside the first. */
  const isWrittenElsewhere = ({ metadata }: Claim, { traits }: NodeView): boolean =>
    storage
      .boundPods(metadata.namespace)
      .some(
        (pod) =>
          pod.spec?.nodeName !== traits.name &&
          isReady(pod.spec?.nodeName ?? '') &&
          !isPodTerminal(pod) &&
          claimNamesOf(pod).includes(metadata.name),
      );

  const refusesClaim = (
    pod: Stored<'Pod'>,
    claimName: string,
    node: NodeView,
  ): string | undefined => {
    const namespace = pod.metadata.namespace;
    const claim = storage.claim(namespace, claimName);
    if (claim === undefined) return missing(pod, claimName);
    if (claim.metadata.deletionTimestamp !== undefined) {
      return `persistentvolumeclaim "${claimName}" is being deleted`;
    }
    const inOtherZone = storage.zoneRefusal(claim);
    if (inOtherZone !== undefined) return inOtherZone;
    if (claim.spec?.accessModes?.includes('ReadWriteOncePod') === true && isInUse(claim)) {
      return 'node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode';
    }
    if (claim.status?.phase !== 'Bound') return refusesOpen(claim, node);
    const volume = storage.volume(claim.spec?.volumeName ?? '');
    if (volume === undefined) {
      return 'node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)';
    }
    const moving = moveRefusal(volume, pod);
    if (moving !== undefined) return moving;
    if (!isReachable(volume, node)) return CONFLICT;
    return isReplicated(volume) && isWrittenElsewhere(claim, node) ? ELSEWHERE : undefined;
  };

  return {
    refuses: (pending, node) => {
      const { pod, claims } = pending;
      for (const name of claims) {
        const reason = refusesClaim(pod, name, node);
        if (reason !== undefined) return reason;
      }
      return drivers.refuses(pending, node);
    },
    take: (pending, node) => {
      const { pod, claims } = pending;
      const choices: VolumeChoice[] = [];
      drivers.take(pending, node);
      for (const name of claims) {
        const claim = storage.claim(pod.metadata.namespace, name)!;
        const uid = claim.metadata.uid;
        usedHere.add(uid);
        if (claim.status?.phase === 'Bound' || chosen.has(uid)) continue;
        const volume = volumeFor(claim, node);
        const { provisioner = '' } = storage.storageClass(storageClassOf(claim)) ?? {};
        const isAwaited = volume === undefined && isDriver(provisioner);
        const choice = { claim, node: node.traits.name, volume, isAwaited };
        chosen.set(uid, choice);
        takenVolumes.add(volume?.metadata.name);
        choices.push(choice);
        if (volume !== undefined) continue;
        const bytes = diskBytes(provisioner, storageBytes(claim.spec?.resources?.requests));
        takenBytes.set(choice.node, (takenBytes.get(choice.node) ?? 0) + bytes);
      }
      return choices;
    },
  };
}

function missing(pod: Stored<'Pod'>, claimName: string): string {
  const isEphemeral = (pod.spec?.volumes ?? []).some(
    (volume) => volume.ephemeral !== undefined && claimNameOf(pod, volume) === claimName,
  );
  return isEphemeral
    ? `waiting for ephemeral volume controller to create the persistentvolumeclaim "${claimName}"`
    : `persistentvolumeclaim "${claimName}" not found`;
}

const isAllowed = (
  { allowedTopologies = [] }: Stored<'StorageClass'>,
  { traits }: NodeView,
): boolean =>
  allowedTopologies.length === 0 ||
  allowedTopologies.some(({ matchLabelExpressions = [] }) =>
    matchLabelExpressions.every(({ key, values }) => values.includes(traits.labels[key] ?? '')),
  );

/**
 * A previously selected node that seemed lost may be creating the volume right now. In that case the transaction fails,
 * and the earlier selection stays.
 */
export const choiceCompares = ({ claim, volume }: VolumeChoice): readonly Compare[] => {
  const key = storeKey({ kind: 'PersistentVolume', namespace: '', name: localVolumeName(claim) });
  return volume === undefined ? [absentKey(key)] : [];
};

/**
 * Binds an existing volume at once. For a new volume, annotates the claim with the selected node, which then creates
 * the volume.
 */
export function choiceWrites(
  { claim, node, volume }: VolumeChoice,
  nowMs: number,
): readonly ObjectWrite[] {
  if (volume !== undefined) {
    const both = bound(claim, volume, nowMs);
    return [
      { type: 'update', kind: 'PersistentVolumeClaim', object: both.claim },
      { type: 'update', kind: 'PersistentVolume', object: both.volume },
    ];
  }
  if (claim.metadata.annotations?.[SELECTED_NODE] === node) return [];
  const annotations = { ...claim.metadata.annotations, [SELECTED_NODE]: node };
  const object = { ...claim, metadata: { ...claim.metadata, annotations } };
  return [{ type: 'update', kind: 'PersistentVolumeClaim', object }];
}
