// The nodes that a pod's own constraints allow, whatever their load is. Pure.

import type { Taint } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { matchesNodeSelector } from '../../kinds/pod/node-affinity.ts';
import { tolerates } from '../../kinds/pod/tolerations.ts';

/** Whether the pod's selectors and tolerations allow the node. */
export function allowsNode({ spec }: Stored<'Pod'>, node: Stored<'Node'>): boolean {
  const { name, labels = {} } = node.metadata;
  const isTolerated = (taint: Taint): boolean =>
    taint.effect === 'PreferNoSchedule' ||
    (spec?.tolerations ?? []).some((one) => tolerates(one, taint));
  return (
    Object.entries(spec?.nodeSelector ?? {}).every(([key, value]) => labels[key] === value) &&
    matchesNodeSelector(
      spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution,
      { name, labels },
    ) &&
    (node.spec?.taints ?? []).every(isTolerated)
  );
}
