// What the primary zone records in the charter: its volumes, their standby, automatic failover, and an evacuation. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { ZoneObservation } from '../../../../mesh/index.ts';
import type { ObjectKey, Stored } from '../../../kinds/kinds.ts';
import { maxDataLossMs } from '../../../kinds/skein/placement-fields.ts';
import { PLACEMENT_NAME } from '../../../kinds/skein/placement.ts';
import { isActive } from '../../../kinds/skein/placement-confirmation.ts';
import {
  spreadOf,
  type Charter,
  type ReplicatedClaim,
  type PrimaryRecord,
} from '../../../objects/federation/charter.ts';
import { hasYielded } from '../../../objects/federation/claim-zones.ts';
import { isOfDeletedClaim } from '../../../objects/federation/deletion-records.ts';
import { readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { isMirrorable } from '../../../objects/federation/mirrored-kinds.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import { runningZone } from '../../../objects/federation/run-once-zones.ts';
import {
  deletedStatefulSets,
  replicationReport,
  unlistedVolumeOf,
} from '../../../objects/federation/writer-status.ts';
import {
  failoverObstacle,
  geoWorkloads,
  moveObstacle,
} from '../../../objects/federation/writer-workloads.ts';
import {
  automaticFailoverOf,
  EMPTY_ACCEPTED,
  primaryIn,
  REPLACES_VOLUME,
  zoneThatEnded,
} from '../../../objects/federation/primary-record.ts';
import { finalizersOf, isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { geoVolumesOf, isReleased } from './volume-plan.ts';
import { phaseOf, transition, type MoveEvent } from '../../../objects/federation/move-phases.ts';
import {
  isRescued,
  isStandby,
  REPLICATION_FINALIZER,
} from '../../../objects/storage/geo-volumes.ts';
import { snapshotName, type VolumeStatus } from '../../../objects/storage/geo-protocol.ts';

/** A standby that is unreachable for this long is replaced. Until then, it can catch up by a delta. */
export const STANDBY_TIMEOUT_MS = 600_000;
/** A planned move is cancelled when its target is unreachable for this long, so that the writers start again. */
const TARGET_TIMEOUT_MS = 30_000;

export interface PrimaryFacts {
  readonly view: ObjectView;
  readonly records: Pick<StoreView, 'get'>;
  readonly namespace: string;
  readonly zones: readonly ZoneObservation[];
  readonly monotonicMs: number;
  /** Default: `STANDBY_TIMEOUT_MS`. */
  readonly standbyTimeoutMs?: number;
  /** Whether the writers have been stopped for too long, now or lately. */
  readonly isMoveStuck: boolean;
  /** Whether no pod has started since the volumes moved here, although there was time enough. */
  readonly isStranded?: boolean;
  readonly volumes?: ReadonlyMap<string, VolumeStatus>;
}

const describe = ({ metadata, spec }: Stored<'PersistentVolume'>): ReplicatedClaim => ({
  id: metadata.name,
  storage: spec?.capacity?.['storage'] ?? '0',
  className: spec?.storageClassName ?? '',
  accessModes: spec?.accessModes ?? [],
  reclaimPolicy: spec?.persistentVolumeReclaimPolicy ?? 'Delete',
});

/** The uids by which the home zone knows the volume's claim and namespace. Unchanged while it has no claim here. */
function homeUidsOf(
  { view, records, namespace }: PrimaryFacts,
  volume: Stored<'PersistentVolume'>,
): Pick<ReplicatedClaim, 'claimUid' | 'namespaceUid'> {
  if (isRescued(view, volume)) return { claimUid: undefined, namespaceUid: undefined };
  const { metadata, spec } = volume;
  const name = spec?.claimRef?.name ?? '';
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  const parent = view.get('Namespace', '', namespace);
  if (claim?.spec?.volumeName !== metadata.name || parent === undefined) return {};
  if (isEnding(claim) || isEnding(parent)) return {};
  const uidOf = (key: ObjectKey, own: string): string =>
    readOrigin(records, storeKey(key))?.uid ?? own;
  return {
    namespaceUid: uidOf({ kind: 'Namespace', namespace: '', name: namespace }, parent.metadata.uid),
    ...(isMirrorable('PersistentVolumeClaim', claim) && {
      claimUid: uidOf({ kind: 'PersistentVolumeClaim', namespace, name }, claim.metadata.uid),
    }),
  };
}

/** A missing volume stays listed until its claim is deleted, since its standby may have the only data. */
function claimsOf(facts: PrimaryFacts, listed: PrimaryRecord['claims']): PrimaryRecord['claims'] {
  const { view, records, namespace } = facts;
  const isOver = ([name, claim]: readonly [string, ReplicatedClaim]): boolean =>
    view.get('PersistentVolume', '', claim.id) === undefined &&
    isOfDeletedClaim(records, { namespace, name }, claim);
  const claims = new Map(Object.entries(listed).filter((entry) => !isOver(entry)));
  const isAddition = (name: string): boolean =>
    Object.keys(listed).length > 0 && !Object.hasOwn(listed, name);
  const volumes = geoVolumesOf(view, namespace).filter(
    (volume) =>
      !isStandby(volume) && zoneThatEnded(records, namespace, volume.metadata.name) === undefined,
  );
  for (const volume of volumes.toSorted((a, b) => Number(isReleased(b)) - Number(isReleased(a)))) {
    const name = volume.spec?.claimRef?.name ?? '';
    const { annotations } = view.get('PersistentVolumeClaim', namespace, name)?.metadata ?? {};
    const replaced = [annotations, volume.metadata.annotations].map(
      (one) => one?.[REPLACES_VOLUME],
    );
    if (replaced.includes(claims.get(name)?.id)) claims.delete(name);
    const known = claims.get(name);
    if (known !== undefined && known.id !== volume.metadata.name) continue;
    if (isReleased(volume)) claims.delete(name);
    else if (finalizersOf(volume).includes(REPLICATION_FINALIZER))
      claims.set(name, {
        ...known,
        ...describe(volume),
        ...homeUidsOf(facts, volume),
        ...(isAddition(name) && { isNew: true }),
      });
  }
  return Object.fromEntries(claims);
}

/** Ends the transitional states of a claim: until a standby has it, and until its empty volume exists. */
function settled(
  { records, namespace, volumes }: PrimaryFacts,
  standby: string | undefined,
  name: string,
  claim: ReplicatedClaim,
): ReplicatedClaim {
  const { isNew: _isNew, ...older } = claim;
  const { copied = [] } = replicationReport.read(records, standby ?? '', namespace) ?? {};
  const { term = 0, snapshot } = claim.promoted ?? {};
  // Otherwise a node that has lost the volume's file would create it empty again.
  const isCreated =
    snapshot === EMPTY_ACCEPTED && volumes?.get(claim.id)?.terms.includes(term) === true;
  return {
    ...(copied.includes(name) ? older : claim),
    ...(isCreated && { promoted: { term, snapshot: snapshotName(term, 0), isLossless: false } }),
  };
}

const unreachableMs = ({ zones, monotonicMs }: PrimaryFacts, zone: string): number => {
  const found = zones.find(({ name }) => name === zone);
  return found?.isReachable === true ? 0 : monotonicMs - (found?.sinceMs ?? -Infinity);
};

/** The zones that may hold the volumes, in the order of the Placement. */
function allowedZones(
  { view, records, namespace }: PrimaryFacts,
  charter: Charter,
): readonly string[] {
  const { among = [], leaving = [], self } = spreadOf(records, namespace) ?? {};
  const order = view.get('Placement', namespace, PLACEMENT_NAME)?.spec?.zones ?? [];
  return among
    .filter((zone) => zone !== self && !leaving.includes(zone) && !charter.zones[zone]?.isDrained)
    .toSorted((a, b) => order.indexOf(a) - order.indexOf(b));
}

function standbyOf(facts: PrimaryFacts, charter: Charter, current: string | undefined) {
  const { records, namespace, zones, standbyTimeoutMs = STANDBY_TIMEOUT_MS } = facts;
  const allowed = allowedZones(facts, charter);
  const hasSpace = (zone: string): boolean =>
    !replicationReport.read(records, zone, namespace)?.lacksSpace;
  const isFit = (zone: string): boolean =>
    hasSpace(zone) && zones.some((one) => one.name === zone && one.isReachable);
  const kept = allowed.find((zone) => zone === current);
  if (kept !== undefined && hasSpace(kept) && unreachableMs(facts, kept) < standbyTimeoutMs)
    return kept;
  // A standby in a drained zone is better than none.
  const isMember = spreadOf(records, namespace)?.leaving?.includes(current ?? '') !== true;
  return allowed.find(isFit) ?? (isMember && charter.zones[current ?? ''] ? current : undefined);
}

/**
 * The primary zone begins a move when it is evacuated, cannot start the pods, or lacks a volume that another zone has. It
 * cancels a move that cannot end.
 */
function moveEventOf(
  facts: PrimaryFacts,
  charter: Charter,
  primary: PrimaryRecord,
  obstacle: string | undefined,
): MoveEvent | undefined {
  const { move, standby, zone } = primary;
  const phase = phaseOf(primary);
  // Only an administrator ends a forced move: the target may be about to take over.
  if (phase === 'forced') return undefined;
  if (facts.isMoveStuck || obstacle !== undefined) return { type: 'cancel' };
  const allowed = allowedZones(facts, charter);
  // Even a zone that is drained or leaving is a target if it has such a volume: all of them move on together.
  const withUnlisted = unlistedVolumeOf(facts.records, facts.namespace, primary)?.zone;
  if (phase !== 'replicating') {
    const isAllowed = allowed.includes(move!.to) || move!.to === withUnlisted;
    const canEnd = isAllowed && unreachableMs(facts, move!.to) < TARGET_TIMEOUT_MS;
    return canEnd ? undefined : { type: 'cancel' };
  }
  const { from = '', type, isReturn } = primary.takeover ?? {};
  const canReturn =
    type === 'move' &&
    isReturn !== true &&
    allowed.includes(from) &&
    unreachableMs(facts, from) === 0;
  if (facts.isStranded === true && canReturn) return { type: 'move', to: from, isReturn: true };
  if (withUnlisted !== undefined && unreachableMs(facts, withUnlisted) === 0)
    return { type: 'move', to: withUnlisted };
  const isLeaving =
    charter.zones[zone]?.isDrained === true ||
    charter.namespaces[facts.namespace]?.leaving?.includes(zone) === true;
  const isReady =
    standby !== undefined && allowed.includes(standby) && unreachableMs(facts, standby) === 0;
  return isLeaving && isReady ? { type: 'move', to: standby } : undefined;
}

/** Whether all other zones have left the namespace, which this zone is about to take out of the charter. */
function isSpreadEnding({ view, records, namespace }: PrimaryFacts): boolean {
  const { isHome, zones, self } = spreadOf(records, namespace) ?? {};
  const placement = view.get('Placement', namespace, PLACEMENT_NAME);
  const wantsAll = placement !== undefined && placement.spec?.zones === undefined;
  return isHome === true && String(zones) === self && !wantsAll;
}

/** Whether pods could use the volumes without the record: each has its role, and the tree of the last takeover. */
function isSelfContained(
  { view, volumes }: PrimaryFacts,
  { claims, move }: PrimaryRecord,
): boolean {
  const isWritable = ({ id, promoted }: ReplicatedClaim): boolean => {
    const volume = view.get('PersistentVolume', '', id);
    if (volume === undefined || isStandby(volume)) return false;
    return promoted === undefined || volumes?.get(id)?.terms.includes(promoted.term) === true;
  };
  return move === undefined && Object.values(claims).every(isWritable);
}

/** The record that this zone wants. It leaves the record of another primary zone as it is. */
export function desiredPrimary(facts: PrimaryFacts, charter: Charter): PrimaryRecord | undefined {
  const { view, records, namespace } = facts;
  const known = primaryIn(charter, namespace);
  const self = spreadOf(records, namespace)?.self;
  if (self === undefined || (known !== undefined && known.zone !== self)) return known;
  const claims = Object.fromEntries(
    Object.entries(claimsOf(facts, known?.claims ?? {})).map(([name, claim]) => [
      name,
      settled(facts, known?.standby, name, claim),
    ]),
  );
  if (isSpreadEnding(facts) && (known === undefined || isSelfContained(facts, known)))
    return undefined;
  const workloads = geoWorkloads(view, namespace, known);
  const listed = known?.statefulSets ?? [];
  const isAdded = (set: Stored<'StatefulSet'>): boolean => {
    const { name } = set.metadata;
    if (listed.includes(name)) return false;
    const runsIn = runningZone(records, 'StatefulSet', set) ?? self;
    const workload = workloads.find((one) => one.kind === 'StatefulSet' && one.name === name);
    const isFree = (claim: string): boolean =>
      hasYielded(records, runsIn, { namespace, name: claim }, { zone: self, claims });
    return workload?.claims.some(isFree) === true;
  };
  const added = view.list('StatefulSet', namespace).filter(isAdded);
  // A StatefulSet stays listed until this zone has stopped acting on its name, or the home zone would start it too.
  const deleted = deletedStatefulSets(records, namespace);
  const statefulSets = [
    ...listed.filter((name) => !deleted.includes(name)),
    ...added.map(({ metadata }) => metadata.name),
  ].sort();
  if (Object.keys(claims).length === 0 && (known === undefined || statefulSets.length === 0))
    return undefined;
  const standby = standbyOf(facts, charter, known?.standby);
  const placement = view.get('Placement', namespace, PLACEMENT_NAME);
  const isAutomatic =
    isActive(placement, 'singleWriters') &&
    standby !== undefined &&
    failoverObstacle(workloads, charter.voters) === undefined;
  const automatic = isAutomatic
    ? {
        maxDataLossMs: maxDataLossMs(placement?.spec?.maxDataLoss),
        version: automaticFailoverOf(known)?.version ?? 0,
      }
    : undefined;
  const next = { ...known, zone: self, standby, claims, statefulSets, fence: automatic };
  const event = moveEventOf(facts, charter, next, moveObstacle(workloads));
  return event === undefined ? next : transition(next, event, charter.version + 1);
}
