// Decides for one pod whether it stays on its node, is superseded, or is due for eviction. Pure.

import type { Node, Pod, Taint } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import {
  isPodReady,
  isPodTerminating,
  isSuperseded,
  NODE_NOT_READY,
} from '../../../kinds/pod/pod-status.ts';
import { runsOnFormerPeer } from '../../../kinds/pod/single-writer.ts';
import { tolerates } from '../../../kinds/pod/tolerations.ts';
import type { EvictionPolicy } from '../../../objects/replication/eviction-policy.ts';
import { peerOfNode } from '../../../objects/node-member.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { OUT_OF_SERVICE } from '../../../objects/storage/volume-holders.ts';
import { isLost, lostSinceMs, UNREACHABLE } from './node-health.ts';
import { lossHandling, silenceOf } from './node-silence.ts';
import { evictionDueMs } from './tolerance.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** After its node has returned, a superseded pod has this long to become ready. Its replacement serves meanwhile. */
const RECOVERY_TIMEOUT_MS = 60_000;

export interface PodFate {
  readonly pod: Stored<'Pod'>;
  readonly action: 'stay' | 'supersede' | 'evict';
  /** The time until the action changes if nothing else happens; Infinity for never. */
  readonly changesInMs: number;
}

export interface NodeSituation {
  readonly view: Pick<ObjectView, 'get'>;
  /** Undefined when the Node was deleted. */
  readonly node: Stored<'Node'> | undefined;
  readonly policy: EvictionPolicy;
  readonly nowMs: number;
}

export const isDeclaredOff = (node: Stored<'Node'> | undefined): boolean =>
  (node?.spec?.taints ?? []).some(({ key }) => key === OUT_OF_SERVICE);

/** Whether the pod has no reachable peer that would terminate it. */
export const isUnattended = (pod: Pod, node: Node | undefined): boolean =>
  node === undefined || isLost(node) || runsOnFormerPeer(pod, peerOfNode(node));

export function fateOf(pod: Stored<'Pod'>, situation: NodeSituation): PodFate {
  const { node, nowMs } = situation;
  const evict: PodFate = { pod, action: 'evict', changesInMs: Infinity };
  if (node === undefined || runsOnFormerPeer(pod, peerOfNode(node))) return evict;
  if (isPodTerminating(pod)) return isLost(node) ? evict : { ...evict, action: 'stay' };
  const taints = node.spec?.taints ?? [];
  // The zone's eviction policy handles the taint for a lost node, unless the pod has a toleration for it.
  const byPolicy = taints.find((taint) => isLossTaint(taint) && !isTolerated(pod, taint));
  const others = taints.filter((taint) => taint !== byPolicy);
  const dueInMs = evictionDueMs(pod, others, nowMs) - nowMs;
  if (dueInMs <= 0) return evict;
  const fate = isLost(node)
    ? fateOnLostNode(pod, node, byPolicy !== undefined, situation)
    : fateOnLiveNode(pod, node, nowMs);
  return { ...fate, changesInMs: Math.min(fate.changesInMs, dueInMs) };
}

const isLossTaint = ({ key, effect }: Taint): boolean =>
  key === UNREACHABLE && effect === 'NoExecute';

const isTolerated = ({ spec }: Stored<'Pod'>, taint: Taint): boolean =>
  (spec?.tolerations ?? []).some((toleration) => tolerates(toleration, taint));

/** The time left of `totalMs` since `sinceMs`. A clock that was set back does not extend it. */
const remainingMs = (totalMs: number, sinceMs: number | undefined, nowMs: number): number =>
  totalMs - Math.abs(nowMs - (sinceMs ?? -Infinity));

function fateOnLostNode(
  pod: Stored<'Pod'>,
  node: Stored<'Node'>,
  doesPolicyApply: boolean,
  { view, policy, nowMs }: NodeSituation,
): PodFate {
  const unchanged: PodFate = {
    pod,
    action: isSuperseded(pod) ? 'supersede' : 'stay',
    changesInMs: Infinity,
  };
  if (!doesPolicyApply) return unchanged;
  const silence = silenceOf(node);
  const { replacement, deleteAfterSeconds } = lossHandling(view, pod, policy, silence);
  if (isDeclaredOff(node) || silence.seconds >= deleteAfterSeconds) {
    return { ...unchanged, action: 'evict' };
  }
  if (replacement === 'none') return unchanged;
  const delayMs = silence.kernelResponds === false ? 0 : policy.replacementDelaySeconds * 1_000;
  const changesInMs = remainingMs(delayMs, lostSinceMs(node), nowMs);
  if (changesInMs > 0) return { ...unchanged, changesInMs };
  return { ...unchanged, action: replacement === 'delete' ? 'evict' : 'supersede' };
}

function fateOnLiveNode(pod: Stored<'Pod'>, node: Stored<'Node'>, nowMs: number): PodFate {
  // The returned node has not reported the pod's status yet. Wait without a timeout, since clocks may differ.
  if (
    isSuperseded(pod) &&
    findCondition(pod.status?.conditions, 'Ready')?.reason === NODE_NOT_READY
  ) {
    return { pod, action: 'supersede', changesInMs: Infinity };
  }
  const returned = findCondition(node.status?.conditions, 'Ready')?.lastTransitionTime;
  const changesInMs = remainingMs(RECOVERY_TIMEOUT_MS, parseTimestamp(returned), nowMs);
  return isSuperseded(pod) && !isPodReady(pod) && changesInMs > 0
    ? { pod, action: 'supersede', changesInMs }
    : { pod, action: 'stay', changesInMs: Infinity };
}
