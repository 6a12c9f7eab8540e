// How long a pod tolerates its node's NoExecute taints.

import type { Taint, Toleration } from 'kubernetes-types/core/v1.d.ts';
import { tolerates } from '../../../kinds/pod/tolerations.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** How long these tolerations tolerate a taint: Infinity for ever, 0 not at all. */
function toleratedMs(taint: Taint, tolerations: readonly Toleration[]): number {
  const matching = tolerations.filter((toleration) => tolerates(toleration, taint));
  if (matching.length === 0) return 0;
  const limits = matching.map(({ tolerationSeconds }) =>
    tolerationSeconds === undefined ? Infinity : Math.max(0, tolerationSeconds) * 1_000,
  );
  return Math.min(...limits);
}

/**
 * When the pod must leave because of these taints, in milliseconds since the Unix epoch; Infinity for never. A taint
 * without a time counts from now.
 */
export function evictionDueMs(pod: Stored<'Pod'>, taints: readonly Taint[], nowMs: number): number {
  const dues = taints
    .filter(({ effect }) => effect === 'NoExecute')
    .map((taint) => {
      const bearMs = toleratedMs(taint, pod.spec?.tolerations ?? []);
      const addedMs = Date.parse(taint.timeAdded ?? '');
      return (Number.isNaN(addedMs) ? nowMs : addedMs) + bearMs;
    });
  return Math.min(Infinity, ...dues);
}

/**
 * The Node with `timeAdded` set on its NoExecute taints, which users add without it. Undefined if no taint lacks it, or
 * none of these pods needs it.
 */
export function datedNode<N extends Stored<'Node'>>(
  node: N,
  pods: readonly Stored<'Pod'>[],
  now: string,
): N | undefined {
  const lacksTime = (taint: Taint): boolean =>
    taint.effect === 'NoExecute' &&
    taint.timeAdded === undefined &&
    pods.some((pod) => Number.isFinite(toleratedMs(taint, pod.spec?.tolerations ?? [])));
  const taints = node.spec?.taints ?? [];
  if (!taints.some(lacksTime)) return undefined;
  const dated = taints.map((taint) => (lacksTime(taint) ? { ...taint, timeAdded: now } : taint));
  return { ...node, spec: { ...node.spec, taints: dated } };
}
