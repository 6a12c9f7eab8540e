// Decides the next step of one PersistentVolumeClaim. Pure.
//
//   no class yet -> the default one -> a volume that fits -> Bound -> grown if it asks for more
//                                   \-> waits for its first pod, or for a volume to be made
//   deleted: kept while a pod uses it

import type { StoreView } from '../../../consensus/index.ts';
import { NO_PLAN, type Moment, type Plan } from '../duties/controller.ts';
import {
  finalizersOf,
  isEnding,
  withFinalizer,
  withoutFinalizer,
} from '../../objects/finalizers.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import {
  ASKED_PROVISIONER,
  bestVolume,
  bound,
  CLAIM_PROTECTION,
  claimNamesOf,
  GEO_PROVISIONER,
  isBoundTo,
  isExternalProvisioner,
  isNodeProvisioner,
  localRefusal,
  NO_PROVISIONER,
  SELECTED_NODE,
  storageClassOf,
  storageBytes,
} from '../../objects/storage/volume-claims.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import { isPodLive } from '../../kinds/pod/pod-status.ts';
import { REPLICATED_PROVISIONER } from '../../objects/storage/replicated-volumes.ts';
import { primaryZoneOf, zoneRefusal } from '../../objects/federation/claim-zones.ts';
import { releaseStandby } from './standby-release.ts';
import { claimNote, expansion } from './expansion.ts';
import { geoRefusal, isDroppedStandby } from '../../objects/storage/geo-volumes.ts';
import {
  diskBytes,
  localCapacityBytes,
  promisedStorage,
} from '../../objects/storage/local-storage.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import { defaultClass, waitsForConsumer } from './storage-classes.ts';
import { withStorage } from '../../kinds/apps/claim-growth.ts';
import { enlargedSize, growthObstacle } from '../../objects/storage/set-claim-growth.ts';
import { withClass } from '../../kinds/core/previous-classes.ts';
import { primaryOf, replicatedClaim } from '../../objects/federation/primary-record.ts';
import { goalClassOf, wantsDefaultClass } from '../../objects/storage/survival-goal.ts';

type Claim = Stored<'PersistentVolumeClaim'>;

/**
 * The retry interval when no node has space or the class does not exist, because no change of the claim signals that
 * the obstacle is gone.
 */
const RETRY_MS = 60_000;
const OTHER_ZONE = 'skein.dev/OtherZone';

export function reconcileClaim(
  view: ObjectView,
  records: StoreView,
  claim: Claim,
  moment: Moment,
): Plan {
  if (isEnding(claim)) return endClaim(view, claim);
  if (!finalizersOf(claim).includes(CLAIM_PROTECTION)) {
    return { writes: [withFinalizer('PersistentVolumeClaim', claim, CLAIM_PROTECTION)] };
  }
  // A geo-replicated claim stays bound while another zone is its primary zone.
  const mayBeRefused =
    claim.status?.phase !== 'Bound' || primaryZoneOf(view, records, claim) !== undefined;
  const refusal = mayBeRefused ? zoneRefusal(view, records, claim) : undefined;
  const marked = withZoneCondition(claim, refusal, moment);
  if (marked !== undefined) return update(marked);
  if (claim.status?.phase === 'Bound') return keepBound(view, records, claim, moment);
  if (claim.status?.phase === 'Lost') return NO_PLAN;
  const className = classFor(view, records, claim);
  if (className !== undefined) return update(withClass(claim, className));
  return refusal === undefined ? bindClaim(view, records, claim, moment) : NO_PLAN;
}

/** The class that an unbound claim gets; undefined if it has it. A replicated claim has one class in all zones. */
function classFor(view: ObjectView, records: StoreView, claim: Claim): string | undefined {
  const { namespace, name } = claim.metadata;
  const listed = replicatedClaim(primaryOf(records, namespace), name)?.className;
  if (listed !== undefined) return listed === claim.spec?.storageClassName ? undefined : listed;
  return wantsDefaultClass(claim)
    ? (goalClassOf(view, claim) ?? defaultClass(view)?.metadata.name)
    : undefined;
}

/**
 * Sets the condition that explains why the claim stays pending in this zone. Removing the condition also wakes the
 * scheduler. Undefined if nothing changes.
 */
