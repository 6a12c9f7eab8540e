// Explains the placement of a Deployment's pods, or why they are pending.

import type { FederationLinks } from '../../../mesh/index.ts';
import { spreadOf } from '../../objects/federation/charter.ts';
import { offerRequestFor, requestOffers } from '../../zone/federation/distribution/offer-cache.ts';
import type { Offers } from '../../zone/federation/distribution/offer-cache.ts';
import { createOffers } from '../federation/capacity-offers.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { runtimeHandlerOf } from '../../objects/containers/runtime-handler.ts';
import { explainDistribution } from '../../zone/federation/distribution/distribution-explanation.ts';
import type { ZoneShare } from '../../zone/federation/distribution/distribution-explanation.ts';
import { isPending, pendingPod } from '../../zone/scheduling/demand.ts';
import { explainPod, type Explanation } from '../../zone/scheduling/explanation.ts';
import {
  clusterSnapshot,
  type SnapshotDependencies,
} from '../../zone/scheduling/cluster-snapshot.ts';

export interface DeploymentExplanation extends Explanation {
  /** Present if the Deployment is spread over zones. */
  readonly zones?: readonly ZoneShare[];
}

const podsOf = (view: ObjectView, { metadata }: Stored<'Deployment'>): readonly Stored<'Pod'>[] =>
  view
    .listOwnedBy('ReplicaSet', metadata.uid)
    .flatMap((set) => view.listOwnedBy('Pod', set.metadata.uid));

export interface ExplanationDependencies extends SnapshotDependencies {
  readonly federation?: FederationLinks;
}

/** The offers of the reachable zones, for their current prices. */
async function currentOffers(
  deps: ExplanationDependencies,
  deployment: Stored<'Deployment'>,
): Promise<Offers> {
  const { federation, store, clock } = deps;
  const spread = spreadOf(store.view, deployment.metadata.namespace);
  if (federation === undefined || spread === undefined) return new Map();
  const silent = federation.zones().flatMap(({ name, isReachable }) => (isReachable ? [] : name));
  const ports = { records: store.view, federation, clock, offerHere: createOffers(deps) };
  const zones = spread.among.filter((zone) => !silent.includes(zone));
  return requestOffers(ports, offerRequestFor(deployment, 1), zones);
}

/** Includes why the first pending pod fits on no node of this zone. */
export async function explainDeployment(
  deps: ExplanationDependencies,
  namespace: string,
  name: string,
): Promise<
  { readonly uids: readonly string[]; readonly explanation: DeploymentExplanation } | undefined
> {
  const { view } = deps.objects;
  const asked = view.get('Deployment', namespace, name);
  const offers = asked && (await currentOffers(deps, asked));
  const deployment = view.get('Deployment', namespace, name);
  if (deployment === undefined) return undefined;
  const { spec, status } = deployment;
  const waiting = podsOf(view, deployment).filter(isPending);
  const [first] = waiting;
  const found =
    first && explainPod(clusterSnapshot(deps), pendingPod(first, runtimeHandlerOf(first, view)));
  const distribution = explainDistribution(deps.store.view, deployment, offers);
  const ready = `${status?.readyReplicas ?? 0} of ${spec?.replicas ?? 1} replicas are ready.`;
  const here =
    found &&
    `${waiting.length} wait${waiting.length === 1 ? 's' : ''} for a node${distribution ? ' here' : ''}. ${found.summary}`;
  return {
    uids: [deployment, ...waiting].map(({ metadata }) => metadata.uid),
    explanation: {
      summary: [ready, distribution?.summary, here].filter((one) => one !== undefined).join(' '),
      nodes: found?.nodes ?? [],
      ...(distribution && { zones: distribution.zones }),
    },
  };
}
