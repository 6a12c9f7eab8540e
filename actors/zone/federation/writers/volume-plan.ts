// The objects that a zone needs for its role: standby volumes, claims for unreplicated data, and no stray writers. Pure.

import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { SINGLE_WRITER } from '../../../kinds/pod/single-writer.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';
import { charterOf, ownZone, spreadOf } from '../../../objects/federation/charter.ts';
import type { ReplicatedClaim, PrimaryRecord } from '../../../objects/federation/charter.ts';
import { isOfDeletedClaim } from '../../../objects/federation/deletion-records.ts';
import {
  failsOverAutomatically,
  isWritingZone,
  lacksData,
  replicatedClaim,
  standbysOf,
  UNREPLICATED_FROM,
  unreplicatedClaimName,
  unreplicatedTerms,
  primaryOf,
} from '../../../objects/federation/primary-record.ts';
import {
  deletionOf,
  finalizersOf,
  isEnding,
  withFinalizer,
  withoutFinalizer,
} from '../../../objects/finalizers.ts';
import { hasLeftZone } from '../../../objects/node-member.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { writesToGeoVolume } from '../../../objects/pod-admission/volume-writer.ts';
import type { VolumeStatus } from '../../../objects/storage/geo-protocol.ts';
import {
  isRescued,
  geoVolume,
  isDroppedStandby,
  isGeoVolume,
  isStandby,
  STANDBY_MARK,
  nodeOfGeoVolume,
  REPLICATION_FINALIZER,
  PREVIOUS_NODE,
  VACATED_NODE,
} from '../../../objects/storage/geo-volumes.ts';
import {
  claimNamesOf,
  LOCAL_CLASS,
  SELECTED_NODE,
  volumeStatus,
  storageBytes,
} from '../../../objects/storage/volume-claims.ts';
import type { Moment } from '../../duties/controller.ts';
import { isAuxiliaryVolume } from '../../../objects/storage/volume-moves.ts';
import { replicationReport } from '../../../objects/federation/writer-status.ts';
import { affinityTo } from '../../../objects/storage/replicated-volumes.ts';
import { conflictOf } from '../mirroring/mirror-conflict.ts';
import { outdatedClaimOf } from './outdated-claims.ts';
import { nodeForStandby, nodesWithSpace, type StandbySources } from './standby-nodes.ts';
import { UNDELETED_FROM } from '../../../objects/storage/volume-trash.ts';

type Volume = Stored<'PersistentVolume'>;

/** The annotation of a standby volume that names a lost node which may have unreplicated writes. */
const UNREPLICATED_ON = 'skein.dev/unreplicated-on';

export interface VolumeFacts extends StandbySources {
  readonly volumes: ReadonlyMap<string, VolumeStatus>;
  /** The other zones that this zone reaches now. */
  readonly reachable: readonly string[];
  /** The claims whose volume has been on an unfit node for so long that it gets another. */
  readonly overdue: readonly string[];
}

export const geoVolumesOf = (
  view: Pick<ObjectView, 'get' | 'list'>,
  namespace: string,
): readonly Volume[] =>
  view
    .list('PersistentVolume')
    .filter(
      (one) =>
        isGeoVolume(one) &&
        one.spec?.claimRef?.namespace === namespace &&
        !isAuxiliaryVolume(view, one),
    );

export const isReleased = (volume: Volume): boolean =>
  volume.status?.phase === 'Released' || (isEnding(volume) && volume.status?.phase !== 'Bound');

function creation(
  kind: 'PersistentVolume' | 'PersistentVolumeClaim',
  given: object,
  { nowMs, random }: Moment,
): readonly ObjectWrite[] {
  const prepared = prepareCreate(kind, given, { nowMs, uid: randomUuid(random) });
  if (!prepared.ok) return [];
  const status =
    kind === 'PersistentVolume' ? volumeStatus({}, 'Available', nowMs) : { phase: 'Pending' };
  return [{ type: 'create', kind, object: { ...prepared.object, status } }];
}

/** A standby's data goes with its PersistentVolume, whatever the primary's reclaim policy is. */
const inRole = <V extends PersistentVolume>(
  volume: V,
  claim: ReplicatedClaim,
  isPrimary: boolean,
): V => {
  const { [STANDBY_MARK]: _mark, ...annotations } = volume.metadata?.annotations ?? {};
  const finalizers = finalizersOf(volume).filter((name) => name !== REPLICATION_FINALIZER);
  const { capacity = {} } = volume.spec ?? {};
  // After a takeover, the claim may grow its volume before the volume has its new role.
  const hasGrown = isPrimary && storageBytes(capacity) > storageBytes({ storage: claim.storage });
  return {
    ...volume,
    metadata: isPrimary
      ? { ...volume.metadata, annotations, finalizers: [...finalizers, REPLICATION_FINALIZER] }
      : { ...volume.metadata, annotations: { ...annotations, [STANDBY_MARK]: 'true' }, finalizers },
    spec: {
      ...volume.spec,
      capacity: hasGrown ? capacity : { storage: claim.storage },
      persistentVolumeReclaimPolicy: isPrimary ? claim.reclaimPolicy : 'Delete',
    },
  };
};

