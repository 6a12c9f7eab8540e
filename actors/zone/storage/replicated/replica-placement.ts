// Chooses the machines for the replicas of a replicated volume, and says why other machines do not qualify. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import { isNodeSchedulable } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { localCapacityBytes, promisedStorage } from '../../../objects/storage/local-storage.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  nodesWithReplicas,
  REPLICAS_MISSING_KEY,
  replicationAddress,
} from '../../../objects/storage/replicated-volumes.ts';
import { allVolumeReplicas } from '../../../objects/storage/volume-replicas.ts';
import { allowsNode } from '../../../objects/scheduling/allowed-nodes.ts';
import {
  expectedUsers,
  relatedClaims,
  projectClaims,
} from '../../../objects/storage/claim-users.ts';
import { localVolumeName } from '../../../objects/storage/volume-claims.ts';
import { NEW_VOLUME_OF } from '../../../objects/storage/volume-moves.ts';

/** The label of machines that fail together, such as those of one rack or building. */
const FAILURE_DOMAIN = 'topology.kubernetes.io/zone';
/** A message names at most this many machines. */
const NAMED_LIMIT = 5;

export interface ReplicaCandidates {
  /** The nodes that can host a replica, the best first. */
  readonly nodes: readonly string[];
  /** Why the remaining nodes cannot host a replica; empty if all nodes can. */
  readonly others: string;
}

/**
 * The space left for replicas on a node. Snapshots use space without an object that shows it: a snapshot's first
 * replica shares the space of its volume, and the second needs its own.
 */
export function freeStorage(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: StoreView,
): (node: Stored<'Node'>) => number {
  const promised = promisedStorage(view);
  for (const [name, { replicas }] of allVolumeReplicas(records)) {
    const second = replicas.copies.at(-1)!.node;
    if (view.get('PersistentVolume', '', name) !== undefined) continue;
    promised.set(second, (promised.get(second) ?? 0) + replicas.sizeBytes);
  }
  return (node) => (localCapacityBytes(node) ?? 0) - (promised.get(node.metadata.name) ?? 0);
}

/** How well a node suits a replica of the claim: its pods must be able to run there, with their other volumes. */
export function suitabilityFor(
  view: ObjectView,
  namespace: string,
  claim: string,
): (node: Stored<'Node'>) => number {
  const { annotations } = view.get('PersistentVolumeClaim', namespace, claim)?.metadata ?? {};
  const original = annotations?.[NEW_VOLUME_OF] ?? claim;
  const pods = expectedUsers(view, namespace, [original]);
  const nodesOf = (names: readonly string[]): readonly string[] =>
    names
      .filter((name) => name !== claim)
      .flatMap((name) => view.get('PersistentVolumeClaim', namespace, name) ?? [])
      .flatMap(
        (one) =>
          view.get('PersistentVolume', '', one.spec?.volumeName ?? localVolumeName(one)) ?? [],
      )
      .flatMap(nodesWithReplicas);
  const partners = nodesOf(relatedClaims(view, namespace, [claim], () => true));
  // A project whose replicas are on one machine fails over as a whole.
  const ofProject = projectClaims(view, namespace, original);
  const converted = view
    .list('PersistentVolumeClaim', namespace)
    .filter(({ metadata }) => ofProject.includes(metadata.annotations?.[NEW_VOLUME_OF] ?? ''))
    .map(({ metadata }) => metadata.name);
  const neighbours = nodesOf([...ofProject, ...converted]);
  return (node) =>
    4 * Number(partners.includes(node.metadata.name)) +
    Number(neighbours.includes(node.metadata.name)) +
    2 * Number(pods.every((pod) => allowsNode(pod, node)));
}

/**
 * Finds the nodes that can host a volume replica. `besides` is the node that has, or is about to get, the first
 * replica.
 */
export function replicaCandidates(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: StoreView,
  sizeBytes: number,
  besides: string,
  suitability: (node: Stored<'Node'>) => number = () => 0,
): ReplicaCandidates {
  const freeOn = freeStorage(view, records);
  const domainOf = (node: Stored<'Node'> | undefined): string | undefined =>
    node?.metadata.labels?.[FAILURE_DOMAIN];
  const first = domainOf(view.get('Node', '', besides));
  const offers: {
    readonly name: string;
    readonly suits: number;
    readonly isApart: boolean;
    readonly leftBytes: number;
  }[] = [];
  const reasons: string[] = [];
  for (const node of view.list('Node')) {
    const name = node.metadata.name;
    if (name === besides) continue;
    const leftBytes = freeOn(node);
    const why = obstacle(node, leftBytes >= sizeBytes);
    if (why === undefined)
      offers.push({ name, suits: suitability(node), isApart: domainOf(node) !== first, leftBytes });
    else reasons.push(`${name}: ${why}`);
  }
  offers.sort(
    (a, b) =>
      b.suits - a.suits || Number(b.isApart) - Number(a.isApart) || b.leftBytes - a.leftBytes,
  );
  const more = reasons.length > NAMED_LIMIT ? [`and ${reasons.length - NAMED_LIMIT} more`] : [];
  return {
    nodes: offers.map(({ name }) => name),
    others: [...reasons.slice(0, NAMED_LIMIT), ...more].join('; '),
  };
}

/** Why a node cannot host a new replica; undefined when it can. */
export function obstacle(node: Stored<'Node'>, hasSpace: boolean): string | undefined {
  if (!isNodeSchedulable(node)) return 'it is not ready, or cordoned';
  if (replicationAddress(node) === undefined) {
    return (
      node.metadata.annotations?.[REPLICAS_MISSING_KEY] ??
      'it does not report support for volume replicas'
    );
  }
  return hasSpace ? undefined : 'it does not have enough free storage';
}
