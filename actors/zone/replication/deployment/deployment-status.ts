// Computes a Deployment's status: counts, and whether it is available and progressing.
//
//   Progressing:  NewReplicaSetCreated -> ReplicaSetUpdated* -> NewReplicaSetAvailable   (True)
//                          \________________\__ no progress in time --> ProgressDeadlineExceeded (False)

import type {
  Deployment,
  DeploymentCondition,
  DeploymentStatus,
} from 'kubernetes-types/apps/v1.d.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { withCondition } from '../../../kinds/meta/conditions.ts';
import type { ZoneCounts } from '../../../objects/federation/zone-records.ts';
import {
  ZONE_UNREACHABLE,
  zoneUnreachableCondition,
} from '../../../objects/federation/run-once-zones.ts';
import type { Budget } from './budget.ts';
import { plus } from './spread-deployment.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** A Deployment with this value has no deadline. */
const NO_DEADLINE_SECONDS = 2_147_483_647;
const DEFAULT_DEADLINE_SECONDS = 600;

export interface StatusInput {
  readonly deployment: Stored<'Deployment'>;
  /** The rollout limits for all zones together. */
  readonly budget: Budget;
  /** The ReplicaSet with the current template; undefined before it exists. */
  readonly current: Stored<'ReplicaSet'> | undefined;
  /** All ReplicaSets of the Deployment, including the current one. */
  readonly sets: readonly Stored<'ReplicaSet'>[];
  /** Whether this plan creates the current set. */
  readonly isCreating: boolean;
  /** The counts of other zones; undefined if only this zone has the Deployment. */
  readonly remoteCounts: ZoneCounts | undefined;
  /** The lost zone to which claims pin all replicas. */
  readonly lostZone?: string | undefined;
  /** The number of ready pods in this zone. The status of the ReplicaSets counts the ready pods of all zones. */
  readonly ready: number;
  readonly nowMs: number;
}

type Numbers = Required<
  Pick<
    DeploymentStatus,
    'replicas' | 'updatedReplicas' | 'readyReplicas' | 'availableReplicas' | 'unavailableReplicas'
  >
>;

const sumOf = (
  sets: readonly Stored<'ReplicaSet'>[],
  count: (set: Stored<'ReplicaSet'>) => number | undefined,
): number => sets.reduce((total, set) => total + (count(set) ?? 0), 0);

/** The Deployment's pod counts in this zone. */
export const countsHere = ({
  deployment,
  sets,
  current,
  ready,
}: Pick<StatusInput, 'deployment' | 'sets' | 'current' | 'ready'>): ZoneCounts => ({
  generation: deployment.metadata.generation ?? 0,
  replicas: sumOf(sets, ({ status }) => status?.replicas),
  updated: current?.status?.replicas ?? 0,
  ready,
  available: sumOf(sets, ({ status }) => status?.availableReplicas),
});

function numbersOf({ sets, budget, remoteCounts }: StatusInput, all: ZoneCounts): Numbers {
  const wanted =
    remoteCounts === undefined ? sumOf(sets, ({ spec }) => spec?.replicas) : budget.desired;
  return {
    replicas: all.replicas,
    updatedReplicas: all.updated,
    readyReplicas: all.ready,
    availableReplicas: all.available,
    unavailableReplicas: Math.max(0, wanted - all.available),
  };
}

/**
 * Whether all replicas have the present template and are available, and no others are left. Several zones may run extra
 * failover replicas.
 */
const isComplete = ({ budget, remoteCounts }: StatusInput, counts: Numbers): boolean =>
  counts.updatedReplicas === counts.replicas &&
  (remoteCounts === undefined
    ? counts.replicas === budget.desired
    : counts.replicas >= budget.desired) &&
  counts.availableReplicas >= budget.desired;

function hasProgressed(before: DeploymentStatus | undefined, counts: Numbers): boolean {
  const old = (status: Partial<Numbers> | undefined): number =>
    (status?.replicas ?? 0) - (status?.updatedReplicas ?? 0);
  return (
    counts.updatedReplicas > (before?.updatedReplicas ?? 0) ||
    counts.readyReplicas > (before?.readyReplicas ?? 0) ||
    counts.availableReplicas > (before?.availableReplicas ?? 0) ||
    old(counts) < old(before)
  );
}

function deadlineMs({ spec }: Deployment): number | undefined {
  const seconds = spec?.progressDeadlineSeconds ?? DEFAULT_DEADLINE_SECONDS;
  return seconds >= NO_DEADLINE_SECONDS ? undefined : seconds * 1_000;
}

type Progress = Pick<DeploymentCondition, 'status' | 'reason' | 'message'> & {
  /** Whether this counts as progress, so that the deadline starts again. */
  readonly moves: boolean;
};

