// Preemption: chooses the victims for a more important pod that found no node. They are on one node, as few and as
// unimportant as possible, and violate a disruption budget only if nothing else helps. Kubernetes uses the same order.

import { insufficientResources } from '../../objects/scheduling/allocation.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isMirror } from '../../kinds/pod/mirror-pod.ts';
import { parseTimestamp } from '../../kinds/meta/meta.ts';
import { podRequests, type PodAllocation } from '../../kinds/pod/pod-requests.ts';
import { isPodTerminating } from '../../kinds/pod/pod-status.ts';
import type { ClusterView } from './cluster-view.ts';
import { wholeGangs } from './batch/gangs.ts';
import type { PendingPod } from './demand.ts';
import { firmnessOf, rankOf } from './priority.ts';
import type { NodeState } from './node-state.ts';

type Pod = Stored<'Pod'>;

/** The most nodes that are searched for victims for one pod; in a larger zone, a random part of it. */
const NODES_LIMIT = 500;
/** Pods that will terminate within this time are waited for. */
const TERMINATION_WAIT_MS = 60_000;
/** A pod that still exists this long after its termination deadline is stuck. */
const STUCK_MS = 60_000;
/** The maximum number of pods to preempt at once; if more must go, the rest follows with the next decision. */
export const VICTIMS_LIMIT = 40;

/** The node on which a waiting pod will have capacity. */
export interface Nomination {
  readonly nodeState: NodeState;
  /** The pods to preempt; none if it is enough to wait for pods that are already terminating. */
  readonly victims: readonly Pod[];
}

/** The capacity of a node that is reserved for the pods nominated to it. */
export type Reserved = readonly { readonly uid: string; readonly allocation: PodAllocation }[];

export interface Search {
  readonly view: ClusterView;
  /** The nodes that only lack capacity, or are refused because of the pods on them. */
  readonly nodeStates: readonly NodeState[];
  /** Whether a pod is already the victim of another pod, and so is as good as gone. */
  readonly isVictim: (pod: Pod) => boolean;
  readonly reservedOn: (nodeState: NodeState) => Reserved;
  /** Whether a running pod may be preempted for the waiting one. */
  readonly yields: (pod: Pod) => boolean;
  /** Whether to wait for a running pod to finish by itself instead of preempting it. */
  readonly passes: (pod: Pod) => boolean;
  /** Whether the pod's affinity and spread rules would allow this node if these pods were gone. */
  readonly suits: (nodeState: NodeState, gone: readonly Pod[]) => boolean;
}

interface Candidate extends Nomination {
  /** From the most to the least significant criterion; lower is better. */
  readonly cost: readonly number[];
}

export const mayEndOthers = ({ spec }: Pod): boolean => spec?.preemptionPolicy !== 'Never';

/** Whether the pod may preempt any pod at all. This nearly always compares a single number. */
export const mayPreempt = ({ podCounts }: ClusterView, { pod }: PendingPod): boolean =>
  rankOf(pod) > podCounts.lowestFirmness() && mayEndOthers(pod);

/** What is needed to evaluate a node, regardless of which pods may be preempted. */
export type CapacitySearch = Pick<Search, 'view' | 'isVictim' | 'reservedOn' | 'suits'>;

/**
 * The pod's nominated node, as long as the pods terminating there free enough capacity. However long they take, the
 * node is not given up for another one, where more pods would have to be preempted.
 */
export function keptNomination(
  search: CapacitySearch,
  pending: PendingPod,
  nodeState: NodeState,
): Nomination | undefined {
  const { tenants, fitsBeside } = capacityOn(search, pending, nodeState);
  const staying = tenants.filter(
    (pod) => !search.isVictim(pod) && (!isPodTerminating(pod) || isStuck(pod, search.view.nowMs)),
  );
  return fitsBeside(staying) ? { nodeState, victims: [] } : undefined;
}

const endsAtMs = ({ metadata }: Pod): number => parseTimestamp(metadata.deletionTimestamp) ?? 0;

const isStuck = (pod: Pod, nowMs: number): boolean => endsAtMs(pod) + STUCK_MS < nowMs;

interface NodeCapacity {
  readonly tenants: readonly Pod[];
  /** Whether the pending pod would fit on the node if only the pods in `staying` remained. */
  readonly fitsBeside: (staying: readonly Pod[]) => boolean;
}

function capacityOn(
  search: CapacitySearch,
  pending: PendingPod,
  nodeState: NodeState,
): NodeCapacity {
  const { traits, node } = nodeState.node;
  const tenants = search.view.podsOn(traits.name);
  const reserved = search
    .reservedOn(nodeState)
    .filter(({ uid }) => uid !== pending.pod.metadata.uid);
  const fitsBeside = (staying: readonly Pod[]): boolean => {
    const held = [
      ...staying.map((pod) => [pod.metadata.uid, podRequests(pod)] as const),
      ...reserved.map(({ uid, allocation }) => [uid, allocation] as const),
    ];
    const hasCapacity =
      insufficientResources(node, Object.fromEntries(held), [pending.demand.allocation]).length ===
      0;
    const isGone = (pod: Pod): boolean => !staying.includes(pod);
    return hasCapacity && search.suits(nodeState, tenants.filter(isGone));
  };
  return { tenants, fitsBeside };
}

