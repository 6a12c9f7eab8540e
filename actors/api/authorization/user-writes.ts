// Write guard for users: the Raft leader checks a request's writes by the same authorization as the receiving peer.

import type { Namespace, PersistentVolume, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.d.ts';
import {
  isReserved,
  withoutReservation,
  withReservation,
} from '../../objects/replication/spread-budget.ts';
import type { UserAction } from '../../objects/store/write-origin.ts';
import type { PartName, Requester } from '../../kinds/kind-definition.ts';
import { isCustom } from '../../kinds/kinds.ts';
import type { KindId, KubernetesObject, ObjectTypes, Stored } from '../../kinds/kinds.ts';
import { disruptedAs } from '../../kinds/pod/disruption.ts';
import { formatObjectKey } from '../../objects/store/object-keys.ts';
import { undeletedFrom, VOLUME_UNDELETIONS } from '../../objects/storage/volume-trash.ts';
import { isCharge } from '../../objects/pod-admission/quota.ts';
import {
  boundAs,
  isBinding,
  isSameBut,
  withStatusOf,
  type ProposedObject,
} from '../../objects/store/proposed-writes.ts';
import { builtInKinds, type ServedKind, type ServedKinds } from '../../kinds/served-kinds.ts';
import { fieldAt, USUAL_SCALE, withFieldAt } from '../../kinds/scale-paths.ts';
import { metadataByStatus } from '../../kinds/write-preparation.ts';
import { SKEIN_GROUP } from '../../kinds/skein/placement.ts';
import { SKEIN_VERSION } from '../extra-resources.ts';
import type { Authorization } from './authorizer.ts';
import { escalationOf } from './escalation.ts';
import { isMonitor, refuseMonitor } from './monitor-rights.ts';
import { actionText } from './refusal.ts';
import { refuseForSigner } from './signer-rights.ts';

type Anything = KubernetesObject & { readonly spec?: object; readonly status?: object };

/** The built-in kinds that are served as GROUP/PLURAL, in any version. */
const served: ReadonlySet<string> = new Set(
  builtInKinds.all.map(({ id, names }) => `${names.group}/${names.plural} ${id}`),
);

const isServedAs = ({ group, resource }: UserAction, kind: KindId): boolean =>
  isCustom(kind) ? kind === `${resource}.${group}` : served.has(`${group}/${resource} ${kind}`);

const REMOVALS: ReadonlySet<string> = new Set(['delete', 'deletecollection']);

const isRemoval = ({ verb, subresource }: UserAction): boolean =>
  REMOVALS.has(verb) || subresource === 'eviction';

/** Uses this peer's present roles and kinds. */
export function createUserWriteGuard(authorization: Authorization, kinds: () => ServedKinds) {
  const refuseAction = (user: Requester, action: UserAction): string | undefined => {
    const asked = { type: 'resource', ...action } as const;
    const { allowed, reason } = authorization.authorize(user, asked);
    if (allowed) return undefined;
    return `${actionText(asked, user)}${reason === '' ? '' : `: ${reason}`}`;
  };

  const refuseWrite = (
    user: Requester,
    action: UserAction,
    object: ProposedObject,
  ): string | undefined => {
    const { key, type, before, after } = object;
    if (!isOf(action, object, kinds())) {
      const what =
        action.subresource === '' ? action.resource : `${action.resource}/${action.subresource}`;
      return `a request to ${action.verb} ${what} does not permit this write: ${type} ${formatObjectKey(key)}`;
    }
    if (type !== 'delete' && isMonitor(key.kind)) {
      const refusal = refuseMonitor(authorization.authorize, user, after()!, before());
      if (refusal !== undefined) return refusal;
    }
    // A right to apply does not include the right to create.
    if (type === 'create' && action.verb !== 'create') {
      const refusal = refuseAction(user, { ...action, verb: 'create' });
      if (refusal !== undefined) return refusal;
    }
    if (type === 'delete') return undefined;
    if (SIGNED.has(key.kind)) {
      const write = {
        kind: key.kind,
        subresource: action.subresource,
        next: after()!,
        old: before(),
      };
      return refuseForSigner(authorization, user, write);
    }
    if (!ESCALATING.has(key.kind)) return undefined;
    const { names } = kinds().stored(key.kind)!;
    const granting = { user, names, namespace: key.namespace, authorization };
    return escalationOf(granting, after()!, before())?.why;
  };

  return { refuseAction, refuseWrite };
}

const SIGNED: ReadonlySet<KindId> = new Set([
  'CertificateSigningRequest',
  'ClusterTrustBundle',
  'PodCertificateRequest',
]);

const ESCALATING: ReadonlySet<KindId> = new Set([
  'Role',
  'ClusterRole',
  'RoleBinding',
  'ClusterRoleBinding',
]);

/** Whether the request can result in this write. */
function isOf(action: UserAction, object: ProposedObject, kinds: ServedKinds): boolean {
  const { type, key, before, after } = object;
  const { verb, group, resource, subresource, namespace, name } = action;
  if (group === SKEIN_GROUP && resource === VOLUME_UNDELETIONS) {
    const volume = key.kind === 'PersistentVolume' && type === 'create' ? after() : undefined;
    const { claimRef } = (volume as PersistentVolume | undefined)?.spec ?? {};
    return claimRef?.namespace === namespace && undeletedFrom(volume!) !== undefined;
  }
  // Removing a peer also deletes its Node.
  if (group === SKEIN_GROUP && builtInKinds.at(group, SKEIN_VERSION, resource) === undefined) {
    return type === 'delete' && key.kind === 'Node' && key.name === name;
  }
  const mayCreate = subresource === '' && (verb === 'create' || verb === 'patch');
  if (isCount(action, object, mayCreate)) return true;
  if (!isServedAs(action, key.kind)) return false;
  if (key.namespace !== '' && key.namespace !== namespace) return false;
  if (name !== '' && name !== key.name) return false;
  if (type === 'create') return mayCreate;
  const old = before() as Anything;
  // The request that removes the last finalizer also deletes the object.
  if (type === 'delete') {
    return isRemoval(action) || (isChange(verb) && old.metadata?.deletionTimestamp !== undefined);
  }
  const next = after() as Anything;
  if (subresource === 'binding') {
    return isBinding(old, next) && isSameBut(next, withStatusOf(boundAs(next, old), next));
  }
  if (!isRemoval(action) && !isChange(verb)) return false;
  return isSameBut(next, changedBy(action, kinds.stored(key.kind), next, old));
}

/**
 * Creating or resizing an object also updates the namespace's quotas, and an eviction updates the disruption budget.
 */
function isCount(action: UserAction, object: ProposedObject, isCreation: boolean): boolean {
  const { key, type, before, after } = object;
  if (key.namespace !== action.namespace || type !== 'update') return false;
  if (key.kind === 'ResourceQuota') {
    return (isCreation || action.subresource === 'resize') && isCharge(object);
  }
  const isBudget = key.kind === 'PodDisruptionBudget' && action.subresource === 'eviction';
  return (
    isBudget && isCountedDown(before() as Stored<'PodDisruptionBudget'>, after()!, action.name)
  );
}

/**
 * An eviction uses up one disruption of the pod's budget. In a spread namespace it also reserves or releases the pod.
 */
function isCountedDown(
  old: Stored<'PodDisruptionBudget'>,
  next: KubernetesObject,
  pod: string,
): boolean {
  const { status } = old;
  if (status === undefined) return false;
  if (isReserved(old, pod) && isSameBut(next, withoutReservation(old, pod))) return true;
  const disruptionsAllowed = status.disruptionsAllowed - 1;
  const counted = { ...old, status: { ...status, disruptionsAllowed } };
  const time = (next as PodDisruptionBudget).status?.disruptedPods?.[pod];
  const expected = typeof time === 'string' ? withReservation(counted, pod, time) : counted;
  return disruptionsAllowed >= 0 && isSameBut(next, expected);
}

const isChange = (verb: string): boolean => verb === 'update' || verb === 'patch';

/** The old object with only the changes from `next` that the request may make. */
function changedBy(
  action: UserAction,
  kind: ServedKind | undefined,
  next: Anything,
  old: Anything,
): KubernetesObject {
  if (isRemoval(action)) {
    const { deletionTimestamp, deletionGracePeriodSeconds, finalizers } = next.metadata ?? {};
    const marks = { deletionTimestamp, deletionGracePeriodSeconds, finalizers };
    const metadata = { ...old.metadata, ...marks } as NonNullable<KubernetesObject['metadata']>;
    if (action.subresource === 'eviction')
      return { ...disruptedAs(next as Pod, old as Pod), metadata };
    return { ...(kind?.id === 'Namespace' ? withStatusOf(old, next) : old), metadata };
  }
  // The kind's CustomResourceDefinition is gone, so its objects can only be deleted.
  if (kind === undefined) return old;
  const { strategy } = kind;
  switch (action.subresource) {
    case '':
      // The API server sets a CustomResourceDefinition's accepted names in the same write, so the status may change
      // too.
      if (kind.id === 'CustomResourceDefinition') return next;
      return strategy.hasStatus ? withStatusOf(next, old) : next;
    case 'status':
    case 'approval': {
      const metadata = metadataByStatus(strategy, next.metadata ?? {}, old.metadata ?? {});
      return { ...withStatusOf(old, next), metadata };
    }
    case 'scale': {
      const { wanted } = kind.scale ?? USUAL_SCALE;
      return withFieldAt(old, wanted, fieldAt(next, wanted));
    }
    case 'finalize': {
      const { finalizers } = (next as Namespace).spec ?? {};
      return { ...old, spec: { ...old.spec, finalizers } } as KubernetesObject;
    }
    default: {
      const part = strategy.parts?.[action.subresource as PartName];
      const [given, existing] = [next, old] as unknown as ObjectTypes[KindId][];
      return part === undefined ? old : part.take(given!, existing!);
    }
  }
}
