// Chooses which pods give way to a more important one that found no node: on one node, as few and unimportant ones as
// will do, and against a disruption budget only where nothing else helps. Kubernetes chooses by the same order.

import { lackOfRoom } from '../../objects/scheduling/allocation.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isMirror } from '../../kinds/pod/mirror-pod.ts';
import { parseTimestamp } from '../../kinds/meta/meta.ts';
import type { PodAllocation } from '../../kinds/pod/pod-requests.ts';
import { podRequests } from '../../kinds/pod/pod-requests.ts';
import { isPodTerminating } from '../../kinds/pod/pod-status.ts';
import type { ClusterView } from './cluster-view.ts';
import { wholeGangs } from './batch/gangs.ts';
import type { PendingPod } from './demand.ts';
import { firmnessOf, rankOf } from './priority.ts';
import type { Seat } from './node-state.ts';

type Pod = Stored<'Pod'>;

/** The most nodes that are searched for victims for one pod; in a larger zone, a random part of it. */
const NODES_LIMIT = 500;
/** Pods that end within this time are waited for. */
const PATIENCE_MS = 60_000;
/** A pod that is still there so long after its time has come is stuck. */
const STUCK_MS = 60_000;
/** The most pods that are ended at once; if more must go, the rest follows with the next decision. */
export const VICTIMS_LIMIT = 40;

/** Where a waiting pod will have room. */
export interface Rescue {
  readonly seat: Seat;
  /** The pods that must end; none when it is enough to wait for those that end already. */
  readonly victims: readonly Pod[];
}

/** The room of a node for waiting pods that were told to go there. */
export type Reserved = readonly { readonly uid: string; readonly allocation: PodAllocation }[];

export interface Search {
  readonly view: ClusterView;
  /** The nodes that only lack room, or are refused because of the pods there. */
  readonly seats: readonly Seat[];
  /** Whether it was chosen for another pod, and so is as good as gone. */
  readonly isVictim: (pod: Pod) => boolean;
  readonly reservedOn: (seat: Seat) => Reserved;
  /** Whether a running pod may be ended for the waiting one. */
  readonly yields: (pod: Pod) => boolean;
  /** Whether a running pod is waited for, because it ends by itself. */
  readonly passes: (pod: Pod) => boolean;
  /** Whether the pod could be there for all that it says about others, if these were gone. */
  readonly suits: (seat: Seat, gone: readonly Pod[]) => boolean;
}

interface Candidate extends Rescue {
  /** From the most to the least weighty; lower is better. */
  readonly cost: readonly number[];
}

export const mayEndOthers = ({ spec }: Pod): boolean => spec?.preemptionPolicy !== 'Never';

/** Whether it may take the place of others at all. Nearly always a look at one number. */
export const mayPreempt = ({ census }: ClusterView, { pod }: PendingPod): boolean =>
  rankOf(pod) > census.lowestFirmness() && mayEndOthers(pod);

/** How a node is looked at, whoever may be ended there. */
export type RoomSearch = Pick<Search, 'view' | 'isVictim' | 'reservedOn' | 'suits'>;

/**
 * The node that was named for the pod before, as long as those that end there leave it enough. It is not given up for
 * another, where more would have to end, however long theirs takes.
 */
export function keptRescue(
  search: RoomSearch,
  pending: PendingPod,
  seat: Seat,
): Rescue | undefined {
  const { tenants, fitsBeside } = roomOn(search, pending, seat);
  const staying = tenants.filter(
    (pod) => !search.isVictim(pod) && (!isPodTerminating(pod) || isStuck(pod, search.view.nowMs)),
  );
  return fitsBeside(staying) ? { seat, victims: [] } : undefined;
}

const endsAtMs = ({ metadata }: Pod): number => parseTimestamp(metadata?.deletionTimestamp) ?? 0;

const isStuck = (pod: Pod, nowMs: number): boolean => endsAtMs(pod) + STUCK_MS < nowMs;

interface Room {
  readonly tenants: readonly Pod[];
  /** Whether the pod could be there if only these stayed. */
  readonly fitsBeside: (staying: readonly Pod[]) => boolean;
}

