// Plans rebalancing moves one after another, each on the state that the earlier ones leave, until no pod would gain.

import type { ClusterView } from '../cluster-view.ts';
import type { PodCounts, Counts } from '../affinity/pod-counts.ts';
import type { PendingPod } from '../demand.ts';
import { findMove, type Move } from './move.ts';
import { useWith, useWithout } from './use.ts';

export interface PlanLimits {
  readonly moves: number;
  /** The maximum number of evaluations of a pod on a node. */
  readonly judgements: number;
}

export interface MovePlan {
  readonly moves: readonly Move[];
  /** Whether no further pod would gain from a move after these moves. */
  readonly isWhole: boolean;
}

export function planMoves(
  view: ClusterView,
  pods: readonly PendingPod[],
  limits: PlanLimits,
): MovePlan {
  const moves: Move[] = [];
  const places = [...pods];
  let zone = view;
  let left = limits.judgements;
  for (let before = -1; before < moves.length;) {
    before = moves.length;
    // Pods with the same owner and node get the same scores everywhere.
    const known = new Set<string>();
    for (const [at, pending] of places.entries()) {
      const kind = `${pending.pod.spec?.nodeName} ${pending.group} ${pending.likeness}`;
      if (known.has(kind)) continue;
      known.add(kind);
      left -= view.nodes.length;
      if (left < 0 || moves.length === limits.moves) return { moves, isWhole: false };
      const move = findMove(zone, pending);
      if (move === undefined) continue;
      moves.push(move);
      zone = afterMove(zone, pending, move);
      places[at] = placedOn(pending, move.to);
    }
  }
  return { moves, isWhole: true };
}

const placedOn = (pending: PendingPod, nodeName: string): PendingPod => {
  const { pod } = pending;
  return { ...pending, pod: { ...pod, spec: { containers: [], ...pod.spec, nodeName } } };
};

/** The view of the zone after the pod has moved. */
function afterMove(view: ClusterView, pending: PendingPod, { from, to }: Move): ClusterView {
  const { allocation } = pending.demand;
  const nodes = view.nodes.map((one) => {
    const { name } = one.traits;
    if (name === from) return { ...one, use: useWithout(one.use, allocation) };
    return name === to ? { ...one, use: useWith(one.use, allocation) } : one;
  });
  return { ...view, nodes, podCounts: podCountsAfter(view, pending, from, to) };
}

function podCountsAfter(
  { podCounts, labelsOfNamespace }: ClusterView,
  { pod, affinityTerms }: PendingPod,
  from: string,
  to: string,
): PodCounts {
  const moved = (counts: Counts): Counts =>
    new Map(counts).set(from, (counts.get(from) ?? 0) - 1).set(to, (counts.get(to) ?? 0) + 1);
  return {
    ...podCounts,
    count: (query) =>
      query.isAbout(pod, labelsOfNamespace)
        ? moved(podCounts.count(query))
        : podCounts.count(query),
    termsAbout: (other) =>
      podCounts.termsAbout(other).map(({ term, counts }) => {
        const isHeld = affinityTerms.existing.some(({ text }) => text === term.text);
        return { term, counts: isHeld ? moved(counts) : counts };
      }),
  };
}
