// Single-writer pods, of which two must never run at once: their mark, and the lease that their node needs to run them.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../meta/conditions.ts';
import { controllerOf } from '../meta/meta.ts';
import { isMirror } from './mirror-pod.ts';

/**
 * Set this to `"true"` on a pod at its creation; binding sets it too, for a claim that came later. Such a pod runs only under a lease, and is replaced only when it has
 * surely ended. StatefulSets set it; with `"false"` in their template they get ordinary pods, which may overlap.
 */
export const SINGLE_WRITER = 'skein.dev/single-writer';

/**
 * Whether two instances of the pod must never run at once. Never for a static pod, because no other machine runs its
 * manifest.
 */
export const isSingleWriter = (pod: Readonly<Pod>): boolean => {
  if (isMirror(pod)) return false;
  const annotation = pod.metadata?.annotations?.[SINGLE_WRITER];
  return (
    annotation === 'true' || (annotation !== 'false' && controllerOf(pod)?.kind === 'StatefulSet')
  );
};

/**
 * Whether the pod was marked as a single writer before its node started it. A pod that a StatefulSet adopted later was
 * started without a lease.
 */
export const isMarkedSingleWriter = (pod: Readonly<Pod>): boolean =>
  pod.metadata?.annotations?.[SINGLE_WRITER] === 'true' && !isMirror(pod);

/**
 * A peer sets this condition to False before it starts a pod that nothing would kill when the lease expires. For a
 * fenced pod the condition is absent or True.
 */
export const FENCED = 'skein.dev/Fenced';

/**
 * The condition of a deleted single writer that may still be running. The condition states what the deletion waits for.
 */
export const AWAITING_FENCE = 'skein.dev/AwaitingFence';
/** The reason of the AwaitingFence condition when only an operator can confirm that the pod has stopped. */
export const FENCE_UNKNOWN = 'FenceUnknown';

export const isUnfenced = ({ status }: Readonly<Pod>): boolean =>
  findCondition(status?.conditions, FENCED)?.status === 'False';

/** The reason of `FENCED` for a pod that needs no deadline, because no other node has its volume. */
export const LOCAL_VOLUME = 'LocalVolume';

/** Whether the pod's status records that the pod runs without a lease. */
export const isExemptFromLease = ({ status }: Readonly<Pod>): boolean =>
  findCondition(status?.conditions, FENCED)?.reason === LOCAL_VOLUME;

/** The condition of an unfenced pod whose message is the id of the peer that runs it. */
export const RUNS_ON_PEER = 'skein.dev/RunsOnPeer';

/** Whether `peer` has only inherited the name of the pod's node: the pod may still run on the former machine. */
export function runsOnFormerPeer({ status }: Readonly<Pod>, peer: string | undefined): boolean {
  const holder = findCondition(status?.conditions, RUNS_ON_PEER)?.message;
  return holder !== undefined && peer !== undefined && holder !== peer;
}

/** The store key that expires with the lease under which a node runs its single writers. */
export const fenceKey = (node: string): string => `/skein/fences/${node}`;

/** The store key that expires with the longer lease that a peer obtains before a planned restart. */
export const extensionKey = (node: string): string => `/skein/fence-extensions/${node}`;

/**
 * While all of these keys are missing, no fenced single writer runs on the node, because the peer gave each a deadline
 * before the end of a lease.
 */
export const leaseKeys = (node: string): readonly string[] => [fenceKey(node), extensionKey(node)];

/** The value of a node's fence keys. */
export interface FenceHolder {
  /** The peer's id. After a restart the same peer may continue the lease; another peer with that name may not. */
  readonly peer: string;
  readonly leaseId: number;
}
