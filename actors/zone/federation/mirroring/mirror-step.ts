// Decides what one received change writes to this zone's store. Pure.
//
//                             nothing here    a mirrored object       this zone's own object
//   exists at the publisher   create          update, or replace it   leave it, or take it over
//   missing there             nothing         remove, given a cause   leave it

import type { Namespace, Service } from 'kubernetes-types/core/v1.d.ts';
import type { Operation, StoreView, Transaction } from '../../../../consensus/index.ts';
import { SkeinError } from '../../../../runtime/index.ts';
import type { KindId, KubernetesObject, ObjectKey } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { deletionOf, isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { chargeQuotas } from '../../../objects/pod-admission/quota.ts';
import { allocationContext } from '../../../objects/routing/service-addresses.ts';
import { allocateService, releaseService } from '../../../objects/routing/service-allocation.ts';
import { withStatusOf } from '../../../objects/store/proposed-writes.ts';
import { formatObjectKey, parseStoreKey } from '../../../objects/store/object-keys.ts';
import { primaryOfWorkload } from '../../../objects/federation/primary-record.ts';
import { networkOf } from '../../../objects/routing/zone-network.ts';
import { isPrivate, ownZone } from '../../../objects/federation/charter.ts';
import { deletedUids } from '../../../objects/federation/deletion-records.ts';
import { assignmentOf } from '../../../objects/federation/job-assignments.ts';
import { mirrorModeIn } from '../../../objects/federation/optional-kinds.ts';
import {
  isOptionalKind,
  namespaceOf,
  RUNS_ONCE,
  yieldsToMirror,
} from '../../../objects/federation/mirrored-kinds.ts';
import { formatOrigin, originKey, readOrigin } from '../../../objects/federation/mirror-origins.ts';
import type { MirrorOrigin } from '../../../objects/federation/mirror-origins.ts';
import { withExternalAddresses } from './external-endpoints.ts';
import { mirrorOf } from './mirrored-object.ts';
import { withSecurityFloor } from './security-floor.ts';
import type { Change } from './change-stream.ts';

/** Why this zone may remove its copy of an object. Removing a copy deletes nothing in any other zone. */
export type RemovalCause =
  /** The home zone has recorded the deletion. */
  | 'deleted'
  /** A user has run `skein zones accept`. */
  | 'accepted'
  /** It is a finished Job with a history limit or a time to live. */
  | 'expired'
  /** This zone no longer has the namespace, or no longer mirrors the kind. */
  | 'not-spread';

/** Without a cause, a change never removes or replaces an object. */
export interface MirrorChange extends Change {
  readonly cause?: RemovalCause | undefined;
}

export interface MirrorContext {
  /** The publishing zone. */
  readonly teller: string;
  readonly view: ObjectView;
  readonly records: StoreView;
  readonly nowMs: number;
  /** Whether this zone's own objects are taken over. */
  readonly isAdopting: boolean;
}

export interface MirrorStep extends Pick<Transaction, 'compare' | 'success'> {
  readonly writes: readonly ObjectWrite[];
  /** The change is not complete yet: decide again once this step is written. */
  readonly isFirst?: true;
}

const NOTHING: MirrorStep = { writes: [], compare: [], success: [] };

/** Returns an error message if this zone cannot apply the change. */
export function stepOf(here: MirrorContext, change: MirrorChange): MirrorStep | string {
  const key = parseStoreKey(change.key);
  if (key === undefined) return recordStep(here.records, change);
  const { kind, namespace, name } = key;
  const present: KubernetesObject | undefined = here.view.get(kind, namespace, name);
  const origin = readOrigin(here.records, change.key);
  if (change.value === undefined) return goneStep(here, key, change, present, origin);
  // The namespace may have been created here since the change arrived.
  if (isPrivate(here.records, namespaceOf(key)))
    return `this zone has its own Namespace ${namespaceOf(key)}`;
  if (isOptionalKind(kind) && mirrorModeIn(here.records, kind, namespace) === 'own') {
    return `this zone does not mirror ${kind}`;
  }
  const published = JSON.parse(change.value) as KubernetesObject;
  const original = withExternalAddresses(kind, published, networkOf(here.records));
  const uid = original.metadata?.uid;
  if (present === undefined) return createStep(here, key, original, change);
  if (isEnding(present)) return `${formatObjectKey(key)} is still being deleted in this zone`;
  const isSame = present.metadata?.uid === uid;
  const isStrange = origin === undefined && !isSame;
  if (isStrange && !here.isAdopting && !yieldsToMirror(key, present)) {
    return `this zone has its own ${formatObjectKey(key)}`;
  }
  const known = origin === undefined ? uid : (origin.uid ?? present.metadata?.uid);
  // The home zone has another object with this name. If the old one was deleted, its dependents and data go with it.
  // Otherwise it becomes the mirror of the new one.
  const isReplaced = known !== uid && change.cause !== undefined;
  if (
    isReplaced &&
    (change.cause === 'deleted' || !isAdoptedByNewHome(here, origin, present, original))
  )
    return { ...removal(here, kind, present, change.key), isFirst: true };
  // The other zone has become the home zone, and run-once workloads that started here stay here.
  const isActedOnHere = origin?.isActedOnHere ?? (isSame && RUNS_ONCE.has(kind));
  return updateStep(here, key, original, present, change, isActedOnHere);
}

/**
 * A zone that has adopted an object keeps its own uid for it. Other zones first see that uid when the zone becomes the
 * home zone.
 */
const isAdoptedByNewHome = (
  { teller }: MirrorContext,
  origin: MirrorOrigin | undefined,
  present: KubernetesObject,
  original: KubernetesObject,
): boolean =>
  (origin?.home !== teller || origin.revision === 0) &&
  present.metadata?.creationTimestamp === original.metadata?.creationTimestamp;

/** Count and distribution records are stored exactly as received. */
function recordStep(records: StoreView, { key, value }: Change): MirrorStep {
  const known = records.get(key)?.value;
  if (known === value) return NOTHING;
  const write: Operation =
    value === undefined ? { type: 'delete', key } : { type: 'put', key, value };
  return { ...NOTHING, success: [write] };
}

const originPut = (storeKey: string, origin: MirrorOrigin): Operation => ({
  type: 'put',
  key: originKey(storeKey),
  value: formatOrigin(origin),
});

function goneStep(
  here: MirrorContext,
  key: ObjectKey,
  { key: storeKey, cause }: MirrorChange,
  present: KubernetesObject | undefined,
  origin: MirrorOrigin | undefined,
): MirrorStep | string {
  if (origin === undefined) return NOTHING;
  if (present === undefined)
    return { ...NOTHING, success: [{ type: 'delete', key: originKey(storeKey) }] };
  return cause === undefined
    ? `${here.teller} lacks ${formatObjectKey(key)}, and has no record of its deletion`
    : removal(here, key.kind, present, storeKey);
}

/** Removes this zone's copy. If a finalizer holds it, it is marked for deletion and is no longer a mirrored object. */
function removal(
  { records, view, nowMs }: Pick<MirrorContext, 'records' | 'view' | 'nowMs'>,
  kind: KindId,
  present: KubernetesObject,
  storeKey: string,
): MirrorStep {
  const write =
    kind === 'Namespace' ? ending(present as Namespace, nowMs) : deletionOf(kind, present, nowMs);
  const freed =
    kind === 'Service' && write.type === 'delete'
      ? releaseService(present as Service, allocationContext(records, view, present))
      : NOTHING;
  const isWritten = write.type === 'delete' || !isEnding(present);
  return {
    writes: isWritten ? [write] : [],
    compare: freed.compare,
    success: [...freed.success, { type: 'delete', key: originKey(storeKey) }],
  };
}

/** Deletes a namespace as a client would: the namespace collector empties it first. */
function ending(namespace: Namespace, nowMs: number): ObjectWrite {
  const marks = { deletionTimestamp: timestamp(nowMs), deletionGracePeriodSeconds: 0 };
  const object: Namespace = {
    ...namespace,
    metadata: { ...namespace.metadata, ...marks },
    status: { ...namespace.status, phase: 'Terminating' },
  };
  return { type: 'update', kind: 'Namespace', object };
}

/**
 * Allocates a mirrored Service's addresses and ports in this zone. A port that is already taken is replaced by a free
 * port.
 */
function addressed(
  here: MirrorContext,
  service: Service,
  old: Service | undefined,
): { readonly object: Service } & Pick<Transaction, 'compare' | 'success'> {
  const context = allocationContext(here.records, here.view, service);
  const allocate = (spec: Service['spec'] = {}) =>
    allocateService({ ...service, spec }, old, context);
  try {
    return allocate(service.spec);
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    const ports = service.spec?.ports?.map(({ nodePort: _taken, ...port }) => port);
    return allocate({ ...service.spec, ...(ports === undefined ? {} : { ports }) });
  }
}

const wasDeleted = (records: StoreView, namespace: string): boolean =>
  namespace !== '' &&
  deletedUids(records, { kind: 'Namespace', namespace: '', name: namespace }).length > 0;

function createStep(
  here: MirrorContext,
  key: ObjectKey,
  original: KubernetesObject,
  { key: storeKey, revision }: Change,
): MirrorStep | string {
  const { kind, namespace } = key;
  const container = here.view.get('Namespace', '', namespace);
  // The object belongs to a new namespace of that name, and would be deleted with the old one.
  if (isEnding(container ?? {}) && !isEnding(original))
    return `Namespace ${namespace} is still being deleted in this zone`;
  // The home zone publishes the content of a deleted namespace until its pods have ended.
  if (container === undefined && wasDeleted(here.records, namespace))
    return `Namespace ${namespace} has been deleted`;
  const mirror = mirrorOf(here.view.kinds(), kind, original, undefined);
  if (typeof mirror === 'string') return mirror;
  const { object, compare, success } =
    kind === 'Service'
      ? addressed(here, mirror as Service, undefined)
      : { ...NOTHING, object: mirror };
  const charges = namespace === '' ? [] : chargeQuotas(here.view, namespace, [{ kind, object }]);
  if (charges instanceof SkeinError) return `${formatObjectKey(key)}: ${charges.message}`;
  return {
    writes: [{ type: 'create', kind, object }, ...charges],
    compare,
    success: [...success, originPut(storeKey, { revision, home: here.teller })],
  };
}

const withStatus = (object: KubernetesObject, status: unknown): KubernetesObject =>
  withStatusOf(object, { status } as KubernetesObject);

function updateStep(
  here: MirrorContext,
  key: ObjectKey,
  original: KubernetesObject,
  present: KubernetesObject,
  { key: storeKey, revision }: Change,
  isActedOnHere: boolean,
): MirrorStep | string {
  const { kind } = key;
  const { status } = present as { readonly status?: unknown };
  const assigned =
    assignmentOf(here.records, kind, present)?.zone ?? primaryOfWorkload(here.records, key)?.zone;
  const isRunHere = assigned === undefined ? isActedOnHere : assigned === ownZone(here.records);
  const isJoining = kind === 'Namespace' && readOrigin(here.records, storeKey) === undefined;
  const mirror = mirrorOf(
    here.view.kinds(),
    kind,
    isRunHere ? withStatus(original, status) : original,
    isJoining ? withSecurityFloor(present, original) : present,
  );
  if (typeof mirror === 'string') return mirror;
  const { uid } = original.metadata ?? {};
  const origin = {
    revision,
    home: here.teller,
    uid: uid === present.metadata?.uid ? undefined : uid,
    isActedOnHere,
  };
  const put = originPut(storeKey, origin);
  const isKnown = here.records.get(put.key)?.value === formatOrigin(origin);
  if (sameValue(mirror, present)) return isKnown ? NOTHING : { ...NOTHING, success: [put] };
  const { object, compare, success } =
    kind === 'Service'
      ? addressed(here, mirror as Service, present as Service)
      : { ...NOTHING, object: mirror };
  const write = { type: 'update', kind, object } as const;
  return { writes: [write], compare, success: [...success, put] };
}