function withZoneCondition(
  claim: Claim,
  message: string | undefined,
  { nowMs }: Moment,
): Claim | undefined {
  const { conditions: known = [], ...status } = claim.status ?? {};
  if (known.find(({ type }) => type === OTHER_ZONE)?.message === message) return undefined;
  const conditions = known.filter(({ type }) => type !== OTHER_ZONE);
  if (message !== undefined) {
    conditions.push({
      type: OTHER_ZONE,
      status: 'True',
      message,
      lastTransitionTime: timestamp(nowMs),
    });
  }
  return { ...claim, status: { ...status, ...(conditions.length > 0 && { conditions }) } };
}

/**
 * A claim's data is deleted only after the last pod that may write to it is gone. Unscheduled pods do not count, since
 * they can no longer start.
 */
function endClaim(view: ObjectView, claim: Claim): Plan {
  const { namespace, name } = claim.metadata;
  if (!finalizersOf(claim).includes(CLAIM_PROTECTION)) return NO_PLAN;
  const isUsed = [...view.podsMarked('volume-claims', namespace)].some(
    (pod) => (pod.spec?.nodeName ?? '') !== '' && claimNamesOf(pod).includes(name),
  );
  if (isUsed) return NO_PLAN;
  return { writes: [withoutFinalizer('PersistentVolumeClaim', claim, CLAIM_PROTECTION)] };
}

function keepBound(view: ObjectView, records: StoreView, claim: Claim, moment: Moment): Plan {
  const volume = view.get('PersistentVolume', '', claim.spec?.volumeName ?? '');
  if (volume !== undefined && isBoundTo(volume, claim)) {
    if (isDroppedStandby(volume))
      return { writes: releaseStandby(records, claim, volume, moment.nowMs) };
    const plan = expansion(view, claim, volume, moment);
    const storage = plan.writes.length === 0 ? enlargedSize(view, claim) : undefined;
    if (storage === undefined) return plan;
    const obstacle = growthObstacle(view, claim, storage);
    if (obstacle === undefined) return update(withStorage(claim, storage));
    return { ...say(claim, 'Warning', 'VolumeResizeFailed', obstacle), requeueAfterMs: RETRY_MS };
  }
  const message = 'Bound claim has lost its PersistentVolume. Data on the volume is lost!';
  return {
    ...update({ ...claim, status: { ...claim.status, phase: 'Lost' } }),
    notes: [claimNote(claim, 'Warning', 'ClaimLost', message)],
  };
}

/** A claim may have grown just before a failover. Its replicated volume is bound anyway, and grows afterwards. */
function replicatedVolumeOf(
  view: ObjectView,
  records: StoreView,
  claim: Claim,
): Stored<'PersistentVolume'> | undefined {
  const { namespace, name } = claim.metadata;
  const { id = '' } = replicatedClaim(primaryOf(records, namespace), name) ?? {};
  const volume = view.get('PersistentVolume', '', id);
  if (volume === undefined || !isBoundTo(volume, claim)) return undefined;
  return bestVolume([volume], withStorage(claim, '0'));
}

function bindClaim(view: ObjectView, records: StoreView, claim: Claim, { nowMs }: Moment): Plan {
  const className = storageClassOf(claim);
  const storageClass = view.get('StorageClass', '', className);
  const volumes = view.list('PersistentVolume');
  // Volumes that were made or reserved for this claim need no pod that chooses a node.
  const isChosen = (claim.spec?.volumeName ?? '') !== '';
  const isFree = isChosen || !waitsForConsumer(storageClass);
  const offered = isFree ? volumes : volumes.filter((volume) => isBoundTo(volume, claim));
  const volume = bestVolume(offered, claim) ?? replicatedVolumeOf(view, records, claim);
  if (volume !== undefined) {
    const both = bound(claim, volume, nowMs);
    return {
      writes: [
        { type: 'update', kind: 'PersistentVolumeClaim', object: both.claim },
        { type: 'update', kind: 'PersistentVolume', object: both.volume },
      ],
    };
  }
  if (isChosen) return NO_PLAN;
  const asked = storageClass && askProvisioner(claim, storageClass.provisioner);
  const isDecided = claim.metadata.annotations?.[SELECTED_NODE] !== undefined;
  if (asked !== undefined && (isDecided || !waitsForConsumer(storageClass))) return update(asked);
  if (claim.metadata.annotations?.[SELECTED_NODE] !== undefined) return NO_PLAN;
  if (className === '') {
    const message = 'no persistent volumes available for this claim and no storage class is set';
    return say(claim, 'Normal', 'FailedBinding', message);
  }
  if (storageClass === undefined) {
    const message = `storageclass.storage.k8s.io "${className}" not found`;
    return say(claim, 'Warning', 'ProvisioningFailed', message);
  }
  const refusal = isNodeProvisioner(storageClass.provisioner) ? localRefusal(claim) : undefined;
  if (refusal !== undefined) return say(claim, 'Warning', 'ProvisioningFailed', refusal);
  if (waitsForConsumer(storageClass)) {
    const node = nodeOfPinnedPod(view, claim, storageClass);
    if (node !== undefined) return update(withSelectedNode(claim, node));
    const message = 'waiting for first consumer to be created before binding';
    return say(claim, 'Normal', 'WaitForFirstConsumer', message);
  }
  if (!isNodeProvisioner(storageClass.provisioner)) {
    const message = `Waiting for a volume to be created either by the external provisioner '${storageClass.provisioner}' or manually by the system administrator.`;
    return say(claim, 'Normal', 'ExternalProvisioning', message);
  }
  return selectNode(view, claim, storageClass.provisioner);
}

