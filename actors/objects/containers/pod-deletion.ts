// Deletes a pod for a controller: at once when it gets no time to end, else by asking its node to end it.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import type { ObjectWrite } from '../objects.ts';
import { isSingleWriter } from '../../kinds/pod/single-writer.ts';

const DEFAULT_GRACE_SECONDS = 30;

/**
 * The write that deletes `pod`. It is as if a client did it: a pod without a node or with a grace period of zero is
 * deleted at once. Others get a deletion timestamp, and their node ends and deletes them. It releases their resources
 * in any case, also of those that were deleted at once (node/containers/containers-allocation.ts).
 */
export function podDeletion(pod: Pod, nowMs: number): ObjectWrite {
  // With a grace period of zero, a successor may start before the node has ended this one.
  const least = isSingleWriter(pod) ? 1 : 0;
  const usual = pod.spec?.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS;
  // A pod that was never bound has nothing to end.
  const graceSeconds = pod.spec?.nodeName === undefined ? 0 : Math.max(least, usual);
  const isHeld = (pod.metadata?.finalizers ?? []).length > 0;
  if (graceSeconds === 0 && !isHeld) return { type: 'delete', kind: 'Pod', object: pod };
  const deletionTimestamp = timestamp(nowMs + graceSeconds * 1_000);
  const metadata = {
    ...pod.metadata,
    deletionTimestamp,
    deletionGracePeriodSeconds: graceSeconds,
  };
  return { type: 'update', kind: 'Pod', object: { ...pod, metadata } };
}