/** Whether the primary's volumes are in reach. Otherwise a standby may be all the data there is. */
function isPrimaryWell({ records, namespace, reachable }: VolumeFacts): boolean {
  const { zone } = primaryOf(records, namespace) ?? {};
  if (zone === undefined || zone === ownZone(records)) return true;
  return (
    reachable.includes(zone) &&
    replicationReport.read(records, zone, namespace)?.lostNode === undefined
  );
}

function onNode(
  volume: Volume,
  node: string,
  marks: Readonly<Record<string, string>>,
): readonly ObjectWrite[] {
  const {
    [PREVIOUS_NODE]: _previous,
    [VACATED_NODE]: _vacated,
    ...others
  } = volume.metadata.annotations ?? {};
  if (others[UNREPLICATED_ON] === node) delete others[UNREPLICATED_ON];
  const metadata = { ...volume.metadata, annotations: { ...others, ...marks } };
  const object = {
    ...volume,
    metadata,
    spec: { ...volume.spec, nodeAffinity: affinityTo([node]) },
  };
  return [{ type: 'update', kind: 'PersistentVolume', object }];
}

/** Gives a standby volume another node. The former node keeps its snapshot until the new one has its own. */
function relocation(
  facts: VolumeFacts,
  primary: PrimaryRecord,
  volume: Volume,
): readonly ObjectWrite[] {
  const { view, volumes, overdue } = facts;
  const node = nodeOfGeoVolume(volume) ?? '';
  const name = volume.spec?.claimRef?.name ?? '';
  const previous = volume.metadata.annotations?.[PREVIOUS_NODE];
  const status = volumes.get(volume.metadata.name);
  if (previous !== undefined && status?.synced !== undefined)
    return onNode(volume, node, { [VACATED_NODE]: previous });
  const isReady = (one: string): boolean => isNodeReady(view.get('Node', '', one) ?? {});
  if (!isPrimaryWell(facts)) {
    const isOnlyCopy =
      previous !== undefined && isReady(previous) && (status !== undefined || !isReady(node));
    return isOnlyCopy ? onNode(volume, previous, {}) : [];
  }
  // A former primary first copies its unreplicated files into a claim.
  const hasNoTree = (status?.terms.length ?? 0) === 0;
  const unreplicatedOn = volume.metadata.annotations?.[UNREPLICATED_ON];
  if (isStandby(volume) && hasNoTree && unreplicatedOn !== undefined && isReady(unreplicatedOn))
    return onNode(volume, unreplicatedOn, { [PREVIOUS_NODE]: previous ?? node });
  const isDue = isStandby(volume) ? overdue.includes(name) && hasNoTree : !isReady(node);
  const next = isDue ? nodeForStandby(facts, primary, name, node) : undefined;
  if (next === undefined) return [];
  // A node that was lost as the primary's is never vacated. The volume returns to it, so that its writes are copied.
  const { from, lostSinceMs } = primary.takeover ?? {};
  const wasPrimary = from === ownZone(facts.records) && lostSinceMs !== undefined;
  if (wasPrimary && status === undefined && (unreplicatedOn ?? previous) === undefined)
    return onNode(volume, next, { [UNREPLICATED_ON]: node });
  return onNode(volume, next, next === previous ? {} : { [PREVIOUS_NODE]: previous ?? node });
}

/** Whether a standby volume has no further use. */
function isObsoleteStandby(facts: VolumeFacts, volume: Volume, isListed: boolean): boolean {
  const { view, records, namespace, volumes } = facts;
  const self = ownZone(records) ?? '';
  const primary = primaryOf(records, namespace);
  if (!isPrimaryWell(facts)) return false;
  if (hasLeftZone(view, records, nodeOfGeoVolume(volume) ?? '')) return true;
  if (isListed && standbysOf(primary!).includes(self)) return false;
  // A former standby keeps its snapshot until its successor has one.
  const { copied = [], protects } =
    replicationReport.read(records, primary?.standby ?? '', namespace) ?? {};
  const isSucceeded = protects !== undefined || copied.includes(volume.spec?.claimRef?.name ?? '');
  if (isListed && primary!.standby !== undefined && !isSucceeded) return false;
  // The primary zone may have obeyed a deletion that no user requested.
  if (!isListed && conflictOf(records, self, namespace)?.lacking !== undefined) return false;
  // A zone that has left the federation keeps its data, and so does a volume with unreplicated writes.
  const isFederated = Object.hasOwn(charterOf(records)?.zones ?? {}, self);
  return isFederated && volumes.get(volume.metadata.name)?.terms.length === 0;
}