function roomOn(search: RoomSearch, pending: PendingPod, seat: Seat): Room {
  const { traits, node } = seat.node;
  const tenants = search.view.podsOn(traits.name);
  const reserved = search.reservedOn(seat).filter(({ uid }) => uid !== pending.pod.metadata?.uid);
  const fitsBeside = (staying: readonly Pod[]): boolean => {
    const held = [
      ...staying.map((pod) => [pod.metadata?.uid ?? '', podRequests(pod)] as const),
      ...reserved.map(({ uid, allocation }) => [uid, allocation] as const),
    ];
    const hasRoom =
      lackOfRoom(node, Object.fromEntries(held), [pending.demand.allocation]).length === 0;
    const isGone = (pod: Pod): boolean => !staying.includes(pod);
    return hasRoom && search.suits(seat, tenants.filter(isGone));
  };
  return { tenants, fitsBeside };
}

export function findRescue(search: Search, pending: PendingPod): Rescue | undefined {
  const { view } = search;
  const allowed = allowance(search);
  let best: Candidate | undefined;
  for (const seat of search.seats.slice(0, NODES_LIMIT)) {
    const found = candidateOn(search, pending, seat, allowed);
    if (found === undefined || (best !== undefined && !isCheaper(found, best))) continue;
    best = found;
    if (best.victims.length === 0) break;
  }
  return best && { seat: best.seat, victims: firstOf(view, best.victims) };
}

/** At most as many as may end at once, but whole gangs. */
const firstOf = (view: ClusterView, victims: readonly Pod[]): readonly Pod[] =>
  victims.length <= VICTIMS_LIMIT ? victims : wholeGangs(view, victims.slice(0, VICTIMS_LIMIT));

function candidateOn(
  search: Search,
  pending: PendingPod,
  seat: Seat,
  allowed: Allowance,
): Candidate | undefined {
  const { view } = search;
  const { tenants, fitsBeside } = roomOn(search, pending, seat);
  const isLeaving = (pod: Pod): boolean =>
    search.isVictim(pod) ||
    search.passes(pod) ||
    (isPodTerminating(pod) &&
      endsAtMs(pod) <= view.nowMs + PATIENCE_MS &&
      !isStuck(pod, view.nowMs));
  const others = tenants.filter((pod) => !isLeaving(pod));
  if (fitsBeside(others)) return { seat, victims: [], cost: [] };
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
  return { seat, victims: all, cost };
}

/** The most important first: by priority, Jobs that give way after others, then whoever runs longer. */
const byImportance = (a: Pod, b: Pod): number =>
  firmnessOf(b) - firmnessOf(a) || startedMs(a) - startedMs(b);

const startedMs = ({ status, metadata }: Pod): number =>
  parseTimestamp(status?.startTime ?? metadata?.creationTimestamp) ?? 0;

/** How many pods of a budget may end now. */
type Allowance = (budget: Stored<'PodDisruptionBudget'>) => number;

/** A budget's own count is a moment old: pods may have ended since, and others were chosen in this batch. */
function allowance({ view, isVictim }: Search): Allowance {
  const known = new Map<unknown, number>();
  return (budget) => {
    const { disruptionsAllowed = 0, desiredHealthy = 0 } = budget.status ?? {};
    const allowed =
      known.get(budget) ??
      Math.min(
        disruptionsAllowed,
        view.healthyOf(budget).filter((pod) => !isVictim(pod)).length - desiredHealthy,
      );
    known.set(budget, allowed);
    return allowed;
  };
}

/** Finds the pods whose end the disruption budgets do not allow, if the more important ones end as well. */
function protectedBy(
  view: ClusterView,
  allowed: Allowance,
  pods: readonly Pod[],
): (pod: Pod) => boolean {
  const left = new Map<unknown, number>();
  const found = new Set<Pod>();
  for (const pod of pods) {
    for (const budget of view.budgetsOf(pod)) {
      if (budget.status?.disruptedPods?.[pod.metadata?.name ?? ''] !== undefined) continue;
      const after = (left.get(budget) ?? allowed(budget)) - 1;
      left.set(budget, after);
      if (after < 0) found.add(pod);
    }
  }
  return (pod) => found.has(pod);
}

/** More than any difference of priorities, so that fewer victims are better than less important ones. */
const VICTIM_COST = 2 ** 31;

const costOf = (victims: readonly Pod[], isProtected: (pod: Pod) => boolean): readonly number[] => [
  victims.filter(isProtected).length,
  firmnessOf(victims[0]!),
  victims.reduce((sum, pod) => sum + firmnessOf(pod) + VICTIM_COST, 0),
  // The most important victim should have run for a short time only.
  -startedMs(victims[0]!),
];

function isCheaper(one: Candidate, other: Candidate): boolean {
  if (one.victims.length === 0) return true;
  const at = one.cost.findIndex((cost, i) => cost !== other.cost[i]);
  return at !== -1 && one.cost[at]! < other.cost[at]!;
}
