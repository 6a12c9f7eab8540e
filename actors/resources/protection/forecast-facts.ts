// Gathers the present state from which losses are forecast: this zone's objects and voters, and other zones' readiness.

import { z } from 'zod';
import type { Store, StoreView } from '../../../consensus/index.ts';
import type { FederationLinks } from '../../../mesh/index.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { isPodActive, isPodReady } from '../../kinds/pod/pod-status.ts';
import { selectorOf } from '../../kinds/values/label-selectors.ts';
import {
  FRESH_MS,
  surveySupply,
  type SupplySurveyDependencies,
} from '../../node/images/supply-actor.ts';
import { ownZone, spreadOf } from '../../objects/federation/charter.ts';
import { primaryOf, standbysOf } from '../../objects/federation/primary-record.ts';
import { queryZones } from '../../objects/federation/zone-queries.ts';
import { distributionOf } from '../../objects/federation/zone-records.ts';
import type { SupplyOf } from '../../objects/images/image-supply.ts';
import { missingImages } from '../../objects/images/node-images.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { samplePods } from '../../objects/replication/sample-pods.ts';
import type { TryPlacement } from '../../objects/scheduling/trial-placement.ts';
import { geoRefusal } from '../../objects/storage/geo-volumes.ts';
import { claimNamesOf } from '../../objects/storage/volume-claims.ts';
import { moveOf } from '../../zone/federation/distribution/zone-loss-forecast.ts';
import {
  nodesOfVolumes,
  pinnedTo,
  writerPods,
} from '../../zone/federation/writers/standby-nodes.ts';
import { trialPlacement } from '../../zone/scheduling/trial-placement.ts';

export interface ForecastDependencies extends SupplySurveyDependencies {
  readonly store: Pick<Store, 'view' | 'status'>;
  readonly federation: Pick<FederationLinks, 'zones' | 'open'>;
}

/** The most replicas of one Deployment that are tried. */
const REPLICAS_LIMIT = 100;

const workloadReadiness = z.object({
  /** Whether at least one of the pods that would fail over to the zone could run there. */
  canRun: z.boolean(),
  /** Set if one of those pods could not. */
  why: z.string().optional(),
  missingImages: z.array(z.string()).readonly(),
});
type WorkloadReadiness = z.infer<typeof workloadReadiness>;

const zoneReadiness = z.object({
  /** By lost zone, and then by KIND/NAME: the workloads that would fail over to the zone. */
  afterLossOf: z.record(z.string(), z.record(z.string(), workloadReadiness)),
  /** By Deployment without claims: how many more of its replicas would fit, at most as many as it has. */
  spareReplicas: z.record(z.string(), z.number()),
  /** By Deployment: its ready pods in the zone. A replica that was given to the zone may be pending there. */
  readyReplicas: z.record(z.string(), z.number()),
  /** Set if no machine can hold geo-replicated volumes: what one of them lacks. */
  lacksBtrfs: z.string().optional(),
  /** Whether none of its machines has one of the namespace's images yet. */
  lacksImages: z.boolean().optional(),
});
export type ZoneReadiness = z.infer<typeof zoneReadiness>;

export interface ForecastFacts {
  readonly view: ObjectView;
  readonly records: StoreView;
  readonly tryPlacement: TryPlacement;
  readonly supplyOf: SupplyOf;
  /** The voters of this zone. */
  readonly voters: readonly { readonly name: string; readonly isAlive: boolean }[];
  /** Undefined for a zone that has not responded. */
  readonly readinessOf: (zone: string, namespace: string) => ZoneReadiness | undefined;
}

/** The images of the pod that none of these machines has. Peers get images from each other. */
export function imagesOnNone(
  view: ObjectView,
  records: StoreView,
  pod: Stored<'Pod'>,
  nodes: readonly Stored<'Node'>[],
): readonly string[] {
  let missing: readonly string[] | undefined;
  for (const node of nodes) {
    const here = missingImages(view, records, pod, node);
    missing = (missing ?? here).filter((image) => here.includes(image));
    if (missing.length === 0) break;
  }
  return missing ?? [];
}

/** One pod of each Deployment without claims, with the name of the Deployment. */
const statelessPods = (view: ObjectView, namespace: string): readonly Stored<'Pod'>[] =>
  samplePods(view, namespace, true).filter(
    (pod) => controllerOf(pod)?.kind === 'Deployment' && claimNamesOf(pod).length === 0,
  );

const replicasOf = (pod: Stored<'Pod'>, count: number): readonly Stored<'Pod'>[] =>
  Array.from({ length: Math.min(count, REPLICAS_LIMIT) }, (_, index) => ({
    ...pod,
    metadata: { ...pod.metadata, uid: `${pod.metadata.uid}/${index}` },
  }));

