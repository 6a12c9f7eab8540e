// Decides a node's Ready condition and taints from its peer's status in the mesh's failure detector.
//
//          peer dead or left                 its turn (eviction-rate-limit.ts)          pod-fate.ts
//   Ready ------------------> Unknown, NoSchedule ---------------> NoExecute ------------> its pods are replaced
//     ^                              |                                 |
//     +------------------------------+---------------------------------+  peer alive again

import type { Node, NodeCondition, Taint } from 'kubernetes-types/core/v1.d.ts';
import type { MemberStatus } from '../../../../mesh/index.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { withCondition } from '../../../kinds/meta/conditions.ts';
import { withoutSilence } from './node-silence.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The taint of a node whose peer cannot be reached. */
export const UNREACHABLE = 'node.kubernetes.io/unreachable';
/** The reason in a condition that marks it as written by the leader. */
const REASON = 'NodeStatusUnknown';

const readyOf = (node: Stored<'Node'>): NodeCondition | undefined =>
  node.status?.conditions?.find(({ type }) => type === 'Ready');

/** Whether the log marks this node as lost. */
export const isLost = (node: Node): boolean =>
  (node.spec?.taints ?? []).some(({ key }) => key === UNREACHABLE);

/** What to do about a node. A suspected peer changes nothing. */
export function evaluateNode(
  node: Stored<'Node'>,
  status: MemberStatus | 'unknown',
): 'lose' | 'return' | 'leave' {
  if (status === 'alive') return isLost(node) ? 'return' : 'leave';
  if (status === 'suspect') return 'leave';
  return isLost(node) ? 'leave' : 'lose';
}

/** Conditions that only the node itself can know. */
const OWN_CONDITIONS = ['MemoryPressure', 'DiskPressure', 'PIDPressure'];

function withUnknownPressures(node: Stored<'Node'>, nowMs: number): Stored<'Node'> {
  let conditions: readonly NodeCondition[] = node.status?.conditions ?? [];
  for (const { type } of conditions.filter((one) => OWN_CONDITIONS.includes(one.type))) {
    const next: NodeCondition = { type, status: 'Unknown', reason: REASON, message: LOST };
    conditions = withCondition(conditions, next, timestamp(nowMs));
  }
  return { ...node, status: { ...node.status, conditions: [...conditions] } };
}

function withReady(
  node: Stored<'Node'>,
  next: NodeCondition,
  taints: Taint[],
  nowMs: number,
): Stored<'Node'> {
  const conditions = withCondition(node.status?.conditions, next, timestamp(nowMs));
  return {
    ...node,
    spec: { ...node.spec, taints },
    status: { ...node.status, conditions: [...conditions] },
  };
}

const LOST = 'The peer of this node is unreachable.';
const HELD = `${LOST} Many nodes became unreachable at once, so their pods are replaced at a limited rate.`;
/** The message that explains why the pods of a node stay after its peer was stopped. */
export const AWAITED = 'The peer of this node was stopped for a restart: its pods stay for now.';

const unreachableTaint = (node: Stored<'Node'>, effect: string): Taint | undefined =>
  node.spec?.taints?.find((taint) => taint.key === UNREACHABLE && taint.effect === effect);

const addedMs = (taint: Taint | undefined): number | undefined => {
  const ms = Date.parse(taint?.timeAdded ?? '');
  return Number.isNaN(ms) ? undefined : ms;
};

/** Since when the log marks this node as lost, in milliseconds since the Unix epoch. */
export const lostSinceMs = (node: Stored<'Node'>): number | undefined =>
  addedMs(unreachableTaint(node, 'NoSchedule'));

/** When the eviction of this lost node's pods began. */
export const evictedSinceMs = (node: Stored<'Node'>): number | undefined =>
  addedMs(unreachableTaint(node, 'NoExecute'));

/**
 * The node after its peer was lost: Ready is Unknown, it is tainted NoSchedule, and also NoExecute if `evicts`.
 * Otherwise `why` says what its pods wait for.
 */
export function lostNode(
  node: Stored<'Node'>,
  nowMs: number,
  evicts: boolean,
  why = HELD,
): Stored<'Node'> {
  const taint = { key: UNREACHABLE, effect: 'NoSchedule', timeAdded: timestamp(nowMs) };
  const taints: Taint[] = [...(node.spec?.taints ?? []), taint];
  const ready: NodeCondition = {
    type: 'Ready',
    status: 'Unknown',
    reason: REASON,
    message: evicts ? LOST : why,
  };
  const lost = withReady(withUnknownPressures(withoutSilence(node), nowMs), ready, taints, nowMs);
  return evicts ? evictedNode(lost, nowMs) : lost;
}

/** The lost node, with the taint that evicts its pods. */
export function evictedNode(node: Stored<'Node'>, nowMs: number): Stored<'Node'> {
  const taint = { key: UNREACHABLE, effect: 'NoExecute', timeAdded: timestamp(nowMs) };
  const taints: Taint[] = [...(node.spec?.taints ?? []), taint];
  const ready = { ...readyOf(node)!, message: LOST };
  return withReady(node, ready, taints, nowMs);
}

/** The node after its peer has returned. Conditions that the peer itself has reported stay. */
export function returnedNode(lost: Stored<'Node'>, nowMs: number): Stored<'Node'> {
  const node = withoutSilence(lost);
  const taints = (node.spec?.taints ?? []).filter(({ key }) => key !== UNREACHABLE);
  const known = readyOf(node);
  if (known !== undefined && known.reason !== REASON) {
    return { ...node, spec: { ...node.spec, taints } };
  }
  const message = 'The peer of this node is alive.';
  const ready: NodeCondition = { type: 'Ready', status: 'True', reason: 'PeerAlive', message };
  return withReady(node, ready, taints, nowMs);
}
