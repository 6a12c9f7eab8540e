// Which running pods rebalancing may move: those that a controller replaces, that lose no data, and whose owner is
// stable.

import type { KindName, KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { isPodActive, isPodAvailable } from '../../../kinds/pod/pod-status.ts';
import { isSingleWriter } from '../../../kinds/pod/single-writer.ts';
import { checkBudget } from '../../../objects/replication/disruption-budget.ts';
import type { ObjectView } from '../../../objects/objects.ts';

type Pod = Stored<'Pod'>;

/** Rebalancing ignores pods and nodes that have been ready for less than this time. */
export const SETTLED_SECONDS = 60;

/** The volume types that hold no data. A pod with any other volume, or with a device, may have state on its node. */
const HARMLESS = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'];

const keepsNothing = ({ spec }: Pod): boolean =>
  (spec?.resourceClaims ?? []).length === 0 &&
  (spec?.volumes ?? []).every((volume) => HARMLESS.some((type) => type in volume));

/** The controller kinds whose replacement pods can run on any node. */
const SETS = ['ReplicaSet', 'ReplicationController'] as const;

export interface Owner {
  readonly kind: KindName;
  readonly object: KubernetesObject;
}

/** The set that replaces the pod; undefined if nothing would replace it, or not on another node. */
function setOf(view: ObjectView, pod: Pod) {
  const reference = controllerOf(pod);
  const kind = SETS.find((one) => one === reference?.kind);
  const object = kind && view.get(kind, pod.metadata.namespace, reference!.name);
  return kind === undefined || object === undefined || object.metadata.uid !== reference!.uid
    ? undefined
    : { kind, object };
}

/** The owner of the pod as users know it: its Deployment, if it has one. */
export function ownerOf(view: ObjectView, pod: Pod): Owner | undefined {
  const set = setOf(view, pod);
  const above = set && controllerOf(set.object);
  const deployment =
    above?.kind === 'Deployment'
      ? view.get('Deployment', pod.metadata.namespace, above.name)
      : undefined;
  return deployment === undefined ? set : { kind: 'Deployment', object: deployment };
}

/** Whether all of the owner's pods exist and are ready, and no rollout is under way. */
export function isCalm(view: ObjectView, { kind, object }: Owner): boolean {
  const { metadata } = object;
  const { spec, status } = object as Stored<'Deployment'>;
  const wanted = spec?.replicas ?? 1;
  const { observedGeneration = 0, replicas = 0, readyReplicas = 0 } = status ?? {};
  const isCounted = observedGeneration >= (metadata?.generation ?? 0);
  const isWhole = isCounted && replicas === wanted && readyReplicas === wanted;
  if (!isWhole || (kind === 'Deployment' && status?.updatedReplicas !== wanted)) return false;
  const uid = metadata?.uid ?? '';
  const sets = kind === 'Deployment' ? view.listOwnedBy('ReplicaSet', uid) : [{ metadata, spec }];
  // A status may be stale, so the pods themselves decide. In a spread namespace, the sets hold only this zone's share.
  return sets.every((set) => {
    const pods = view.listOwnedBy('Pod', set.metadata?.uid ?? '');
    return pods.length === (set.spec?.replicas ?? 1) && pods.every(isPodActive);
  });
}

/** Whether the pod may be moved now. */
export function isMovable(view: ObjectView, pod: Pod, nowMs: number): boolean {
  if (!isPodActive(pod) || !isPodAvailable(pod, SETTLED_SECONDS, nowMs)) return false;
  if (isSingleWriter(pod) || !keepsNothing(pod)) return false;
  const owner = ownerOf(view, pod);
  return owner !== undefined && isCalm(view, owner) && checkBudget(view, pod).type === 'allowed';
}