/** The pods that this zone would start if the other zone were lost, in the order of their start. */
function podsFailingOver(
  view: ObjectView,
  records: StoreView,
  namespace: string,
  lost: string,
): readonly Stored<'Pod'>[] {
  const self = ownZone(records) ?? '';
  const primary = primaryOf(records, namespace);
  const writers =
    primary?.zone === lost && standbysOf(primary).includes(self)
      ? writerPods({ view, namespace }, primary).map((pod) =>
          pinnedTo(pod, nodesOfVolumes(view, primary, pod)[0]),
        )
      : [];
  const replicas = statelessPods(view, namespace).flatMap((pod) => {
    const { name } = pod.metadata;
    const distribution = distributionOf(records, { resource: 'deployments', namespace, name });
    return replicasOf(pod, (distribution && moveOf(records, distribution, lost)?.to[self]) ?? 0);
  });
  return [...writers, ...replicas];
}

/** Whether this zone could run the pods that it would take over from each other zone of the namespace. */
export function readinessHere(
  view: ObjectView,
  records: StoreView,
  namespace: string,
): ZoneReadiness {
  const { among = [], self } = spreadOf(records, namespace) ?? {};
  const nodes = view.list('Node').filter(isNodeReady);
  const tryPlacement = trialPlacement(view, records);
  const spareReplicasOf = (pod: Stored<'Pod'>): number => {
    const { replicas = 1 } = view.get('Deployment', namespace, pod.metadata.name)?.spec ?? {};
    return tryPlacement({ pods: replicasOf(pod, replicas) }).filter(
      ({ node }) => node !== undefined,
    ).length;
  };
  const readinessAfter = (lost: string): Record<string, WorkloadReadiness> => {
    const pods = podsFailingOver(view, records, namespace, lost);
    const workloads: Record<string, WorkloadReadiness> = {};
    for (const { pod, why } of tryPlacement({ pods })) {
      const { kind, name } = controllerOf(pod)!;
      const known = workloads[`${kind}/${name}`];
      workloads[`${kind}/${name}`] = {
        canRun: known?.canRun === true || why === undefined,
        why: known?.why ?? why,
        missingImages: known?.missingImages ?? imagesOnNone(view, records, pod, nodes),
      };
    }
    return workloads;
  };
  const lacking = nodes.map(geoRefusal);
  return {
    afterLossOf: Object.fromEntries(
      among.filter((zone) => zone !== self).map((zone) => [zone, readinessAfter(zone)]),
    ),
    spareReplicas: Object.fromEntries(
      statelessPods(view, namespace).map((pod) => [pod.metadata.name, spareReplicasOf(pod)]),
    ),
    readyReplicas: Object.fromEntries(
      view
        .list('Deployment', namespace)
        .map(({ metadata, spec }) => [
          metadata.name,
          view
            .listSelected('Pod', namespace, selectorOf(spec?.selector))
            .filter((pod) => isPodActive(pod) && isPodReady(pod)).length,
        ]),
    ),
    lacksImages: samplePods(view, namespace).some(
      (pod) => imagesOnNone(view, records, pod, nodes).length > 0,
    ),
    lacksBtrfs: lacking.includes(undefined)
      ? undefined
      : (lacking[0] ?? 'it has no machine that runs pods'),
  };
}

/** Asks the machines about the images of these namespaces, and their other zones if they are spread. */
export async function gatherFacts(
  deps: ForecastDependencies,
  namespaces: readonly string[],
  maxAgeMs = FRESH_MS,
): Promise<ForecastFacts> {
  const {
    store,
    objects: { view },
    mesh,
  } = deps;
  const records = store.view;
  const readiness = new Map<string, ZoneReadiness>();
  const pods = namespaces.flatMap((namespace) => view.list('Pod', namespace));
  const supply = surveySupply(deps, pods, maxAgeMs);
  await Promise.all(
    namespaces.map(async (namespace) => {
      const { among = [], self } = spreadOf(records, namespace) ?? {};
      if (self === undefined) return;
      const others = among.filter((zone) => zone !== self);
      const { responses } = await queryZones(
        deps,
        others,
        { query: 'readiness', namespace },
        zoneReadiness,
      );
      for (const [zone, response] of responses) readiness.set(`${zone}/${namespace}`, response);
      readiness.set(`${self}/${namespace}`, readinessHere(view, records, namespace));
    }),
  );
  return {
    view,
    records,
    tryPlacement: trialPlacement(view, records),
    supplyOf: await supply,
    voters: store.status().voters.map((peer) => ({
      name: mesh.member(peer)?.facts.name ?? peer,
      isAlive: peer === mesh.self || mesh.member(peer)?.status === 'alive',
    })),
    readinessOf: (zone, namespace) => readiness.get(`${zone}/${namespace}`),
  };
}