function existingVolume(
  facts: VolumeFacts,
  volume: Volume,
  moment: Moment,
): readonly ObjectWrite[] {
  const { view, records, namespace } = facts;
  const id = volume.metadata.name;
  const self = ownZone(records) ?? '';
  const primary = primaryOf(records, namespace);
  const listed = replicatedClaim(primary, volume.spec?.claimRef?.name ?? '');
  const claim = listed?.id === id ? listed : undefined;
  const isPrimary = primary?.zone === self;
  if (isDroppedStandby(volume) && !(isPrimary && claim !== undefined)) return [];
  if (claim !== undefined) {
    const isResized = !isPrimary && volume.spec?.capacity?.['storage'] !== claim.storage;
    if (isStandby(volume) === isPrimary || isResized)
      return [
        { type: 'update', kind: 'PersistentVolume', object: inRole(volume, claim, isPrimary) },
      ];
  }
  const { claimRef = {} } = volume.spec ?? {};
  const isOrphaned =
    isPrimary &&
    claimRef.uid === undefined &&
    !isRescued(view, volume) &&
    isOfDeletedClaim(records, { namespace, name: claimRef.name ?? '' }, claim);
  // The claim was deleted before this zone took over. With a uid that no claim has, the volume is released like any other.
  if (isOrphaned) {
    const spec = {
      ...volume.spec,
      claimRef: { ...claimRef, uid: claim!.claimUid ?? claim!.namespaceUid! },
    };
    return [{ type: 'update', kind: 'PersistentVolume', object: { ...volume, spec } }];
  }
  const outdated = outdatedClaimOf(view, records, volume);
  if (outdated !== undefined) return [deletionOf('PersistentVolumeClaim', outdated, moment.nowMs)];
  // The volume binder frees the claim: only this zone's copy ends.
  if (isStandby(volume) && isObsoleteStandby(facts, volume, claim !== undefined))
    return [deletionOf('PersistentVolume', volume, moment.nowMs)];
  const mayRelocate =
    claim !== undefined && (isPrimary ? lacksData(claim) : standbysOf(primary!).includes(self));
  const relocated = mayRelocate ? relocation(facts, primary!, volume) : [];
  if (isStandby(volume) || relocated.length > 0) return relocated;
  const isSpread = spreadOf(records, namespace) !== undefined;
  const hasClaim = view.get('PersistentVolumeClaim', namespace, claimRef.name ?? '') !== undefined;
  // A volume that has moved here while its StatefulSet was stopped has data, but no claim yet. An undeleted volume
  // gets its data before its claim.
  const awaitsClaim =
    claimRef.uid === undefined && volume.metadata.annotations?.[UNDELETED_FROM] === undefined;
  const isInUse = (hasClaim || awaitsClaim) && !isReleased(volume);
  const isWanted = claim !== undefined || (isSpread && isInUse);
  if (finalizersOf(volume).includes(REPLICATION_FINALIZER))
    return isWanted ? [] : [withoutFinalizer('PersistentVolume', volume, REPLICATION_FINALIZER)];
  return isWanted && !isEnding(volume)
    ? [withFinalizer('PersistentVolume', volume, REPLICATION_FINALIZER)]
    : [];
}

function forClaim(
  facts: VolumeFacts,
  primary: PrimaryRecord,
  [name, claim]: readonly [string, ReplicatedClaim],
  moment: Moment,
): readonly ObjectWrite[] {
  const { view, records, namespace, volumes } = facts;
  const volume = view.get('PersistentVolume', '', claim.id);
  if (volume === undefined) {
    const self = ownZone(records) ?? '';
    const isPrimary = primary.zone === self;
    const isWanted = isPrimary ? lacksData(claim) : standbysOf(primary).includes(self);
    // A snapshot on a node that cannot run the pods is better than none.
    const node =
      isWanted && (nodeForStandby(facts, primary, name) ?? nodesWithSpace(view, claim)[0]);
    if (!node) return [];
    const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name };
    return creation(
      'PersistentVolume',
      inRole(geoVolume({ ...claim, node, claimRef }), claim, isPrimary),
      moment,
    );
  }
  return unreplicatedTerms(claim, volumes.get(claim.id)?.terms ?? []).flatMap((term) => {
    const rescue = unreplicatedClaimName(name, term);
    if (view.get('PersistentVolumeClaim', namespace, rescue) !== undefined) return [];
    const annotations = {
      [UNREPLICATED_FROM]: `${claim.id}/${term}`,
      [SELECTED_NODE]: nodeOfGeoVolume(volume),
    };
    const spec = {
      accessModes: ['ReadWriteOnce'],
      storageClassName: LOCAL_CLASS,
      resources: { requests: { storage: claim.storage } },
    };
    return creation(
      'PersistentVolumeClaim',
      { metadata: { namespace, name: rescue, annotations }, spec },
      moment,
    );
  });
}