function progressOf(
  input: StatusInput,
  counts: Numbers,
  known: DeploymentCondition | undefined,
): Progress | undefined {
  const { deployment, current } = input;
  const name = `ReplicaSet "${current?.metadata.name}"`;
  if (deployment.spec?.paused === true) {
    const message = 'Deployment is paused';
    return { status: 'Unknown', reason: 'DeploymentPaused', message, moves: false };
  }
  if (known?.reason === 'DeploymentPaused') {
    const message = 'Deployment is resumed';
    return { status: 'Unknown', reason: 'DeploymentResumed', message, moves: true };
  }
  if (input.isCreating) {
    const message = `Created new replica set "${current?.metadata.name}"`;
    return { status: 'True', reason: 'NewReplicaSetCreated', message, moves: true };
  }
  if (isComplete(input, counts)) {
    const message = `${name} has successfully progressed.`;
    return { status: 'True', reason: 'NewReplicaSetAvailable', message, moves: true };
  }
  if (hasProgressed(deployment.status, counts) || known === undefined) {
    const message = `${name} is progressing.`;
    return { status: 'True', reason: 'ReplicaSetUpdated', message, moves: true };
  }
  const limitMs = deadlineMs(deployment);
  const sinceMs = Date.parse(known.lastUpdateTime ?? '');
  const isLate = limitMs !== undefined && sinceMs + limitMs <= input.nowMs;
  if (!isLate || known.reason === 'NewReplicaSetAvailable') return undefined;
  const message = `${name} has timed out progressing.`;
  return { status: 'False', reason: 'ProgressDeadlineExceeded', message, moves: false };
}

/** The failure condition of a ReplicaSet that cannot create its pods, checking the current ReplicaSet first. */
function failureOf({ current, sets }: StatusInput): readonly DeploymentCondition[] {
  const found = [...(current === undefined ? [] : [current]), ...sets]
    .flatMap(({ status }) => status?.conditions ?? [])
    .find(({ type }) => type === 'ReplicaFailure');
  if (found === undefined) return [];
  const { lastTransitionTime: time } = found;
  return [{ ...found, ...(time === undefined ? {} : { lastUpdateTime: time }) }];
}

function conditionsOf(input: StatusInput, counts: Numbers): DeploymentCondition[] {
  const { deployment, budget, nowMs } = input;
  const before = deployment.status?.conditions ?? [];
  const isAvailable = counts.availableReplicas >= budget.desired - budget.maxUnavailable;
  const available: DeploymentCondition = {
    type: 'Available',
    status: isAvailable ? 'True' : 'False',
    reason: isAvailable ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable',
    message: `Deployment ${isAvailable ? 'has' : 'does not have'} minimum availability.`,
  };
  const withTime = (next: DeploymentCondition, moves: boolean): DeploymentCondition[] => {
    const known = before.find(({ type }) => type === next.type);
    const isSame = known?.status === next.status && known.reason === next.reason;
    if (isSame && !moves) return [known];
    const [condition] = withCondition(known === undefined ? [] : [known], next, timestamp(nowMs));
    return [{ ...condition!, lastUpdateTime: timestamp(nowMs) }];
  };
  const known = before.find(({ type }) => type === 'Progressing');
  const progress = progressOf(input, counts, known);
  const own = ['Available', 'Progressing', 'ReplicaFailure', ZONE_UNREACHABLE];
  const others = [
    ...before.filter(({ type }) => !own.includes(type)),
    ...failureOf(input),
    ...(input.lostZone === undefined
      ? []
      : withTime(zoneUnreachableCondition(input.lostZone), false)),
  ];
  if (progress === undefined) return [...withTime(available, false), known!, ...others];
  const { moves, ...rest } = progress;
  // A repeated completion is not progress; otherwise every reconciliation would write.
  const isRepeat = known?.reason === rest.reason && rest.reason === 'NewReplicaSetAvailable';
  const next = { type: 'Progressing', ...rest };
  return [...withTime(available, false), ...withTime(next, moves && !isRepeat), ...others];
}

/** Computes the status from the sets. */
export function deploymentStatus(input: StatusInput): DeploymentStatus {
  const { deployment, remoteCounts } = input;
  const here = countsHere(input);
  const all = remoteCounts === undefined ? here : plus(here, remoteCounts);
  const counts = numbersOf(input, all);
  const isNumbered = deployment.metadata.generation !== undefined;
  const collisionCount = deployment.status?.collisionCount;
  return {
    ...(isNumbered ? { observedGeneration: all.generation } : {}),
    ...counts,
    ...(collisionCount === undefined ? {} : { collisionCount }),
    conditions: conditionsOf(input, counts),
  };
}

/** The time until the progress deadline must be checked; undefined when there is none. */
export function deadlineInMs(
  { spec }: Stored<'Deployment'>,
  status: DeploymentStatus,
  nowMs: number,
): number | undefined {
  const limitMs = deadlineMs({ spec: spec! });
  const progressing = status.conditions?.find(({ type }) => type === 'Progressing');
  const runs = progressing?.status === 'True' && progressing.reason !== 'NewReplicaSetAvailable';
  if (!runs || limitMs === undefined) return undefined;
  return Math.max(0, Date.parse(progressing.lastUpdateTime ?? '') + limitMs - nowMs);
}
