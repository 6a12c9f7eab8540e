// Decides whether a running pod would be clearly better off on another node, with the scheduler's own filters and
// scores.
//
//   the zone without the pod --> scores of its node and of all others --> the best node, if it wins by far
//
// Both sides are scored without the pod, so after a move the same comparison favours staying.

import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { PendingPod } from '../demand.ts';
import { appraise, type Appraisal } from './node-scores.ts';
import type { NodeState } from '../node-state.ts';
import { SETTLED_SECONDS } from './movable.ts';

export interface Move {
  readonly pod: Stored<'Pod'>;
  readonly from: string;
  readonly to: string;
  /** The reason, as a sentence without a full stop. */
  readonly why: string;
}

/** Another node must win by this many points, which is a quarter of an empty node's lead over a full one. */
const LEAST_GAIN = 25;

/** A node's load fluctuates and moves with the pod, so it may only count against a move. */
const worth = ({ preferences, spread, freeCapacity }: Appraisal): number =>
  preferences + spread + freeCapacity;

export function findMove(view: ClusterView, pending: PendingPod): Move | undefined {
  const from = pending.pod.spec?.nodeName ?? '';
  const appraisals = appraise(view, pending);
  const home = appraisals.find(({ nodeState }) => nodeState.node.traits.name === from);
  // Pods on a node that accepts no more pods are left to `drain`, or to the user who tainted it.
  if (home === undefined || home.isForGood) return undefined;
  const open = appraisals.filter(({ reason }) => reason === undefined);
  const best = open.reduce<Appraisal | undefined>(
    (top, one) => (top === undefined || worth(one) + one.load > worth(top) + top.load ? one : top),
    undefined,
  );
  if (best === undefined || best === home || !isSettled(best.nodeState, view.nowMs))
    return undefined;
  const gain = worth(best) - worth(home);
  const isWorthIt = gain >= LEAST_GAIN && gain + best.load - home.load >= LEAST_GAIN;
  if (home.reason === undefined && !isWorthIt) return undefined;
  return {
    pod: pending.pod,
    from,
    to: best.nodeState.node.traits.name,
    why: reasonFor(home, best),
  };
}

/** A node that has just joined may soon be gone again. */
function isSettled({ node }: NodeState, nowMs: number): boolean {
  const ready = findCondition(node.node.status?.conditions, 'Ready');
  const sinceMs = parseTimestamp(ready?.lastTransitionTime) ?? 0;
  return sinceMs + SETTLED_SECONDS * 1_000 <= nowMs;
}

function reasonFor(home: Appraisal, best: Appraisal): string {
  const [here, there] = [home, best].map(({ nodeState }) => nodeState.node.traits.name);
  if (home.reason !== undefined) return `it could not be scheduled on ${here} now: ${home.reason}`;
  const gains: readonly (readonly [number, string])[] = [
    [best.preferences - home.preferences, `${there} matches its preferences better than ${here}`],
    [best.spread - home.spread, `${here} runs more pods of the same owner than ${there}`],
    [
      best.freeCapacity - home.freeCapacity,
      `${here} is much fuller than ${there}: ${fullness(home, best)}`,
    ],
  ];
  return gains.reduce((top, one) => (one[0] > top[0] ? one : top))[1];
}

/** Describes how much of the scarcer resource is allocated. */
function fullness(home: Appraisal, best: Appraisal): string {
  const fractions = ({ nodeState }: Appraisal) => {
    const { allocatable } = nodeState.node.traits;
    return {
      CPU: 1 - nodeState.cpuMillis / allocatable.cpuMillis,
      memory: 1 - nodeState.memoryBytes / allocatable.memoryBytes,
    };
  };
  const here = fractions(home);
  const there = fractions(best);
  const name = here.CPU - there.CPU >= here.memory - there.memory ? 'CPU' : 'memory';
  const percent = (part: number): string => `${Math.round(100 * part)} %`;
  return `without this pod, ${percent(here[name])} of its ${name} is requested, against ${percent(there[name])} on the other node`;
}