/** Adds the annotations that ask a provisioner for a volume. Undefined if the claim already has them, or needs none. */
function askProvisioner(claim: Claim, provisioner: string): Claim | undefined {
  const { annotations = {} } = claim.metadata;
  const isAsked = ASKED_PROVISIONER.every((key) => annotations[key] === provisioner);
  if (isAsked || !isExternalProvisioner(provisioner) || provisioner === NO_PROVISIONER)
    return undefined;
  const asking = Object.fromEntries(ASKED_PROVISIONER.map((key) => [key, provisioner]));
  return { ...claim, metadata: { ...claim.metadata, annotations: { ...annotations, ...asking } } };
}

/** The node with the most space; undefined when none has enough. */
function nodeWithMostSpace(
  view: ObjectView,
  claim: Stored<'PersistentVolumeClaim'>,
  provisioner: string,
): string | undefined {
  const promised = promisedStorage(view);
  const wanted = diskBytes(provisioner, storageBytes(claim.spec?.resources?.requests));
  const offers = view.list('Node').flatMap((node) => {
    if (provisioner === GEO_PROVISIONER && geoRefusal(node) !== undefined) return [];
    const name = node.metadata.name;
    const leftBytes = (localCapacityBytes(node) ?? -1) - (promised.get(name) ?? 0);
    const isFit = isNodeReady(node) && node.spec?.unschedulable !== true && leftBytes >= wanted;
    return isFit ? [{ name, leftBytes }] : [];
  });
  return offers.sort((a, b) => b.leftBytes - a.leftBytes)[0]?.name;
}

/** With a class that binds immediately, no pod chooses the node. */
function selectNode(view: ObjectView, claim: Claim, provisioner: string): Plan {
  const node = nodeWithMostSpace(view, claim, provisioner);
  if (node === undefined) {
    const able = provisioner === GEO_PROVISIONER ? ' that supports geo-replicated volumes' : '';
    const message = `no node${able} has enough free storage for this claim`;
    const warning = say(claim, 'Warning', 'ProvisioningFailed', message);
    return { ...warning, requeueAfterMs: RETRY_MS };
  }
  return update(withSelectedNode(claim, node));
}

const withSelectedNode = (claim: Claim, node: string): Claim => ({
  ...claim,
  metadata: {
    ...claim.metadata,
    annotations: { ...claim.metadata.annotations, [SELECTED_NODE]: node },
  },
});

/**
 * A pod with a `nodeName` never meets the scheduler, which selects the node of a claim. Only for the built-in classes:
 * another provisioner removes the selection to ask for a different node.
 */
function nodeOfPinnedPod(
  view: ObjectView,
  claim: Claim,
  { provisioner }: Stored<'StorageClass'>,
): string | undefined {
  if (!isNodeProvisioner(provisioner) && provisioner !== REPLICATED_PROVISIONER) return undefined;
  const { namespace, name } = claim.metadata;
  const pinned = [...view.podsMarked('volume-claims', namespace)].find(
    (pod) => pod.spec?.nodeName !== undefined && isPodLive(pod) && claimNamesOf(pod).includes(name),
  );
  const node = view.get('Node', '', pinned?.spec?.nodeName ?? '');
  const isAble =
    node !== undefined && (provisioner !== GEO_PROVISIONER || geoRefusal(node) === undefined);
  return isAble ? node.metadata.name : undefined;
}

const update = (object: Claim): Plan => ({
  writes: [{ type: 'update', kind: 'PersistentVolumeClaim', object }],
});

const say = (...args: Parameters<typeof claimNote>): Plan => ({
  writes: [],
  notes: [claimNote(...args)],
});
