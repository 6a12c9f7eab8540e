// An autoscaler's scale target: its current size, its pods, and the write that resizes it.

import type { CrossVersionObjectReference } from 'kubernetes-types/autoscaling/v2.d.ts';
import { isCustom, type KubernetesObject, type Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { isPodActive } from '../../../kinds/pod/pod-status.ts';
import { fieldAt, textAt, USUAL_SCALE, withFieldAt } from '../../../kinds/scale-paths.ts';
import type { ServedKind } from '../../../kinds/served-kinds.ts';
import {
  parseLabelSelector,
  selectorOf,
  selectorOfLabels,
  type Selector,
} from '../../../kinds/values/label-selectors.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';

export interface ScaleTarget {
  readonly kind: ServedKind;
  readonly object: KubernetesObject;
  /** The target's desired number of replicas. */
  readonly replicas: number;
  readonly selector: Selector | undefined;
  /** The target's own pods, without those that have finished, are terminating or were superseded. */
  readonly pods: readonly Stored<'Pod'>[];
}

/** The autoscaler's scale target, or the reason why it cannot be found. */
export function scaleTargetOf(
  view: ObjectView,
  namespace: string,
  { apiVersion = 'v1', kind: asked, name }: CrossVersionObjectReference,
): ScaleTarget | string {
  const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '';
  const id = view.kinds().ofReference(apiVersion, asked);
  const kind = id && view.kinds().stored(id);
  if (kind === undefined || !kind.subresources.includes('scale')) {
    return `no matches for kind "${asked}" in group "${group}"`;
  }
  const object: KubernetesObject | undefined = view.get(kind.id, namespace, name);
  if (object === undefined) {
    const { plural } = kind.names;
    return `${plural}${group === '' ? '' : `.${group}`} "${name}" not found`;
  }
  const { scale = USUAL_SCALE } = kind;
  const selector = selectorIn(kind, object);
  const pods = view
    .listSelected('Pod', namespace, selector)
    .filter((pod) => isPodActive(pod) && belongsTo(view, kind, object, pod));
  const replicas = (fieldAt(object, scale.wanted) as number | undefined) ?? 1;
  return { kind, object, replicas, selector, pods };
}

/** A selector may also match the pods of a Job or of another workload. For a custom resource, only it is known. */
function belongsTo(
  view: ObjectView,
  { id }: ServedKind,
  { metadata }: KubernetesObject,
  pod: Stored<'Pod'>,
): boolean {
  if (isCustom(id)) return true;
  const owner = controllerOf(pod);
  if (id !== 'Deployment') return owner?.uid === metadata?.uid;
  if (owner?.kind !== 'ReplicaSet') return false;
  const replicaSet = view.get('ReplicaSet', metadata?.namespace ?? '', owner.name);
  return controllerOf(replicaSet ?? {})?.uid === metadata?.uid;
}

/** The selector of the target's pods. Custom resources give it as a string. */
function selectorIn({ id, scale }: ServedKind, object: KubernetesObject): Selector | undefined {
  if (isCustom(id)) {
    const text = scale?.selector === undefined ? '' : textAt(object, scale.selector);
    const parsed = text === '' ? undefined : parseLabelSelector(text);
    return parsed?.ok === true ? parsed.value : undefined;
  }
  return id === 'ReplicationController'
    ? selectorOfLabels((object as Stored<'ReplicationController'>).spec?.selector)
    : selectorOf((object as Stored<'ReplicaSet'>).spec?.selector);
}

/** Resizes the target as the scale subresource does: a new size also increments the generation. */
export function resizeWrite({ kind, object }: ScaleTarget, replicas: number): ObjectWrite {
  const metadata = {
    ...object.metadata,
    generation: (object.metadata?.generation ?? 0) + 1,
  };
  const next = withFieldAt(object, (kind.scale ?? USUAL_SCALE).wanted, replicas);
  return { type: 'update', kind: kind.id, object: { ...next, metadata } };
}
