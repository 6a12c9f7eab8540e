// The scheduler's state while one batch of pods is decided: each node's free resources, and what earlier decisions have
// taken.

import type { Random } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { createJobReservations, type JobReservations } from './batch/reservations.ts';
import { ownedBy, type Counts } from './affinity/pod-counts.ts';
import { batchAffinity } from './affinity/affinity-and-topology-spread.ts';
import type { BatchAffinity, AffinityRules } from './affinity/affinity-and-topology-spread.ts';
import type { PendingPod } from './demand.ts';
import { createDeviceChoices, type DeviceChoices } from './devices/device-choice.ts';
import { refusedByTraits, type ZoneTraits } from './filters.ts';
import type { Reserved } from './preemption.ts';
import type { Ranking } from './ranking.ts';
import type { Tally } from './reasons.ts';
import { openNodeState, type OpenNodeState, type NodeState } from './node-state.ts';
import { createVolumeChoices, type VolumeChoices } from './volume-choice.ts';
import { positionsOf, type ClusterView } from './cluster-view.ts';

/** The live pods of one group, with the placements of this batch. */
export interface Neighbours {
  readonly onNode: (node: string) => number;
  /**
   * The number of nodes that have a pod of the group. A node with both a running pod and a pod placed in this batch is
   * counted twice.
   */
  readonly nodes: () => number;
  /** The number of the group's pods in each failure domain. */
  readonly inDomain: ReadonlyMap<string, number>;
  readonly add: (node: string, domain: string, pods: number) => void;
}

export interface RankedDomain {
  /** The failure domain. */
  readonly domain: string;
  /** Any node of the domain; they are all equivalent for topology rules. */
  readonly sample: OpenNodeState;
  readonly ranking: Ranking;
}

/** The scheduling state shared by pods with the same resource demand and spreading group. */
export interface Alike {
  /** The affinity and spread rules that apply; undefined if there are none. */
  readonly rules: AffinityRules | undefined;
  /** The refusal reasons, set once no node is left: later identical pods cannot be placed in this batch either. */
  reasons: Tally | undefined;
  /**
   * The number of placements in the batch when `reasons` was set. With affinity or spread rules, a later placement may
   * make the pod schedulable.
   */
  refusedAt: number;
  /** Set once no victims for preemption were found. */
  isHopeless: boolean;
}

export interface Batch {
  readonly view: ClusterView;
  readonly zone: ZoneTraits;
  /** The states of all nodes. They are created on first use, and most batches need only a few: see `nodeStateAt`. */
  readonly nodeStates: readonly OpenNodeState[];
  readonly nodeStateAt: (position: number) => OpenNodeState;
  readonly neighboursOf: (group: string) => Neighbours;
  readonly volumes: VolumeChoices;
  readonly devices: DeviceChoices;
  readonly affinity: BatchAffinity;
  readonly random: Random;
  /** The shared scheduling state of identical pods, keyed by their `likeness`. */
  readonly known: Map<string, Alike>;
  /** The node rankings, keyed by pod demand and by the topology keys that divide the nodes into domains. */
  readonly ranked: Map<string, readonly RankedDomain[]>;
  readonly nodeStateOf: (node: string) => OpenNodeState | undefined;
  /** Whether all pods are bound or none. */
  readonly isGang: boolean;
  /** The nodes that got a pod in this batch. */
  readonly taken: Set<NodeState>;
  /** Capacity reserved for nominated pods, which less important pods do not get, and for pods placed in this batch. */
  readonly reserved: Map<NodeState, Reserved>;
  readonly reservations: JobReservations;
  /** The running pods that were chosen for preemption. */
  readonly victims: Set<Stored<'Pod'>>;
  placed: number;
  /** The number of pods to decide. */
  readonly size: number;
  /** How many times a node was examined for a pod, which is the cost of this batch so far. */
  examined: number;
}

const count = (map: Map<string, number>, key: string, more: number): void => {
  map.set(key, (map.get(key) ?? 0) + more);
};

function neighboursIn(running: Counts, domainOf: (node: string) => string | undefined): Neighbours {
  const placed = new Map<string, number>();
  const inDomain = new Map<string, number>();
  for (const [node, pods] of running) {
    const domain = domainOf(node);
    if (domain !== undefined) count(inDomain, domain, pods);
  }
  return {
    onNode: (node) => (running.get(node) ?? 0) + (placed.get(node) ?? 0),
    nodes: () => running.size + placed.size,
    inDomain,
    add: (node, domain, pods) => {
      count(placed, node, pods);
      count(inDomain, domain, pods);
    },
  };
}

export function openBatch(
  view: ClusterView,
  pods: readonly PendingPod[],
  random: Random,
  isGang = false,
): Batch {
  const { nodes, positions = positionsOf(nodes) } = view;
  const opened = new Map<number, OpenNodeState>();
  const nodeStateAt = (at: number): OpenNodeState => {
    if (!opened.has(at)) opened.set(at, openNodeState(nodes[at]!, at));
    return opened.get(at)!;
  };
  const nodeStateOf = (node: string): OpenNodeState | undefined =>
    positions.has(node) ? nodeStateAt(positions.get(node)!) : undefined;
  let all: readonly OpenNodeState[] | undefined;
  const nodeStates = (): readonly OpenNodeState[] =>
    (all ??= nodes.map((_, at) => nodeStateAt(at)));
  const groups = new Map<string, Neighbours>();
  const neighboursOf = (group: string): Neighbours =>
    groups.getOrInsertComputed(group, () => {
      const running = view.podCounts.count(ownedBy(group));
      return neighboursIn(running, (node) => nodeStateOf(node)?.node.traits.domain);
    });
  const offersOtherDrivers = view.nodes.some(({ traits }) => traits.offersOtherDriver);
  const isReady = (node: string): boolean => nodeStateOf(node)?.node.traits.isReady === true;
  const volumes = createVolumeChoices(view.storage, isReady);
  const affinity = batchAffinity(
    view.podCounts,
    view.labelsOfNamespace,
    { nodeStates, nodeStateOf },
    pods,
  );
  return {
    view,
    zone: { offersOtherDrivers },
    get nodeStates() {
      return nodeStates();
    },
    nodeStateAt,
    neighboursOf,
    volumes,
    devices: createDeviceChoices(view.devices),
    affinity,
    random,
    known: new Map(),
    ranked: new Map(),
    nodeStateOf,
    isGang,
    taken: new Set(),
    reserved: new Map(),
    reservations: createJobReservations(
      view,
      view.nominated.map(({ pod }) => pod),
    ),
    victims: new Set(),
    placed: 0,
    size: pods.length,
    examined: 0,
  };
}

/** Refusals that do not depend on free resources. */
export function refusedPermanently(
  batch: Batch,
  pending: PendingPod,
  { node }: OpenNodeState,
): string | undefined {
  batch.examined += 1;
  return (
    refusedByTraits(pending.demand, node.traits, batch.zone) ??
    batch.volumes.refuses(pending, node) ??
    batch.devices.refuses(pending, node)
  );
}

/** Records the reservation. Returns whether it is new. */
export function note(batch: Batch, { pod, demand }: PendingPod, nodeState: OpenNodeState): boolean {
  const uid = pod.metadata.uid;
  const others = batch.reserved.get(nodeState) ?? [];
  if (others.some((one) => one.uid === uid)) return false;
  batch.reserved.set(nodeState, [...others, { uid, allocation: demand.allocation }]);
  return true;
}

export function reserve(batch: Batch, pending: PendingPod, nodeState: OpenNodeState): void {
  if (note(batch, pending, nodeState)) nodeState.take(pending.demand.allocation);
}
