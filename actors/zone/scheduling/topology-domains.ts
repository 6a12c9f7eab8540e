// Ranks the nodes of each topology domain, once for all pods with the same demand.
//
//   demand --filter, score--> a ranking for each domain --minus a node's cost for this pod--> its best node there
//
// By default a domain is a failure domain. If the pod has affinity or spread terms, a domain's nodes are also
// equivalent for those.

import type { AffinityRules } from './affinity/affinity-and-topology-spread.ts';
import { refusedByResources } from './filters.ts';
import { refusedPermanently, type Batch, type RankedDomain } from './open-batch.ts';
import type { PendingPod } from './demand.ts';
import { createRanking, type Ranked } from './ranking.ts';
import { NODE_POINTS, resourcePoints, traitPoints } from './scores.ts';
import type { OpenNodeState } from './node-state.ts';

/** A node's score penalty for a pod; Infinity if the pod cannot run on the node. */
type Cost = (nodeState: OpenNodeState) => number;

/**
 * A pod group that occupies more than this fraction of all nodes gets its own rankings, because a shared ranking would
 * be searched to its end.
 */
const WIDESPREAD = 0.25;

/** A sample ends once it has this many nodes that can run the pod, or two for each pod of the batch if that is more. */
const SAMPLE_NODES = 250;
/** A sample visits nodes at this distance, because neighbours by name often share a failure domain. A prime. */
const SAMPLE_STRIDE = 1_000_003;

const sampleSize = ({ size }: Batch): number => Math.max(SAMPLE_NODES, 2 * size);

/** Whether a sample of the nodes is ranked first: in a large zone, for a pod that has no rules or preferences. */
export const maySample = (
  batch: Batch,
  { demand }: PendingPod,
  rules: AffinityRules | undefined,
): boolean =>
  rules === undefined &&
  demand.preferred.length === 0 &&
  batch.view.nodes.length > sampleSize(batch);

const nothing: Cost = () => 0;

function crowding(batch: Batch, group: string): Cost {
  const { onNode } = batch.neighboursOf(group);
  return ({ node }) => NODE_POINTS * onNode(node.traits.name);
}

function rankDomains(
  batch: Batch,
  pending: PendingPod,
  rules: AffinityRules | undefined,
  { costOf, isSample }: { readonly costOf: Cost; readonly isSample: boolean },
): readonly RankedDomain[] {
  const { demand } = pending;
  const fixed = new Map<OpenNodeState, number>();
  const scoreNode = (nodeState: OpenNodeState): number | undefined => {
    if (refusedByResources(demand, nodeState) !== undefined) return undefined;
    return fixed.get(nodeState)! + resourcePoints(demand, nodeState) - costOf(nodeState);
  };
  const byDomain = new Map<string, Ranked[]>();
  const { length } = batch.view.nodes;
  const [first, stride] = isSample ? [batch.random.integer(length), SAMPLE_STRIDE] : [0, 1];
  let wanted = isSample ? sampleSize(batch) : length;
  for (let step = 0; step < length && wanted > 0; step++) {
    const nodeState = batch.nodeStateAt((first + step * stride) % length);
    const { traits } = nodeState.node;
    if (refusedPermanently(batch, pending, nodeState) !== undefined) continue;
    // Adds less than a point at random, so that equal nodes are not always used in the same order.
    fixed.set(nodeState, traitPoints(demand, nodeState.node) + batch.random.float() / 1_000);
    const points = scoreNode(nodeState);
    if (points === undefined) continue;
    const name =
      rules === undefined ? traits.domain : `${rules.domainOf(nodeState)} ${traits.domain}`;
    const entries = byDomain.getOrInsert(name, []);
    entries.push({ nodeState, points, version: nodeState.version });
    // A node that would rather not have the pod does not count, so that it is used only if few others can be.
    if (!traits.taints.some(({ effect }) => effect === 'PreferNoSchedule')) wanted -= 1;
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
  isSample: boolean,
): Choice {
  const { likeness, group } = pending;
  const isWidespread = batch.neighboursOf(group).nodes() > batch.view.nodes.length * WIDESPREAD;
  const key = `${isSample} ${isWidespread ? group : ''} ${likeness} ${rules?.dividedBy ?? ''}`;
  const neighbours = crowding(batch, group);
  const domains = batch.ranked.getOrInsertComputed(key, () =>
    rankDomains(batch, pending, rules, { costOf: isWidespread ? neighbours : nothing, isSample }),
  );
  const own = isWidespread ? nothing : neighbours;
  const costOf: Cost =
    rules?.dependsOnNode === true
      ? (nodeState) => (rules.refuses(nodeState) === undefined ? own(nodeState) : Infinity)
      : own;
  return { domains, costOf };
}
