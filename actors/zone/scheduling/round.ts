// One round of the scheduler: from the keys of waiting pods to decisions and transactions. A pod that throws is left out.

import type { Random } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { runtimeHandlerOf } from '../../objects/containers/runtime-handler.ts';
import { parseWorkKey } from '../duties/controller.ts';
import { hasBegun, missingPods } from './batch/gangs.ts';
import type { Turn } from './batch/job-queue.ts';
import { bindings, bindingsTogether, preemptions, refusals, schedulerError } from './binding.ts';
import type { Parcel } from './binding.ts';
import type { ClusterView } from './cluster-view.ts';
import { isPending, pendingPod } from './demand.ts';
import { schedule, scheduleTogether, type Decision } from './schedule.ts';

/** About how many pods one transaction binds. */
const PARCEL_LIMIT = 60;
/** How many times a round examines a node before it leaves its other pods to the next round. Jobs are decided together. */
const EXAMINED_LIMIT = 10_000;

export interface RoundInput {
  readonly objects: ObjectView;
  readonly cluster: () => ClusterView;
  readonly random: Random;
  /** Whether each node gets a transaction of its own. */
  readonly isCareful: boolean;
}

export interface PodFailure {
  readonly pod: Stored<'Pod'>;
  readonly error: Error;
}

export interface Round {
  readonly decisions: readonly Decision[];
  readonly parcels: readonly Parcel[];
  readonly failures: readonly PodFailure[];
  /** The pods that the round had no time for. */
  readonly undecided: readonly Stored<'Pod'>[];
}

type Pods = readonly Stored<'Pod'>[];

const NOTHING: Round = { decisions: [], parcels: [], failures: [], undecided: [] };

function decide(input: RoundInput, pods: Pods, { gang, isOfJobs }: Turn): Round {
  if (pods.length === 0) return NOTHING;
  const view = input.cluster();
  const { nowMs } = view;
  const isTogether = gang !== undefined && !hasBegun(view, gang);
  if (isTogether && missingPods(view, gang) > 0) return NOTHING;
  const pending = pods.map((pod) => pendingPod(pod, runtimeHandlerOf(pod, input.objects)));
  const decisions = isTogether
    ? scheduleTogether(view, pending, input.random)
    : schedule(view, pending, input.random, isOfJobs ? Infinity : EXAMINED_LIMIT);
  const limit = input.isCareful ? 1 : PARCEL_LIMIT;
  const parcels = [
    ...(isTogether ? bindingsTogether : bindings)(view, decisions, limit, nowMs),
    ...refusals(decisions, PARCEL_LIMIT, nowMs),
    ...preemptions(view, decisions, nowMs),
  ];
  const decided = new Set(decisions.map((decision) => decision.pending.pod.metadata.uid));
  const undecided = pods.filter(({ metadata }) => !decided.has(metadata.uid));
  return { decisions, parcels, failures: [], undecided };
}

/** The pods that make a decision throw, found by bisection. A gang fails as a whole. */
function failuresAmong(input: RoundInput, pods: Pods, turn: Turn): readonly PodFailure[] {
  try {
    decide(input, pods, turn);
    return [];
  } catch (thrown) {
    const error = thrown instanceof Error ? thrown : new Error(String(thrown));
    const half = pods.length >> 1;
    const halves =
      half === 0 || turn.gang !== undefined ? [] : [pods.slice(0, half), pods.slice(half)];
    const found = halves.flatMap((some) => failuresAmong(input, some, turn));
    return found.length > 0 ? found : pods.map((pod) => ({ pod, error }));
  }
}

export function planRound(input: RoundInput, turn: Turn): Round {
  const pods = turn.keys.flatMap((key) => {
    const { namespace, name } = parseWorkKey(key);
    const pod = input.objects.get('Pod', namespace, name);
    return pod !== undefined && isPending(pod) ? [pod] : [];
  });
  try {
    return decide(input, pods, turn);
  } catch {
    const failures = failuresAmong(input, pods, turn);
    const failed = new Set(failures.map(({ pod }) => pod));
    const round = decide(
      input,
      pods.filter((pod) => !failed.has(pod)),
      turn,
    );
    const { nowMs } = input.cluster();
    const errors = failures.flatMap(({ pod, error }) => schedulerError(pod, error.message, nowMs));
    return { ...round, parcels: [...round.parcels, ...errors], failures };
  }
}
