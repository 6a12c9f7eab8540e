// Decides whether an in-place pod resize is feasible, and shows its progress in the pod's conditions. Pure.
//
//   requested --> fits --> reserved in the node's allocation record --> containers resized
//             --> Deferred, until others leave
//             --> Infeasible: the node is too small

import type { PodCondition, PodStatus } from 'kubernetes-types/core/v1.d.ts';
import { nodeAllocatable } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { withCondition, withoutCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { podRequests } from '../../../kinds/pod/pod-requests.ts';
import { allocated, type NodeAllocation } from '../../../objects/scheduling/allocation.ts';

export type ResizeDecision = 'promised' | 'fits' | Pending;

export interface Pending {
  readonly reason: 'Deferred' | 'Infeasible';
  readonly message: string;
}

export function decideResize(
  pod: Stored<'Pod'>,
  node: Stored<'Node'>,
  allocation: NodeAllocation,
): ResizeDecision {
  const { [pod.metadata.uid]: held, ...others } = allocation;
  const wanted = podRequests(pod);
  const allocatable = nodeAllocatable(node);
  const used = allocated(others);
  const amounts = [
    ['cpu', 'cpuMillis'],
    ['memory', 'memoryBytes'],
  ] as const;
  if (held !== undefined && amounts.every(([, of]) => held[of] === wanted[of])) return 'promised';
  for (const [name, of] of amounts) {
    if (wanted[of] <= allocatable[of]) continue;
    const message = `Node didn't have enough capacity: ${name}, requested: ${wanted[of]}, capacity: ${allocatable[of]}`;
    return { reason: 'Infeasible', message };
  }
  for (const [name, of] of amounts) {
    // Reducing a resource is always possible.
    if (wanted[of] <= (held?.[of] ?? 0) || used[of] + wanted[of] <= allocatable[of]) continue;
    const message = `Node didn't have enough resource: ${name}, requested: ${wanted[of]}, used: ${used[of]}, capacity: ${allocatable[of]}`;
    return { reason: 'Deferred', message };
  }
  return 'fits';
}

/** The state of the resize; undefined when the containers' resources match the spec. */
export type Resize =
  | ({ readonly type: 'pending' } & Pending)
  /** `problem` says why the containers could not be changed yet. */
  | { readonly type: 'under-way'; readonly problem?: string }
  | undefined;

const CONDITIONS = ['PodResizePending', 'PodResizeInProgress'];

export function withResize(
  status: PodStatus,
  resize: Resize,
  generation: number | undefined,
  nowMs: number,
): PodStatus {
  const { conditions = [] } = status;
  const condition: PodCondition | undefined =
    resize === undefined
      ? undefined
      : resize.type === 'pending'
        ? { type: CONDITIONS[0]!, status: 'True', reason: resize.reason, message: resize.message }
        : {
            type: CONDITIONS[1]!,
            status: 'True',
            ...(resize.problem !== undefined && { reason: 'Error', message: resize.problem }),
          };
  const others = CONDITIONS.filter((type) => type !== condition?.type).reduce<
    readonly PodCondition[]
  >(withoutCondition, conditions);
  if (condition === undefined) {
    return others.length === conditions.length ? status : { ...status, conditions: [...others] };
  }
  const observed = generation === undefined ? {} : { observedGeneration: generation };
  const next = withCondition(others, { ...condition, ...observed }, timestamp(nowMs));
  return { ...status, conditions: [...next] };
}