export function findNomination(search: Search, pending: PendingPod): Nomination | undefined {
  const { view } = search;
  const allowed = allowance(search);
  let best: Candidate | undefined;
  for (const nodeState of search.nodeStates.slice(0, NODES_LIMIT)) {
    const found = candidateOn(search, pending, nodeState, allowed);
    if (found === undefined || (best !== undefined && !isCheaper(found, best))) continue;
    best = found;
    if (best.victims.length === 0) break;
  }
  return best && { nodeState: best.nodeState, victims: firstOf(view, best.victims) };
}

/** At most as many victims as may be preempted at once, but always whole gangs. */
const firstOf = (view: ClusterView, victims: readonly Pod[]): readonly Pod[] =>
  victims.length <= VICTIMS_LIMIT ? victims : wholeGangs(view, victims.slice(0, VICTIMS_LIMIT));

function candidateOn(
  search: Search,
  pending: PendingPod,
  nodeState: NodeState,
  allowed: Allowance,
): Candidate | undefined {
  const { view } = search;
  const { tenants, fitsBeside } = capacityOn(search, pending, nodeState);
  const isLeaving = (pod: Pod): boolean =>
    search.isVictim(pod) ||
    search.passes(pod) ||
    (isPodTerminating(pod) &&
      endsAtMs(pod) <= view.nowMs + TERMINATION_WAIT_MS &&
      !isStuck(pod, view.nowMs));
  const others = tenants.filter((pod) => !isLeaving(pod));
  if (fitsBeside(others)) return { nodeState, victims: [], cost: [] };
  const isLesser = (pod: Pod): boolean =>
    !isPodTerminating(pod) && !isMirror(pod) && search.yields(pod);
  const lesser = others.filter(isLesser).sort(byImportance);
  let staying = others.filter((pod) => !isLesser(pod));
  if (lesser.length === 0 || !fitsBeside(staying)) return undefined;
  const isProtected = protectedBy(view, allowed, lesser);
  const victims: Pod[] = [];
  for (const pod of [...lesser.filter(isProtected), ...lesser.filter((one) => !isProtected(one))]) {
    if (fitsBeside([...staying, pod])) staying = [...staying, pod];
    else victims.push(pod);
  }
  const all = wholeGangs(view, victims)
    .filter((pod) => !search.isVictim(pod))
    .sort(byImportance);
  const isProtectedElsewhere = protectedBy(
    view,
    allowed,
    all.filter((pod) => !tenants.includes(pod)),
  );
  const cost = costOf(all, (pod) => isProtected(pod) || isProtectedElsewhere(pod));
  return { nodeState, victims: all, cost };
}

/** The most important first: by priority, then yielding Jobs after other pods, then the longest running. */
const byImportance = (a: Pod, b: Pod): number =>
  firmnessOf(b) - firmnessOf(a) || startedMs(a) - startedMs(b);

const startedMs = ({ status, metadata }: Pod): number =>
  parseTimestamp(status?.startTime ?? metadata.creationTimestamp) ?? 0;

/** How many pods of a budget may be disrupted now. */
type Allowance = (budget: Stored<'PodDisruptionBudget'>) => number;

/**
 * A PodDisruptionBudget's status is slightly stale: pods may have ended since, and this batch may have chosen victims.
 */
function allowance({ view, isVictim }: Search): Allowance {
  const known = new Map<unknown, number>();
  return (budget) => {
    const { disruptionsAllowed = 0, desiredHealthy = 0 } = budget.status ?? {};
    return known.getOrInsertComputed(budget, () =>
      Math.min(
        disruptionsAllowed,
        view.healthyOf(budget).filter((pod) => !isVictim(pod)).length - desiredHealthy,
      ),
    );
  };
}

/**
 * Finds the pods whose preemption would violate a disruption budget, if the more important ones are preempted as well.
 */
function protectedBy(
  view: ClusterView,
  allowed: Allowance,
  pods: readonly Pod[],
): (pod: Pod) => boolean {
  const left = new Map<unknown, number>();
  const found = new Set<Pod>();
  for (const pod of pods) {
    for (const budget of view.budgetsOf(pod)) {
      if (budget.status?.disruptedPods?.[pod.metadata.name] !== undefined) continue;
      const after = (left.get(budget) ?? allowed(budget)) - 1;
      left.set(budget, after);
      if (after < 0) found.add(pod);
    }
  }
  return (pod) => found.has(pod);
}

/**
 * The base cost of each victim. It exceeds any priority difference, so fewer victims are preferred over less important
 * victims.
 */
const VICTIM_COST = 2 ** 31;

const costOf = (victims: readonly Pod[], isProtected: (pod: Pod) => boolean): readonly number[] => [
  victims.filter(isProtected).length,
  firmnessOf(victims[0]!),
  victims.reduce((sum, pod) => sum + firmnessOf(pod) + VICTIM_COST, 0),
  // Prefer the node whose most important victim started most recently.
  -startedMs(victims[0]!),
];

function isCheaper(one: Candidate, other: Candidate): boolean {
  if (one.victims.length === 0) return true;
  const at = one.cost.findIndex((cost, i) => cost !== other.cost[i]);
  return at !== -1 && one.cost[at]! < other.cost[at]!;
}
