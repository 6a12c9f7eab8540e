// Deletes a pod for a controller: at once if it has no grace period, otherwise gracefully through its node.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import type { ObjectWrite } from '../objects.ts';
import { isSingleWriter } from '../../kinds/pod/single-writer.ts';

const DEFAULT_GRACE_SECONDS = 30;

/**
 * The write that deletes `pod`, as a client's request would: a pod without a node or with a grace period of zero is
 * deleted at once. Other pods get a deletion timestamp, and their node terminates and deletes them. The node releases
 * the pod's resources in either case (node/containers/containers-allocation.ts).
 */
export function podDeletion(pod: Pod, nowMs: number): ObjectWrite {
  // With a grace period of zero, a replacement could start before the node has terminated this pod.
  const least = isSingleWriter(pod) ? 1 : 0;
  const usual = pod.spec?.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS;
  // A pod that was never bound has nothing to terminate.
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
