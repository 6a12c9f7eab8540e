// Nominates a node for an unschedulable pod: either by preempting pods there, or by reserving capacity until the Jobs
// there have ended.

import { jobOf } from '../../kinds/batch/batch-options.ts';
import { rivalsOf } from './batch/gangs.ts';
import { hasWaitedLong } from './batch/reservations.ts';
import type { PendingPod } from './demand.ts';
import { refusedPermanently, reserve, type Alike, type Batch } from './open-batch.ts';
import { findNomination, keptNomination, mayEndOthers, mayPreempt } from './preemption.ts';
import type { Nomination, CapacitySearch, Search } from './preemption.ts';
import { firmnessOf, rankOf } from './priority.ts';
import { resourcePoints } from './scores.ts';
import type { NodeState } from './node-state.ts';

/**
 * Finds victims to preempt, or capacity to reserve. The capacity is reserved at once, so that the next pod does not
 * count on it.
 */
export function nominationOf(
  batch: Batch,
  pending: PendingPod,
  alike: Alike,
): Nomination | undefined {
  const { view, affinity, taken, victims, reservations } = batch;
  const { pod } = pending;
  if (!view.allowsPreemption) return undefined;
  const capacitySearch: CapacitySearch = {
    view,
    isVictim: (one) => victims.has(one),
    reservedOn: (nodeState) => batch.reserved.get(nodeState) ?? [],
    suits: (nodeState, gone) =>
      alike.rules === undefined ||
      affinity.without(gone, nodeState, () => alike.rules!.refuses(nodeState) === undefined),
  };
  const named = existingNomination(batch, capacitySearch, pending);
  if (named !== undefined) return keep(batch, pending, named);
  if (alike.isHopeless) return undefined;
  const isRival =
    mayEndOthers(pod) && hasWaitedLong(pod, view.nowMs) ? rivalsOf(view, pod) : undefined;
  const canPreempt = isRival !== undefined || mayPreempt(view, pending);
  const canKeep = reservations.mayKeep(pod);
  if (!canPreempt && !canKeep) return undefined;
  // With affinity or spread rules, the next search must see the outcome for this pod.
  if (alike.rules !== undefined && victims.size > 0) return undefined;
  const from = Math.floor(batch.random.float() * batch.nodeStates.length);
  const nodeStates = [...batch.nodeStates.slice(from), ...batch.nodeStates.slice(0, from)].filter(
    (nodeState) =>
      !taken.has(nodeState) && refusedPermanently(batch, pending, nodeState) === undefined,
  );
  const search: Search = {
    ...capacitySearch,
    nodeStates,
    yields: (one) => firmnessOf(one) < rankOf(pod) || isRival?.(one) === true,
    passes: () => false,
  };
  const rescue =
    (canPreempt ? findNomination(search, pending) : undefined) ??
    (canKeep ? findNomination(reservationSearch(search, pending), pending) : undefined);
  alike.isHopeless = rescue === undefined;
  return rescue && keep(batch, pending, rescue);
}

function keep(batch: Batch, pending: PendingPod, rescue: Nomination): Nomination {
  for (const victim of rescue.victims) batch.victims.add(victim);
  reserve(batch, pending, batch.nodeStates[rescue.nodeState.at]!);
  batch.reservations.keep(pending.pod);
  return rescue;
}

/** The pod keeps its nominated node, whatever happened to similar pods. */
function existingNomination(
  batch: Batch,
  search: CapacitySearch,
  pending: PendingPod,
): Nomination | undefined {
  const nodeState = batch.nodeStateOf(pending.pod.status?.nominatedNodeName ?? '');
  const isLost =
    nodeState === undefined || refusedPermanently(batch, pending, nodeState) !== undefined;
  return isLost ? undefined : keptNomination(search, pending, nodeState);
}

/** Where the pod fits once all Jobs have ended: its nominated node, or else the node with the most free capacity. */
function reservationSearch(search: Search, { pod, demand }: PendingPod): Search {
  const pointsOf = (nodeState: NodeState): number =>
    nodeState.node.traits.name === pod.status?.nominatedNodeName
      ? Infinity
      : resourcePoints(demand, nodeState);
  const nodeStates = search.nodeStates
    .map((nodeState) => ({ nodeState, points: pointsOf(nodeState) }))
    .sort((a, b) => b.points - a.points)
    .map(({ nodeState }) => nodeState);
  return {
    ...search,
    nodeStates,
    yields: () => false,
    passes: (one) => jobOf(one) !== undefined,
  };
}
