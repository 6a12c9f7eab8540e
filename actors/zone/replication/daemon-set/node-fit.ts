// Which nodes a DaemonSet targets: by name, labels and taints. Free capacity is ignored, since the scheduler waits for
// it.

import type { PodSpec, Toleration } from 'kubernetes-types/core/v1.d.ts';
import { matchesNodeSelector } from '../../../kinds/pod/node-affinity.ts';
import { tolerates } from '../../../kinds/pod/tolerations.ts';
import type { Stored } from '../../../kinds/kinds.ts';

export interface NodeFit {
  /** Whether the node gets a pod. */
  readonly shouldRun: boolean;
  /** Whether an existing pod may stay on the node: a NoSchedule taint only keeps new pods away. */
  readonly mayStay: boolean;
}

const NOWHERE: NodeFit = { shouldRun: false, mayStay: false };

/** `spec` is the DaemonSet's pod template spec, and `tolerations` are the tolerations that its pods get. */
export function fitOf(
  spec: PodSpec | undefined,
  tolerations: readonly Toleration[],
  { metadata, spec: { taints = [] } = {} }: Stored<'Node'>,
): NodeFit {
  const { name, labels = {} } = metadata;
  const { nodeName = '', nodeSelector = {}, affinity } = spec ?? {};
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const isSelected =
    (nodeName === '' || nodeName === name) &&
    Object.entries(nodeSelector).every(([key, value]) => labels[key] === value) &&
    matchesNodeSelector(required, { name, labels });
  if (!isSelected) return NOWHERE;
  const refused = taints.filter((taint) => !tolerations.some((one) => tolerates(one, taint)));
  const mayStay = !refused.some(({ effect }) => effect === 'NoExecute');
  return { mayStay, shouldRun: mayStay && !refused.some(({ effect }) => effect === 'NoSchedule') };
}
