// Checks around the adoption of a pod by the containers actor: whether it may start, and which changes are outdated.

import type { Stored } from '../../kinds/kinds.ts';
import { isStaticUid } from '../../kinds/pod/mirror-pod.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { isHeldByFinalizer } from '../../objects/finalizers.ts';
import { allocationKey, hasAllocation } from '../../objects/scheduling/allocation.ts';
import { claimNamesOf } from '../../objects/storage/volume-claims.ts';
import { hasEnded, isHere, type ContainersState } from './containers-state.ts';
import { refusalOf } from './pod-admission.ts';
import type { Ending } from './pod/pod-state.ts';

/** Whether a pod of which this machine has nothing needs no actor. */
export function isPassedOver(state: ContainersState, pod: Stored<'Pod'>): boolean {
  const { uid, deletionTimestamp } = pod.metadata;
  // A pod that has finished here does not run again. A new one waits for the boot, unless the zone replaces it before.
  if (deletionTimestamp === undefined) return isPodTerminal(pod) || state.shutdown !== undefined;
  // This peer has released the pod, and only a finalizer still keeps it.
  const record = state.store.view.get(allocationKey(state.nodeName));
  return isHeldByFinalizer(pod) && !hasAllocation(record, uid);
}

/** Node admission: why a new pod cannot run beside the pods already on this node. Static pods always run. */
export function admissionFailure(state: ContainersState, pod: Stored<'Pod'>): Ending['failure'] {
  const { nodeName, objects, store, pods, found } = state;
  const uid = pod.metadata.uid;
  if (isStaticUid(uid)) return undefined;
  const others = (): readonly Stored<'Pod'>[] =>
    objects.view.podsOnNode(nodeName).filter((other) => {
      const known = other.metadata.uid;
      const isHolding =
        found.has(known) || pods.get(known)?.lifecycle.ending?.failure === undefined;
      const isKnown = found.has(known) || pods.has(known);
      return known !== uid && isKnown && isHolding && !isPodTerminal(other);
    });
  const node = objects.view.get('Node', '', nodeName);
  const isPromised = hasAllocation(store.view.get(allocationKey(nodeName)), uid);
  return refusalOf({ pod, others, node, isPromised });
}

/**
 * Whether a pod that the zone has removed may still run here on one of this pod's claims. That happens after a deletion
 * by force, or while this peer was away. The claims of an orphan are unknown, so its namespace counts.
 */
export function hasRunningPredecessor(state: ContainersState, pod: Stored<'Pod'>): boolean {
  const claims = claimNamesOf(pod);
  if (claims.length === 0) return false;
  const isRemoved = (uid: string, namespace: string | undefined): boolean =>
    namespace === pod.metadata.namespace &&
    !isStaticUid(uid) &&
    !isHere(state, state.objects.view.getByUid('Pod', uid), uid);
  return (
    [...state.pods].some(
      ([uid, entry]) =>
        isRemoved(uid, entry.namespace) &&
        !hasEnded(entry) &&
        claimNamesOf(entry.adopted).some((claim) => claims.includes(claim)),
    ) ||
    [...state.found].some(
      ([uid, { sandbox, containers }]) =>
        isRemoved(uid, sandbox?.config.namespace) &&
        containers.some((container) => container.state === 'running'),
    )
  );
}

/**
 * A pod may be adopted from the view while its earlier changes still wait in the mailbox, as when a restarted peer
 * catches up. A version from before its binding would end it.
 */
export function predatesAdoption({ pods }: ContainersState, { metadata }: Stored<'Pod'>): boolean {
  const adopted = pods.get(metadata.uid)?.adopted.metadata;
  return (
    adopted !== undefined && Number(metadata.resourceVersion) < Number(adopted.resourceVersion)
  );
}
