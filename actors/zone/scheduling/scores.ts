// The scheduler's scores: how well a node that passed the filters suits a pod. More is better.

import { tolerates } from '../../kinds/pod/tolerations.ts';
import type { NodeView } from './cluster-view.ts';
import type { Demand } from './demand.ts';
import { matchesTerm } from '../../kinds/pod/node-affinity.ts';
import type { NodeState } from './node-state.ts';

/**
 * The score penalty for each pod of the same group in the same failure domain. It is large enough that fuller nodes in
 * another domain are preferred.
 */
export const DOMAIN_POINTS = 300;
/** The additional score penalty for each pod of the same group on the same node. */
export const NODE_POINTS = 100;
const FREE_POINTS = 100;
const SKEW_POINTS = 50;
const LOAD_POINTS = 50;
/** A pod's explicit preferences, for nodes or for other pods, outweigh all default scores. */
export const PREFERENCE_POINTS = 5_000;
const TAINT_POINTS = 100;
const IMAGE_POINTS = 100;
/** A node gets all of `IMAGE_POINTS` if it already has this many image bytes per container of the pod. */
const LARGE_IMAGE_BYTES = 1_000_000_000;

/** The part of the score that stays the same during a batch: preferences, soft taints, images, load. */
export function traitPoints(demand: Demand, { traits, load }: NodeView): number {
  const total = demand.preferred.reduce((sum, { weight }) => sum + weight, 0);
  const won = demand.preferred
    .filter(({ preference }) => matchesTerm(preference, traits))
    .reduce((sum, { weight }) => sum + weight, 0);
  const unwelcome = traits.taints.filter(
    (taint) =>
      taint.effect === 'PreferNoSchedule' &&
      !demand.tolerations.some((toleration) => tolerates(toleration, taint)),
  ).length;
  const images = demand.images.reduce((sum, image) => sum + traits.imageBytes(image), 0);
  const used = load();
  const busy = used === undefined ? 0 : Math.max(used.cpu, used.memory);
  return (
    (total === 0 ? 0 : (PREFERENCE_POINTS * won) / total) -
    TAINT_POINTS * unwelcome +
    IMAGE_POINTS * Math.min(1, images / (LARGE_IMAGE_BYTES * demand.images.length || 1)) -
    LOAD_POINTS * Math.min(1, Math.max(0, busy))
  );
}

const fraction = (left: number, total: number): number => (total <= 0 ? 0 : left / total);

/** The part of the score for remaining resources: higher when much is left, and about equally much of each. */
export function resourcePoints({ allocation }: Demand, nodeState: NodeState): number {
  const { allocatable } = nodeState.node.traits;
  const cpu = fraction(nodeState.cpuMillis - allocation.cpuMillis, allocatable.cpuMillis);
  const memory = fraction(nodeState.memoryBytes - allocation.memoryBytes, allocatable.memoryBytes);
  const pods = fraction(nodeState.pods - 1, allocatable.pods);
  return (FREE_POINTS * (cpu + memory + pods)) / 3 - SKEW_POINTS * Math.abs(cpu - memory);
}
