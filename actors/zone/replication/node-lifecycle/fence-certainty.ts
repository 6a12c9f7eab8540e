// Fencing: decides whether a single writer on a lost node has certainly ended, and the pod's condition while that is
// unknown.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { absentKey, type Compare, type StoreView } from '../../../../consensus/index.ts';
import { withCondition, withoutCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import {
  AWAITING_FENCE,
  FENCE_UNKNOWN,
  isMarkedSingleWriter,
  isSingleWriter,
  isUnfenced,
  leaseKeys,
} from '../../../kinds/pod/single-writer.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/**
 * `ended`: the pod does not run, or may overlap with its successor. `lease`: it ends with its node's lease, within
 * seconds. `unknown`: nothing is certain to end it, unless an operator declares the machine powered off.
 */
export type FenceCertainty = 'ended' | 'lease' | 'unknown';

export function fenceCertainty(
  pod: Stored<'Pod'>,
  node: string,
  records: Pick<StoreView, 'get'>,
  isDeclaredOff: boolean,
): FenceCertainty {
  if (!isSingleWriter(pod) || isPodTerminal(pod) || isDeclaredOff) return 'ended';
  if (!isMarkedSingleWriter(pod) || isUnfenced(pod)) return 'unknown';
  return leaseKeys(node).some((key) => records.get(key) !== undefined) ? 'lease' : 'ended';
}

/** True while no peer may run single writers under a lease on this node. */
export const noLease = (node: string): readonly Compare[] => leaseKeys(node).map(absentKey);

/** The pod, with the reason why it is not replaced yet. */
export function awaitingFence(
  pod: Stored<'Pod'>,
  node: string,
  certainty: Exclude<FenceCertainty, 'ended'>,
  nowMs: number,
): Stored<'Pod'> {
  const name = `${pod.metadata.name} -n ${pod.metadata.namespace}`;
  const said =
    certainty === 'lease'
      ? {
          reason: 'LeaseOfNode',
          message: `Node ${node} is lost. This single writer is replaced once its lease on that node has expired.`,
        }
      : {
          reason: FENCE_UNKNOWN,
          message:
            `Node ${node} is lost, and this single writer may still be running there. Make sure that the ` +
            `machine is off, then run: kubectl delete pod ${name} --force --grace-period=0`,
        };
  const condition = { type: AWAITING_FENCE, status: 'True', ...said };
  const conditions = [...withCondition(pod.status?.conditions, condition, timestamp(nowMs))];
  return { ...pod, status: { ...pod.status, conditions } };
}

/** The pod after its node has returned; the same object when it was not waiting. */
export function noLongerAwaiting<P extends Pod>(pod: P): P {
  const conditions = pod.status?.conditions ?? [];
  const left = withoutCondition(conditions, AWAITING_FENCE);
  if (left.length === conditions.length) return pod;
  return { ...pod, status: { ...pod.status, conditions: [...left] } };
}
