// Ranks the nodes of each topology domain, once for all pods with the same demand.
//
//   demand --filter, score--> a ranking for each domain --minus a node's cost for this pod--> its best node there
//
// By default a domain is a failure domain. If the pod has affinity or spread terms, a domain's nodes are also
// equivalent for those.

import type { AffinityRules } from './affinity/affinity-and-topology-spread.ts';
import { refusedByResources } from './filters.ts';
import type { Batch, RankedDomain } from './open-batch.ts';
import { refusedPermanently } from './open-batch.ts';
import type { PendingPod } from './demand.ts';
import type { Ranked } from './ranking.ts';
import { createRanking } from './ranking.ts';
import { NODE_POINTS, resourcePoints, traitPoints } from './scores.ts';
import type { OpenNodeState } from './node-state.ts';

/** A node's score penalty for a pod; Infinity if the pod cannot run on the node. */
type Cost = (nodeState: OpenNodeState) => number;

/**
 * A pod group that occupies more than this fraction of all nodes gets its own rankings, because a shared ranking would
 * be searched to its end.
 */
const WIDESPREAD = 0.25;

const nothing: Cost = () => 0;

function crowding(batch: Batch, group: string): Cost {
  const { onNode } = batch.neighboursOf(group);
  return ({ node }) => NODE_POINTS * onNode(node.traits.name);
}

function rankDomains(
  batch: Batch,
  pending: PendingPod,
  rules: AffinityRules | undefined,
  costOf: Cost,
): readonly RankedDomain[] {
  const { demand } = pending;
  const fixed: number[] = [];
  const scoreNode = (nodeState: OpenNodeState): number | undefined => {
    if (refusedByResources(demand, nodeState) !== undefined) return undefined;
    return fixed[nodeState.at]! + resourcePoints(demand, nodeState) - costOf(nodeState);
  };
  const byDomain = new Map<string, Ranked[]>();
  for (const nodeState of batch.nodeStates) {
    const { traits } = nodeState.node;
    if (refusedPermanently(batch, pending, nodeState) !== undefined) continue;
    // Adds less than a point at random, so that equal nodes are not always used in the same order.
    fixed[nodeState.at] = traitPoints(demand, nodeState.node) + batch.random.float() / 1_000;
    const points = scoreNode(nodeState);
    if (points === undefined) continue;
    const name =
      rules === undefined ? traits.domain : `${rules.domainOf(nodeState)} ${traits.domain}`;
    const entries = byDomain.get(name) ?? [];
    entries.push({ nodeState, points, version: nodeState.version });
    byDomain.set(name, entries);
  }
  return [...byDomain.values()].map((entries) => ({
    domain: entries[0]!.nodeState.node.traits.domain,
    sample: entries[0]!.nodeState,
    ranking: createRanking(entries, scoreNode),
  }));
}

export interface Choice {
  readonly domains: readonly RankedDomain[];
  /** A node's score penalty for this particular pod, which the shared rankings do not include. */
  readonly costOf: Cost;
}

export function choiceFor(
  batch: Batch,
  pending: PendingPod,
  rules: AffinityRules | undefined,
): Choice {
  const { likeness, group } = pending;
  const isWidespread = batch.neighboursOf(group).nodes() > batch.nodeStates.length * WIDESPREAD;
  const key = `${isWidespread ? group : ''} ${likeness} ${rules?.dividedBy ?? ''}`;
  const neighbours = crowding(batch, group);
  const domains =
    batch.ranked.get(key) ??
    rankDomains(batch, pending, rules, isWidespread ? neighbours : nothing);
  batch.ranked.set(key, domains);
  const own = isWidespread ? nothing : neighbours;
  const costOf: Cost =
    rules?.dependsOnNode === true
      ? (nodeState) => (rules.refuses(nodeState) === undefined ? own(nodeState) : Infinity)
      : own;
  return { domains, costOf };
}
