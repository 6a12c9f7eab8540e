// Finalizers: they delay an object's deletion until the last one is removed. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { KindId, KubernetesObject } from '../kinds/kinds.ts';
import { timestamp } from '../kinds/meta/meta.ts';
import type { ObjectWrite } from './objects.ts';

export const finalizersOf = ({ metadata }: KubernetesObject): readonly string[] =>
  metadata?.finalizers ?? [];

export const isEnding = ({ metadata }: KubernetesObject): boolean =>
  metadata?.deletionTimestamp !== undefined;

/** Whether the object has terminated completely, and only a finalizer keeps it from being removed. */
export const isHeldByFinalizer = (object: KubernetesObject): boolean =>
  isEnding(object) &&
  finalizersOf(object).length > 0 &&
  object.metadata?.deletionGracePeriodSeconds === 0;

type Write = (kind: KindId, object: KubernetesObject) => ObjectWrite;

const update: Write = (kind, object) => ({
  type: 'update',
  kind,
  object,
});

const remove: Write = (kind, object) => ({
  type: 'delete',
  kind,
  object,
});

/**
 * Deletes an object that has no finalizers, and marks an object with finalizers as being deleted. Use it for a pod only
 * once the pod has ended.
 */
export const deletionOf = (kind: KindId, object: KubernetesObject, nowMs: number): ObjectWrite =>
  finalizersOf(object).length === 0
    ? remove(kind, object)
    : update(kind, {
        ...object,
        metadata: {
          ...object.metadata,
          deletionTimestamp: object.metadata?.deletionTimestamp ?? timestamp(nowMs),
          deletionGracePeriodSeconds: 0,
        },
      });

/** Removes one finalizer. An object that is being deleted and has no other finalizer is then deleted. */
export function withoutFinalizer(
  kind: KindId,
  object: KubernetesObject,
  finalizer: string,
): ObjectWrite {
  const finalizers = finalizersOf(object).filter((name) => name !== finalizer);
  const next = { ...object, metadata: { ...object.metadata, finalizers } };
  const isOver = isEnding(object) && finalizers.length === 0 && !isRemovedByOthers(kind, object);
  return isOver ? remove(kind, next) : update(kind, next);
}

/**
 * Other components remove these objects: a namespace is removed by its collector once it is empty, and a pod by its
 * node, which holds its resources.
 */
const isRemovedByOthers = (kind: KindId, object: KubernetesObject): boolean =>
  kind === 'Namespace' || (kind === 'Pod' && ((object as Pod).spec?.nodeName ?? '') !== '');

export const withFinalizer = (
  kind: KindId,
  object: KubernetesObject,
  finalizer: string,
): ObjectWrite =>
  update(kind, {
    ...object,
    metadata: { ...object.metadata, finalizers: [...finalizersOf(object), finalizer] },
  });
