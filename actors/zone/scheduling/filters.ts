// The scheduler's filters: which nodes can take a pod, or the first reason why not, in Kubernetes' words.

import type { Taint } from 'kubernetes-types/core/v1.d.ts';
import { PORTS_TAKEN } from '../../kinds/pod/host-ports.ts';
import { tolerates } from '../../kinds/pod/tolerations.ts';
import { EMBEDDED_DRIVER, type NodeTraits } from './cluster-view.ts';
import type { Demand } from './demand.ts';
import { matchesNodeSelector } from '../../kinds/pod/node-affinity.ts';
import type { NodeState } from './node-state.ts';

/** Facts about the whole zone that the filters need. */
export interface ZoneTraits {
  /** Whether any node has a driver other than the built-in `process` driver. */
  readonly offersOtherDrivers: boolean;
}

type TraitFilter = (demand: Demand, node: NodeTraits, zone: ZoneTraits) => string | undefined;

/** Pods of a DaemonSet tolerate this taint, so they also come to a cordoned node. */
export const CORDON: Taint = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };

const notCordoned: TraitFilter = ({ tolerations }, { isCordoned }) =>
  isCordoned && !tolerations.some((toleration) => tolerates(toleration, CORDON))
    ? 'node(s) were unschedulable'
    : undefined;

const toleratesTaints: TraitFilter = ({ tolerations }, { taints }) => {
  const taint = taints.find(
    (taint) =>
      taint.effect !== 'PreferNoSchedule' &&
      !tolerations.some((toleration) => tolerates(toleration, taint)),
  );
  return taint && `node(s) had untolerated taint {${taint.key}: ${taint.value ?? ''}}`;
};

const isReady: TraitFilter = (_demand, node) =>
  node.isReady ? undefined : 'node(s) were not ready';

/** Whether the pod's node selector and required node affinity allow this node. */
export const matchesSelectors = (
  { nodeSelector, required }: Demand,
  node: Pick<NodeTraits, 'name' | 'labels'>,
): boolean =>
  Object.entries(nodeSelector).every(([key, value]) => node.labels[key] === value) &&
  matchesNodeSelector(required, node);

const isSelected: TraitFilter = (demand, node) =>
  matchesSelectors(demand, node) ? undefined : "node(s) didn't match Pod's node affinity/selector";

const hasDriver: TraitFilter = ({ handler }, { drivers, offersOtherDriver }, zone) => {
  if (handler !== undefined) {
    // Only the container engine knows its runtime handlers, so any other handler passes this filter. The engine refuses
    // unknown handlers.
    const isEngines = handler !== EMBEDDED_DRIVER && offersOtherDriver;
    const isOffered = drivers.has(handler) || isEngines;
    return isOffered ? undefined : `node(s) didn't offer the driver ${handler}`;
  }
  // A pod that names no driver expects an image. It runs as a process only if the zone has no other driver.
  return offersOtherDriver || !zone.offersOtherDrivers
    ? undefined
    : `node(s) only offered the driver ${EMBEDDED_DRIVER}`;
};

const TRAIT_FILTERS = [notCordoned, toleratesTaints, isReady, isSelected, hasDriver];

/** Why a node cannot run the pod, regardless of other placements. */
export function refusedByTraits(
  demand: Demand,
  node: NodeTraits,
  zone: ZoneTraits,
): string | undefined {
  for (const filter of TRAIT_FILTERS) {
    const reason = filter(demand, node, zone);
    if (reason !== undefined) return reason;
  }
  return undefined;
}

/** Why the remaining resources of a node are not enough; a resource that the pod does not request is never missing. */
export function refusedByResources(
  { allocation }: Demand,
  nodeState: NodeState,
): string | undefined {
  const { cpuMillis, memoryBytes, storageBytes = 0, others, hostPorts } = allocation;
  if (nodeState.pods < 1) return 'Too many pods';
  if (cpuMillis > 0 && cpuMillis > nodeState.cpuMillis) return 'Insufficient cpu';
  if (memoryBytes > 0 && memoryBytes > nodeState.memoryBytes) return 'Insufficient memory';
  if (storageBytes > 0 && storageBytes > nodeState.storageBytes)
    return 'Insufficient ephemeral-storage';
  for (const name in others) {
    if (others[name]! > nodeState.leftOf(name)) return `Insufficient ${name}`;
  }
  return nodeState.arePortsFree(hostPorts) ? undefined : PORTS_TAKEN;
}
