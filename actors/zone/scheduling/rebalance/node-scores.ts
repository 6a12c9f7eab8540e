// Scores each node for a running pod, as if the pod were unbound and had to be scheduled now.

import { createSeededRandom } from '../../../../runtime/index.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { PendingPod } from '../demand.ts';
import { openBatch, refusedPermanently } from '../open-batch.ts';
import { domainCost, refusedBy, type FilterVerdict } from '../schedule.ts';
import { NODE_POINTS, PREFERENCE_POINTS, resourcePoints, traitPoints } from '../scores.ts';
import type { NodeState } from '../node-state.ts';
import { useWithout } from './use.ts';

export interface Appraisal extends FilterVerdict {
  /** Whether the reason for the refusal holds whichever pods leave the node. */
  readonly isForGood: boolean;
  /** The score for the pod's own node and pod affinity preferences. */
  readonly preferences: number;
  /** The score for being apart from other pods of the same controller. */
  readonly spread: number;
  readonly freeCapacity: number;
  /** The score for the node's current load. */
  readonly load: number;
}

export function appraise(view: ClusterView, pending: PendingPod): readonly Appraisal[] {
  const { demand, group, pod } = pending;
  const batch = openBatch(vacated(view, pending), [pending], createSeededRandom(0));
  const rules = batch.affinity.rulesFor(pending);
  const home = batch.nodeStateOf(pod.spec?.nodeName ?? '');
  if (home === undefined) return [];
  const { onNode, inDomain, add } = batch.neighboursOf(group);
  const { name, domain } = home.node.traits;
  add(name, domain, -1);
  return batch.affinity.without([pod], home, () => {
    const reasons = batch.nodeStates.map((nodeState) =>
      refusedBy(batch, pending, rules, nodeState),
    );
    const likings = new Map<NodeState, number>();
    if (rules?.hasPreferences === true) {
      const open = batch.nodeStates.filter((_nodeState, at) => reasons[at] === undefined);
      rules.likings(open).forEach((liking, at) => likings.set(open[at]!, liking));
    }
    const costOf = domainCost(pending, { rules }, inDomain);
    return batch.nodeStates.map((nodeState, at) => {
      const { traits } = nodeState.node;
      const idle = traitPoints(demand, { ...nodeState.node, load: () => undefined });
      return {
        nodeState,
        reason: reasons[at],
        isForGood: refusedPermanently(batch, pending, nodeState) !== undefined,
        preferences: idle + PREFERENCE_POINTS * (likings.get(nodeState) ?? 0),
        spread: -NODE_POINTS * onNode(traits.name) - costOf(inDomain.get(traits.domain) ?? 0),
        freeCapacity: resourcePoints(demand, nodeState),
        load: traitPoints(demand, nodeState.node) - idle,
      };
    });
  });
}

/** The zone's view without the resources that this running pod holds on its node. */
function vacated(view: ClusterView, { pod, demand }: PendingPod): ClusterView {
  const nodes = view.nodes.map((one) =>
    one.traits.name === pod.spec?.nodeName
      ? { ...one, use: useWithout(one.use, demand.allocation) }
      : one,
  );
  return { ...view, nodes };
}
