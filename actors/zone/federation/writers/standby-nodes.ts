// Chooses the node of a standby volume, and checks that the workloads could run on those nodes. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import { isNodeReady, isNodeSchedulable } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { PrimaryRecord, ReplicatedClaim } from '../../../objects/federation/charter.ts';
import { lacksData, replicatedClaim } from '../../../objects/federation/primary-record.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { samplePods } from '../../../objects/replication/sample-pods.ts';
import {
  trialObstacle,
  withoutClaims,
  type TryPlacement,
} from '../../../objects/scheduling/trial-placement.ts';
import {
  GEO_CAPABLE,
  nodeOfGeoVolume,
  reservedBytes,
} from '../../../objects/storage/geo-volumes.ts';
import { freeGeoBytes, promisedStorage } from '../../../objects/storage/local-storage.ts';
import { claimNamesOf, storageBytes } from '../../../objects/storage/volume-claims.ts';
import { deletedUids, isOfDeletedClaim } from '../../../objects/federation/deletion-records.ts';

type Pod = Stored<'Pod'>;

/** The most nodes on which the pods are tried. */
const TRIALS_LIMIT = 20;

export interface StandbySources {
  readonly view: ObjectView;
  readonly records: Pick<StoreView, 'get'>;
  readonly namespace: string;
  readonly tryPlacement: TryPlacement;
}

/** The pods that would run here after a takeover. */
export const writerPods = (
  { view, namespace }: Pick<StandbySources, 'view' | 'namespace'>,
  primary: PrimaryRecord,
): readonly Pod[] =>
  samplePods(view, namespace, true).filter((pod) => {
    const listed = claimNamesOf(pod).flatMap((name) => replicatedClaim(primary, name) ?? []);
    return listed.length > 0 && !listed.some(lacksData);
  });

/** The nodes of this zone that have volumes of the pod's claims. */
export const nodesOfVolumes = (
  view: Pick<ObjectView, 'get'>,
  primary: PrimaryRecord,
  pod: Pod,
): readonly string[] => [
  ...new Set(
    claimNamesOf(pod).flatMap((name) => {
      const volume = view.get('PersistentVolume', '', replicatedClaim(primary, name)?.id ?? '');
      return (volume && nodeOfGeoVolume(volume)) ?? [];
    }),
  ),
];

/** The pod without its claims, which may not exist in this zone yet, and tied to the node of their volumes instead. */
export function pinnedTo(pod: Pod, node: string | undefined): Pod {
  const { nodeSelector, ...spec } = withoutClaims(pod).spec!;
  const selector = {
    [GEO_CAPABLE]: 'true',
    ...(node !== undefined && { 'kubernetes.io/hostname': node }),
  };
  return {
    ...pod,
    spec: {
      ...spec,
      nodeSelector: { ...selector, ...nodeSelector },
      ...(node !== undefined && { nodeName: spec.nodeName ?? node }),
    },
  };
}

/**
 * A claim or StatefulSet of the record that this zone has no mirror of, although nobody deleted it. The primary zone may
 * have had a namespace of this name before the spread. Nothing would use the volumes here.
 */
export function missingObjectOf(
  { view, records, namespace }: Omit<StandbySources, 'tryPlacement'>,
  { claims, statefulSets }: PrimaryRecord,
): string | undefined {
  const [claim] =
    Object.entries(claims).find(
      ([name, listed]) =>
        listed.claimUid !== undefined &&
        view.get('PersistentVolumeClaim', namespace, name) === undefined &&
        !isOfDeletedClaim(records, { namespace, name }, listed),
    ) ?? [];
  if (claim !== undefined) return `claim ${claim}`;
  const statefulSet = statefulSets.find(
    (name) =>
      view.get('StatefulSet', namespace, name) === undefined &&
      deletedUids(records, { kind: 'StatefulSet', namespace, name }).length === 0,
  );
  return statefulSet && `StatefulSet ${statefulSet}`;
}

