// The garbage collector: deletes objects whose owners are all gone, and finishes deletions that wait for dependents.
//
//   owner deleted          background: its dependents lose their owner and are deleted here
//   owner being deleted    foregroundDeletion: dependents first, then the finalizer, then the owner
//                          orphan: dependents lose their reference, then the finalizer, then the owner

import type { OwnerReference } from 'kubernetes-types/meta/v1.d.ts';
import { NO_PLAN, type Controller, type Moment, type Plan } from '../../duties/controller.ts';
import { burstOf } from '../../duties/plan-size.ts';
import { deletionOf, isEnding, withoutFinalizer } from '../../../objects/finalizers.ts';
import type { KindId, KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';

const FOREGROUND = 'foregroundDeletion';
const ORPHAN = 'orphan';

/**
 * Whether the owner still exists. Owners of unknown kinds count as existing, because keeping an object is safer than
 * losing it.
 */
function ownerOf(
  view: ObjectView,
  { apiVersion, kind, uid }: OwnerReference,
): KubernetesObject | 'gone' | 'unknown' {
  const known = view.kinds().ofReference(apiVersion, kind);
  return known === undefined ? 'unknown' : (view.getByUid(known, uid) ?? 'gone');
}

/** The write that deletes an object: at once, or with a deletion timestamp if something must end first. */
const deletion = (kind: KindId, object: KubernetesObject, nowMs: number): ObjectWrite =>
  kind === 'Pod' ? podDeletion(object as Stored<'Pod'>, nowMs) : deletionOf(kind, object, nowMs);

/** Whether the owner exists and does not wait for the deletion of its dependents. */
function isStaying(view: ObjectView, reference: OwnerReference): boolean {
  const owner = ownerOf(view, reference);
  if (typeof owner === 'string') return owner === 'unknown';
  return !(isEnding(owner) && owner.metadata?.finalizers?.includes(FOREGROUND) === true);
}

/**
 * Foreground deletion: deletes an owner after all its dependents. Dependents that have other owners stay, and lose
 * their reference to this owner.
 */
function foreground(view: ObjectView, kind: KindId, owner: KubernetesObject, nowMs: number) {
  const uid = owner.metadata?.uid ?? '';
  const blocking = view
    .listDependents(uid)
    .filter(({ object }) =>
      object.metadata.ownerReferences?.some((one) => one.uid === uid && one.blockOwnerDeletion),
    );
  if (blocking.length === 0) return burstOf([withoutFinalizer(kind, owner, FOREGROUND)]);
  const writes = blocking
    .filter(({ object }) => !isEnding(object))
    .map((dependent): ObjectWrite => {
      const staying = (dependent.object.metadata.ownerReferences ?? []).filter((one) =>
        isStaying(view, one),
      );
      if (staying.length > 0) {
        const metadata = { ...dependent.object.metadata, ownerReferences: staying };
        const object = { ...dependent.object, metadata };
        return { type: 'update', kind: dependent.kind, object };
      }
      // A dependent that has dependents of its own is deleted in the foreground too. Pods have none.
      if (dependent.kind === 'Pod') return deletion('Pod', dependent.object, nowMs);
      const finalizers = [...(dependent.object.metadata.finalizers ?? []), FOREGROUND];
      const metadata = { ...dependent.object.metadata, finalizers };
      return deletion(dependent.kind, { ...dependent.object, metadata }, nowMs);
    });
  // Changes of the remaining dependents do not trigger this key, so it is reconciled again at once.
  return { ...burstOf(writes), ...(writes.length === 0 ? {} : { requeueAfterMs: 0 }) };
}

/** Orphan deletion: deletes an owner and keeps its dependents. */
function orphan(view: ObjectView, kind: KindId, owner: KubernetesObject): Plan {
  const uid = owner.metadata?.uid ?? '';
  const dependents = view.listDependents(uid);
  if (dependents.length === 0) return burstOf([withoutFinalizer(kind, owner, ORPHAN)]);
  const freed = dependents.map(({ kind, object }): ObjectWrite => {
    const ownerReferences = object.metadata.ownerReferences?.filter((one) => one.uid !== uid);
    const metadata = { ...object.metadata, ownerReferences: ownerReferences ?? [] };
    return { type: 'update', kind, object: { ...object, metadata } };
  });
  // Changes of the remaining dependents do not trigger this key, so it is reconciled again at once.
  return { ...burstOf(freed), requeueAfterMs: 0 };
}

/** Deletes an object once none of its owners exists. Otherwise removes the references to missing owners. */
function orphaned(view: ObjectView, kind: KindId, object: KubernetesObject, nowMs: number) {
  const references = object.metadata?.ownerReferences ?? [];
  const left = references.filter((reference) => ownerOf(view, reference) !== 'gone');
  if (references.length === 0 || left.length === references.length || isEnding(object)) {
    return NO_PLAN;
  }
  if (left.length === 0) return { writes: [deletion(kind, object, nowMs)] };
  const metadata = { ...object.metadata, ownerReferences: left };
  const write: ObjectWrite = { type: 'update', kind, object: { ...object, metadata } };
  return { writes: [write] };
}

/** A key is KIND/NAMESPACE/NAME. */
export function reconcileOwnership(view: ObjectView, key: string, moment: Moment): Plan {
  const [kind, namespace, name] = key.split('/') as [KindId, string, string];
  const object: KubernetesObject | undefined = view.get(kind, namespace, name);
  if (object === undefined) return NO_PLAN;
  if (isEnding(object)) {
    const finalizers = object.metadata?.finalizers ?? [];
    if (finalizers.includes(FOREGROUND)) return foreground(view, kind, object, moment.nowMs);
    if (finalizers.includes(ORPHAN)) return orphan(view, kind, object);
    // The last finalizer was removed, but the object still exists. Pods are excepted, as they end on their nodes.
    const isOver = finalizers.length === 0 && kind !== 'Pod' && kind !== 'Namespace';
    return isOver ? { writes: [{ type: 'delete', kind, object }] } : NO_PLAN;
  }
  return orphaned(view, kind, object, moment.nowMs);
}

const keyOf = (kind: KindId, { metadata }: KubernetesObject): string =>
  `${kind}/${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`;

/** Most objects have no owner and are not being deleted, so they need nothing from this controller. */
const isConcerned = (object: KubernetesObject): boolean =>
  isEnding(object) || (object.metadata?.ownerReferences ?? []).length > 0;

function keysOf(change: ObjectChange, view: ObjectView): readonly string[] {
  const { kind, key, object, previous } = change;
  const own = `${kind}/${key.namespace}/${key.name}`;
  if (object !== undefined) {
    const isRelevant = previous === undefined || isEnding(object) || kind !== 'Pod';
    return isRelevant && isConcerned(object) ? [own] : [];
  }
  const uid = previous?.metadata.uid;
  const dependents = uid === undefined ? [] : view.listDependents(uid);
  // An owner may wait for the deletion of this object.
  const owners = (previous?.metadata.ownerReferences ?? []).flatMap((reference) => {
    const owner = ownerOf(view, reference);
    if (typeof owner === 'string' || !isEnding(owner)) return [];
    return [keyOf(view.kinds().ofReference(reference.apiVersion, reference.kind)!, owner)];
  });
  return [...dependents.map(({ kind, object }) => keyOf(kind, object)), ...owners];
}

export const ownerCollector: Controller = {
  name: 'owner-collector',
  writes: { all: ['update-metadata', 'delete'] },
  kinds: 'all',
  keysOf,
  *allKeys(view) {
    for (const { kind, namespace, name } of view.endingOrOrphaned()) {
      yield `${kind}/${namespace}/${name}`;
    }
  },
  reconcile: reconcileOwnership,
};
