// Computes this zone's capacity offer for a spread workload, with the scheduler's view of this peer's replica.

import { SkeinError } from '../../../runtime/index.ts';
import { isPrivate } from '../../objects/federation/charter.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isPodActive } from '../../kinds/pod/pod-status.ts';
import { selectorOf } from '../../kinds/values/label-selectors.ts';
import { runtimeHandlerOf } from '../../objects/containers/runtime-handler.ts';
import type { Offer, OfferRequest } from '../../objects/federation/capacity-offers.ts';
import { growthRecord } from '../../objects/scheduling/zone-growth.ts';
import type { ClusterView } from '../../zone/scheduling/cluster-view.ts';
import { offerFor } from '../../zone/scheduling/capacity-offer.ts';
import {
  clusterSnapshot,
  type SnapshotDependencies,
} from '../../zone/scheduling/cluster-snapshot.ts';

/** Applying a whole application causes many requests at once, so one snapshot serves them all. */
const SNAPSHOT_TTL_MS = 1_000;

/** The template may come from another zone. The returned function throws if it is malformed, or of a private namespace. */
export function createOffers(deps: SnapshotDependencies): (request: OfferRequest) => Offer {
  const { clock, objects } = deps;
  let last: { readonly picture: ClusterView; readonly atMs: number } | undefined;
  const picture = (): ClusterView => {
    const atMs = clock.monotonicMs();
    if (last === undefined || last.atMs + SNAPSHOT_TTL_MS < atMs) {
      last = { picture: clusterSnapshot(deps), atMs };
      clock.setTimer(SNAPSHOT_TTL_MS, () => (last = undefined));
    }
    return last.picture;
  };
  return ({ namespace, name, template, count }) => {
    if (isPrivate(deps.store.view, namespace))
      throw new SkeinError('forbidden', `namespace ${namespace} is private in this zone`);
    const { metadata, spec } = template as Pick<Pod, 'metadata' | 'spec'>;
    const pod = { metadata: { ...metadata, name, namespace }, ...(spec && { spec }) };
    const { view } = objects;
    const selector = selectorOf(view.get('Deployment', namespace, name)?.spec?.selector);
    const running = view
      .listSelected('Pod', namespace, selector)
      .filter((one) => isPodActive(one) && (one.spec?.nodeName ?? '') !== '');
    return offerFor(picture(), {
      pod,
      handler: runtimeHandlerOf(pod, view),
      count,
      running,
      growth: growthRecord.read(deps.store.view),
    });
  };
}