/** Why the workloads could not run in this zone after a takeover; undefined if they could. */
export function standbyObstacle(
  sources: StandbySources,
  primary: PrimaryRecord,
): string | undefined {
  const { view, tryPlacement } = sources;
  const missing = missingObjectOf(sources, primary);
  if (missing !== undefined) return `it lacks the ${missing}, which zone ${primary.zone} has`;
  const pods = writerPods(sources, primary).map((pod) => ({
    pod,
    nodes: nodesOfVolumes(view, primary, pod),
  }));
  for (const { pod, nodes } of pods) {
    const [node, other] = nodes;
    if (other !== undefined)
      return `the volumes of pod ${pod.metadata.name} are on ${node} and ${other}`;
    if (node === undefined) continue;
    const found = view.get('Node', '', node);
    if (found === undefined || !isNodeReady(found)) return `its machine ${node} is lost`;
    const why = trialObstacle(
      tryPlacement({ pods: [pinnedTo(pod, node)], isUsable: (name) => name === node }),
    );
    if (why !== undefined)
      return isNodeSchedulable(found)
        ? `on its machine ${node}, ${why}`
        : `its machine ${node} is cordoned`;
  }
  const isTogether = pods.length > 1 || pods.some(({ nodes }) => nodes.length === 0);
  return isTogether
    ? trialObstacle(tryPlacement({ pods: pods.map(({ pod, nodes }) => pinnedTo(pod, nodes[0])) }))
    : undefined;
}

/** The open nodes with space for the volume, those without taints and with the most space first. */
export function nodesWithSpace(view: ObjectView, { storage }: ReplicatedClaim): readonly string[] {
  const promised = promisedStorage(view);
  const offers = view.list('Node').flatMap((node) => {
    const leftBytes = freeGeoBytes(node, promised) ?? 0;
    const fits = leftBytes >= reservedBytes(storageBytes({ storage }));
    const isTainted =
      node.spec?.taints?.some(({ effect }) => effect !== 'PreferNoSchedule') === true;
    return isNodeSchedulable(node) && fits
      ? [{ name: node.metadata.name, leftBytes, isTainted }]
      : [];
  });
  return offers
    .sort((a, b) => Number(a.isTainted) - Number(b.isTainted) || b.leftBytes - a.leftBytes)
    .map(({ name }) => name);
}

/** A node with space on which the claim's pods could run, preferably beside their other volumes. */
export function nodeForStandby(
  sources: StandbySources,
  primary: PrimaryRecord,
  name: string,
  besides?: string,
): string | undefined {
  const pods = writerPods(sources, primary).filter((pod) => claimNamesOf(pod).includes(name));
  const partners = pods.flatMap((pod) => nodesOfVolumes(sources.view, primary, pod));
  return nodesWithSpace(sources.view, replicatedClaim(primary, name)!)
    .filter((node) => node !== besides)
    .toSorted((a, b) => Number(partners.includes(b)) - Number(partners.includes(a)))
    .slice(0, TRIALS_LIMIT)
    .find((node) => fitsOn(sources, pods, node));
}

const fitsOn = ({ tryPlacement }: StandbySources, pods: readonly Pod[], node: string): boolean =>
  trialObstacle(
    tryPlacement({
      pods: pods.map((pod) => pinnedTo(pod, node)),
      isUsable: (name) => name === node,
    }),
  ) === undefined;

/** The claims whose volume here is on a node that could not run their pods. */
export function misplacedClaims(
  sources: StandbySources,
  primary: PrimaryRecord,
): readonly string[] {
  const { view } = sources;
  const writers = writerPods(sources, primary);
  return Object.entries(primary.claims).flatMap(([name, { id }]) => {
    const volume = view.get('PersistentVolume', '', id);
    const node = volume && nodeOfGeoVolume(volume);
    if (node === undefined) return [];
    const pods = writers.filter((pod) => claimNamesOf(pod).includes(name));
    // Of volumes that are apart, all but the first move.
    const isApart = pods.some((pod) => nodesOfVolumes(view, primary, pod)[0] !== node);
    return isApart || !isNodeReady(view.get('Node', '', node) ?? {}) || !fitsOn(sources, pods, node)
      ? name
      : [];
  });
}
