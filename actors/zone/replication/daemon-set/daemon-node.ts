// One node as a DaemonSet sees it: whether it should have a pod, and which it has. Pure.
//
//   no pod                  gets one, if it should
//   a pod has failed        it is replaced, each time later than before
//   several                 the oldest stays; during a surge also one of the new template, until that is available
//   it should have none     all go

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { NodeFit } from './node-fit.ts';

export interface DaemonNode {
  readonly node: string;
  readonly fit: NodeFit;
  /** The node's pods, except those that have both ended and been deleted. The pod that represents the node is first. */
  readonly pods: readonly DaemonState[];
}

export interface DaemonState {
  readonly pod: Pod;
  readonly isTerminating: boolean;
  readonly phase: string;
  /** Whether the pod has the DaemonSet's current template. */
  readonly isUpdated: boolean;
  readonly isReady: boolean;
  readonly isAvailable: boolean;
  /** How long a failed pod stays until it may be replaced; 0 when it may go now. */
  readonly restsMs: number;
}

export interface NodeStep {
  readonly creates: boolean;
  readonly end: readonly DaemonState[];
  /** When to reconcile again, because a failed pod is in backoff. */
  readonly inMs?: number;
}

const NOTHING: NodeStep = { creates: false, end: [] };

/** The pods to create or delete on a node, apart from rolling updates. */
export function settleNode({ fit, pods }: DaemonNode, allowsSurge: boolean): NodeStep {
  const staying = pods.filter(({ isTerminating }) => !isTerminating);
  if (!fit.mayStay) return { creates: false, end: staying };
  if (pods.length === 0) return { creates: fit.shouldRun, end: [] };
  const ended = staying.filter(({ phase }) => phase === 'Failed' || phase === 'Succeeded');
  const running = staying.filter((state) => !ended.includes(state));
  const resting = ended.filter(({ restsMs }) => restsMs > 0);
  const end = [...ended.filter(({ restsMs }) => restsMs === 0), ...surplus(running, allowsSurge)];
  // A pod that is still terminating may hold resources that its replacement needs, such as a host port.
  const isFree = allowsSurge || pods.every(({ isTerminating }) => !isTerminating);
  const creates = fit.shouldRun && running.length === 0 && resting.length === 0 && isFree;
  if (resting.length === 0) return creates || end.length > 0 ? { creates, end } : NOTHING;
  return { creates, end, inMs: Math.min(...resting.map(({ restsMs }) => restsMs)) };
}

/** The surplus pods on a node: a node may have one pod, or two during a surge. */
function surplus(running: readonly DaemonState[], allowsSurge: boolean): readonly DaemonState[] {
  if (!allowsSurge) return running.slice(1);
  const fresh = running.find(({ isUpdated }) => isUpdated);
  const old = running.find(({ isUpdated }) => !isUpdated);
  const isReplaced =
    fresh !== undefined && old !== undefined && (!old.isReady || fresh.isAvailable);
  return running.filter((one) => one !== fresh && (one !== old || isReplaced));
}