/** The pods that must end because this zone may not write. Other unscheduled pods wait, with the reason. */
const strayPods = (
  { view, namespace }: VolumeFacts,
  primary: PrimaryRecord,
): readonly Stored<'Pod'>[] =>
  view.list('Pod', namespace).filter((pod) => {
    const owner = controllerOf(pod);
    if (isEnding(pod)) return false;
    if (owner?.kind === 'StatefulSet' && primary.statefulSets.includes(owner.name)) return true;
    const isRunning = (pod.spec?.nodeName ?? '') !== '' && !isPodTerminal(pod);
    return isRunning && claimNamesOf(pod).some((name) => replicatedClaim(primary, name));
  });

const isWaitingOnNode = (pod: Stored<'Pod'>): boolean =>
  pod.status?.phase === 'Pending' && (pod.spec?.nodeName ?? '') !== '' && !isEnding(pod);

/**
 * The pods that got a node without being marked as single writers, as happens below format level 5 if they are older
 * than their claim. Automatic failover never lets them start, but their successors get the mark.
 */
const unmarkedPods = (
  { view, namespace }: VolumeFacts,
  primary: PrimaryRecord | undefined,
): readonly Stored<'Pod'>[] =>
  failsOverAutomatically(primary)
    ? [...view.podsMarked('volume-claims', namespace)].filter(
        (pod) =>
          isWaitingOnNode(pod) &&
          controllerOf(pod) !== undefined &&
          pod.metadata.annotations?.[SINGLE_WRITER] === undefined &&
          writesToGeoVolume(view, pod),
      )
    : [];

/** The pods that were scheduled to a standby which is now being deleted. They never start, and would keep its claim. */
function podsOfDroppedStandbys({ view, namespace }: VolumeFacts): readonly Stored<'Pod'>[] {
  const isDropped = (name: string): boolean => {
    const { volumeName = '' } = view.get('PersistentVolumeClaim', namespace, name)?.spec ?? {};
    return isDroppedStandby(view.get('PersistentVolume', '', volumeName) ?? {});
  };
  return [...view.podsMarked('volume-claims', namespace)].filter(
    (pod) => isWaitingOnNode(pod) && claimNamesOf(pod).some(isDropped),
  );
}

/** After a takeover, the pods that a lost node cannot delete. They could write only to a superseded tree. */
const abandonedPods = (
  { view, records, namespace }: VolumeFacts,
  primary: PrimaryRecord,
): readonly Stored<'Pod'>[] =>
  primary.zone === ownZone(records)
    ? []
    : [...view.podsMarked('volume-claims', namespace)].filter(
        (pod) =>
          isEnding(pod) &&
          finalizersOf(pod).length === 0 &&
          claimNamesOf(pod).some((name) => replicatedClaim(primary, name)) &&
          !isNodeReady(view.get('Node', '', pod.spec?.nodeName ?? '') ?? {}),
      );

/** The writes that are due next: a group for one volume or pod, since each changes the facts for the others. */
export function nextObjectWrites(facts: VolumeFacts, moment: Moment): readonly ObjectWrite[] {
  const { view, records, namespace } = facts;
  const primary = primaryOf(records, namespace);
  const stray =
    primary === undefined || isWritingZone(records, primary)
      ? [...new Set([...unmarkedPods(facts, primary), ...podsOfDroppedStandbys(facts)])]
      : strayPods(facts, primary);
  const groups = [
    stray.slice(0, 20).map((pod) => podDeletion(pod, moment.nowMs)),
    (primary ? abandonedPods(facts, primary) : [])
      .slice(0, 20)
      .map((object): ObjectWrite => ({ type: 'delete', kind: 'Pod', object })),
    ...geoVolumesOf(view, namespace).map((volume) => existingVolume(facts, volume, moment)),
    ...Object.entries(primary?.claims ?? {}).map((entry) =>
      forClaim(facts, primary!, entry, moment),
    ),
  ];
  return groups.find((group) => group.length > 0) ?? [];
}
