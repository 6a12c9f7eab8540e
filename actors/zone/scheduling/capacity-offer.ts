// Computes a capacity offer for another zone: how many replicas of a pod would fit here, and at what price. Nothing is
// bound or reserved.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { createSeededRandom } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { Offer } from '../../objects/federation/capacity-offers.ts';
import { isEphemeralNode, type Growth } from '../../objects/scheduling/zone-growth.ts';
import type { ClusterView } from './cluster-view.ts';
import { pendingPod } from './demand.ts';
import { growthOffer } from './growth-offer.ts';
import { pricesOf, tranchesOf } from './prices.ts';
import { schedule } from './schedule.ts';

export interface OfferInput {
  /** A sample pod, built from the workload's template. */
  readonly pod: Pod;
  /** The result of `runtimeHandlerOf` for the sample pod. */
  readonly handler: string | undefined;
  readonly count: number;
  /** Pods of the workload that have a node already. */
  readonly running: readonly Stored<'Pod'>[];
  readonly growth?: Growth | undefined;
}

export function offerFor(
  view: ClusterView,
  { pod, handler, count, running, growth }: OfferInput,
): Offer {
  const wanted = Array.from({ length: count }, (_, at) => {
    const name = `${pod.metadata?.name}-${at}`;
    const metadata = { namespace: '', ...pod.metadata, name, uid: name };
    return pendingPod({ ...pod, metadata }, handler);
  });
  const prices = pricesOf(view.nodes);
  // The home zone chooses the zone for new claims from these offers.
  const storage = { ...view.storage, zoneRefusal: () => undefined };
  // No pod is preempted for replicas that another zone may send.
  const decisions = schedule(
    { ...view, storage, allowsPreemption: false },
    wanted,
    createSeededRandom(0),
  );
  const ephemeral = new Set(
    view.nodes.filter(({ node }) => isEphemeralNode(node)).map(({ traits }) => traits.name),
  );
  const grows = growthOffer(growth, ephemeral.size, wanted[0]!.demand.allocation);
  const onEphemeral = running.filter(({ spec }) => ephemeral.has(spec?.nodeName ?? '')).length;
  return {
    ...(grows !== undefined && { grows }),
    ...(onEphemeral > 0 && { onEphemeral }),
    fits: tranchesOf(
      decisions.flatMap((decision) =>
        decision.type === 'placed' ? [prices.ofPod(decision.pending.demand, decision.node)] : [],
      ),
    ),
    runs: tranchesOf(
      running.map((one) => prices.ofPod(pendingPod(one, handler).demand, one.spec?.nodeName ?? '')),
    ),
    isPriced: prices.isPriced,
  };
}
