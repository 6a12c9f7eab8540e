// Which machines keep the images of a workload in advance, so that a failover needs no registry. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import { isNodeSchedulable } from '../../kinds/core/node-status.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { hash32 } from '../../kinds/values/stable-hash.ts';
import { charterOf } from '../federation/charter.ts';
import { primaryOf, replicatedClaim } from '../federation/primary-record.ts';
import type { ObjectView } from '../objects.ts';
import { samplePods } from '../replication/sample-pods.ts';
import { allowsNode } from '../scheduling/allowed-nodes.ts';
import { nodesWithReplicas } from '../storage/replicated-volumes.ts';
import { goalOf, SURVIVE } from '../storage/survival-goal.ts';
import { claimNamesOf, nodeOfLocalVolume } from '../storage/volume-claims.ts';
import { hasEngine } from './node-images.ts';

type Pod = Stored<'Pod'>;
type Records = Pick<StoreView, 'get'>;

/** So many machines of a zone keep the images of a pod that can run anywhere. The others get them from these. */
const KEEPERS = 3;

/** The nodes of this zone that have a replica or a standby of the pod's volumes. */
function nodesWithData(view: ObjectView, records: Records, pod: Pod): readonly string[] {
  const { namespace } = pod.metadata;
  return claimNamesOf(pod).flatMap((name) => {
    const id =
      replicatedClaim(primaryOf(records, namespace), name)?.id ??
      view.get('PersistentVolumeClaim', namespace, name)?.spec?.volumeName;
    const volume = view.get('PersistentVolume', '', id ?? '');
    return volume === undefined ? [] : (nodeOfLocalVolume(volume) ?? nodesWithReplicas(volume));
  });
}

/** `isFull` leaves out light peers, which do not know the workloads. */
function keepersOf(
  view: ObjectView,
  records: Records,
  pod: Pod,
  isFull: (node: string) => boolean,
): readonly string[] {
  const { namespace, name } = pod.metadata;
  const withData = nodesWithData(view, records, pod);
  const isReplicated = claimNamesOf(pod).some((claim) =>
    replicatedClaim(primaryOf(records, namespace), claim),
  );
  if (withData.length > 0 || isReplicated || goalOf(view, namespace) === undefined) return withData;
  return view
    .list('Node')
    .filter(
      (node) =>
        isNodeSchedulable(node) &&
        hasEngine(node) &&
        allowsNode(pod, node) &&
        isFull(node.metadata.name),
    )
    .map(({ metadata }) => metadata.name)
    .toSorted((a, b) => hash32(`${namespace}/${name}/${a}`) - hash32(`${namespace}/${name}/${b}`))
    .slice(0, KEEPERS);
}

/** The namespaces that have a survival goal, or a standby. */
export const protectedNamespaces = (view: ObjectView, records: Records): readonly string[] => [
  ...new Set([
    ...view.listContaining('Namespace', [`"${SURVIVE}"`]).map(({ metadata }) => metadata.name),
    ...Object.keys(charterOf(records)?.namespaces ?? {}).filter((name) => primaryOf(records, name)),
  ]),
];

/** The sample pods whose images the node keeps. */
export const podsKeptOn = (
  view: ObjectView,
  records: Records,
  node: string,
  isFull: (node: string) => boolean,
): readonly Pod[] =>
  protectedNamespaces(view, records)
    .flatMap((namespace) => samplePods(view, namespace))
    .filter((pod) => keepersOf(view, records, pod, isFull).includes(node));
