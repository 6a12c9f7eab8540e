// The objects that a zone needs for its role: standby volumes, claims for unreplicated data, and no stray writers. Pure.

import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';
import { charterOf, ownZone, spreadOf } from '../../../objects/federation/charter.ts';
import type { ReplicatedClaim, PrimaryRecord } from '../../../objects/federation/charter.ts';
import {
  isWritingZone,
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
import type { VolumeStatus } from '../../../objects/storage/geo-protocol.ts';
import {
  geoVolume,
  isGeoVolume,
  nodeOfGeoVolume,
  reservedBytes,
} from '../../../objects/storage/geo-volumes.ts';
import { freeGeoBytes, promisedStorage } from '../../../objects/storage/local-storage.ts';
import {
  claimNamesOf,
  LOCAL_CLASS,
  SELECTED_NODE,
  storageBytes,
  volumeStatus,
} from '../../../objects/storage/volume-claims.ts';
import type { Moment } from '../../duties/controller.ts';

/** Keeps a primary's PersistentVolume until the charter has dropped it, so that the standby learns of its deletion. */
export const REPLICATION_FINALIZER = 'skein.dev/zone-replication';

/** The annotation of a PersistentVolume in a zone that is not the primary zone. */
const STANDBY_MARK = 'skein.dev/standby';

type Volume = Stored<'PersistentVolume'>;

export interface VolumeFacts {
  readonly view: ObjectView;
  readonly records: Pick<StoreView, 'get'>;
  readonly namespace: string;
  readonly volumes: ReadonlyMap<string, VolumeStatus>;
  /** The other zones that this zone reaches now. */
  readonly reachable: readonly string[];
}

export const geoVolumesOf = (
  view: Pick<ObjectView, 'list'>,
  namespace: string,
): readonly Volume[] =>
  view
    .list('PersistentVolume')
    .filter((one) => isGeoVolume(one) && one.spec?.claimRef?.namespace === namespace);

export const isStandby = ({ metadata }: Volume): boolean =>
  metadata.annotations?.[STANDBY_MARK] === 'true';

export const isReleased = (volume: Volume): boolean =>
  volume.status?.phase === 'Released' || (isEnding(volume) && volume.status?.phase !== 'Bound');

/** The node with the most free space that can hold the volume. */
export function nodeForStandby(view: ObjectView, { storage }: ReplicatedClaim): string | undefined {
  const promised = promisedStorage(view);
  const offers = view.list('Node').flatMap((node) => {
    const { name } = node.metadata;
    const leftBytes = freeGeoBytes(node, promised) ?? 0;
    const isOpen = isNodeReady(node) && node.spec?.unschedulable !== true;
    const fits = leftBytes >= reservedBytes(storageBytes({ storage }));
    const isTainted =
      node.spec?.taints?.some(({ effect }) => effect !== 'PreferNoSchedule') === true;
    return isOpen && fits ? [{ name, leftBytes, isTainted }] : [];
  });
  return offers.sort(
    (a, b) => Number(a.isTainted) - Number(b.isTainted) || b.leftBytes - a.leftBytes,
  )[0]?.name;
}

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
  return {
    ...volume,
    metadata: isPrimary
      ? { ...volume.metadata, annotations, finalizers: [...finalizers, REPLICATION_FINALIZER] }
      : { ...volume.metadata, annotations: { ...annotations, [STANDBY_MARK]: 'true' }, finalizers },
    spec: {
      ...volume.spec,
      capacity: { storage: claim.storage },
      persistentVolumeReclaimPolicy: isPrimary ? claim.reclaimPolicy : 'Delete',
    },
  };
};

/** Deletes a standby volume, with the claim that a StatefulSet has created for it in this zone. */
function removal(view: ObjectView, volume: Volume, { nowMs }: Moment): readonly ObjectWrite[] {
  const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  const isBound = claim !== undefined && claim.spec?.volumeName === volume.metadata.name;
  const doomed = [
    ['PersistentVolume', volume],
    ...(isBound ? [['PersistentVolumeClaim', claim] as const] : []),
  ] as const;
  return doomed.flatMap(([kind, object]) =>
    isEnding(object) ? [] : [deletionOf(kind, object, nowMs)],
  );
}

/** Whether a standby volume has no further use. While the primary zone is unreachable, it may be all the data there is. */
function isObsoleteStandby(
  { view, records, namespace, volumes, reachable }: VolumeFacts,
  volume: Volume,
  isListed: boolean,
): boolean {
  const self = ownZone(records) ?? '';
  const primary = primaryOf(records, namespace);
  if (primary !== undefined && ![self, ...reachable].includes(primary.zone)) return false;
  if (hasLeftZone(view, records, nodeOfGeoVolume(volume) ?? '')) return true;
  if (isListed && standbysOf(primary!).includes(self)) return false;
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
  if (claim !== undefined) {
    const isResized = !isPrimary && volume.spec?.capacity?.['storage'] !== claim.storage;
    if (isStandby(volume) === isPrimary || isResized)
      return [
        { type: 'update', kind: 'PersistentVolume', object: inRole(volume, claim, isPrimary) },
      ];
  }
  if (isStandby(volume)) {
    return isEnding(volume) || isObsoleteStandby(facts, volume, claim !== undefined)
      ? removal(view, volume, moment)
      : [];
  }
  const isSpread = spreadOf(records, namespace) !== undefined;
  const isWanted = claim !== undefined || (isSpread && !isReleased(volume));
  if (finalizersOf(volume).includes(REPLICATION_FINALIZER))
    return isWanted ? [] : [withoutFinalizer('PersistentVolume', volume, REPLICATION_FINALIZER)];
  return isWanted && !isEnding(volume)
    ? [withFinalizer('PersistentVolume', volume, REPLICATION_FINALIZER)]
    : [];
}

function forClaim(
  { view, records, namespace, volumes }: VolumeFacts,
  primary: PrimaryRecord,
  [name, claim]: readonly [string, ReplicatedClaim],
  moment: Moment,
): readonly ObjectWrite[] {
  const volume = view.get('PersistentVolume', '', claim.id);
  if (volume === undefined) {
    const node =
      standbysOf(primary).includes(ownZone(records) ?? '') && nodeForStandby(view, claim);
    if (!node) return [];
    const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name };
    const standby = inRole(geoVolume({ ...claim, node, claimRef }), claim, false);
    return creation('PersistentVolume', standby, moment);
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

/** The writes that are due next: a group for one volume or pod, since each changes the facts for the others. */
export function nextObjectWrites(facts: VolumeFacts, moment: Moment): readonly ObjectWrite[] {
  const { view, records, namespace } = facts;
  const primary = primaryOf(records, namespace);
  const stray =
    primary === undefined || isWritingZone(records, primary) ? [] : strayPods(facts, primary);
  const groups = [
    stray.slice(0, 20).map((pod) => podDeletion(pod, moment.nowMs)),
    ...geoVolumesOf(view, namespace).map((volume) => existingVolume(facts, volume, moment)),
    ...Object.entries(primary?.claims ?? {}).map((entry) =>
      forClaim(facts, primary!, entry, moment),
    ),
  ];
  return groups.find((group) => group.length > 0) ?? [];
}
