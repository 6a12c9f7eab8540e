// The replica count that one metric recommends: as many pods as bring the average to its target. Pure.
//
// Pods without a measurement, and those that have only just started, count so that they can only soften the change:
// as idle when there should be more pods, as busy when there should be fewer.

import { findCondition } from '../../../kinds/meta/conditions.ts';
import { requestOf, type Measure, type PodMetric, type PodMetrics } from './pod-metrics.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** For this long a pod may be busy starting up, which says nothing about its load. */
const START_MS = 5 * 60_000;
/** A pod that became unready later than this after its start is assumed to have been ready before. */
const FIRST_READINESS_MS = 30_000;

export type Target =
  | { readonly type: 'utilization'; readonly percent: number }
  /** An average per pod, in the metric's own unit. */
  | { readonly type: 'average'; readonly value: number };

export interface Tolerance {
  readonly up: number;
  readonly down: number;
}

export interface ProposalInput {
  readonly measure: Measure;
  readonly target: Target;
  readonly tolerance: Tolerance;
  readonly replicas: number;
  readonly pods: readonly Stored<'Pod'>[];
  readonly metrics: PodMetrics;
  readonly nowMs: number;
}

export interface ReplicaProposal {
  readonly replicas: number;
  readonly average: number;
  /** In percent of the requests; set only if the target is a utilization. */
  readonly utilization?: number;
}

/** Whether this measurement is meaningless, because the pod is starting or was never ready. */
function isStarting(
  { status }: Stored<'Pod'>,
  { takenAtMs, windowMs }: PodMetric,
  nowMs: number,
): boolean {
  const ready = findCondition(status?.conditions, 'Ready');
  if (ready === undefined || status?.startTime === undefined) return true;
  const startMs = Date.parse(status.startTime);
  const changedMs = Date.parse(ready.lastTransitionTime ?? '') || 0;
  const isUnready = ready.status === 'False';
  return startMs + START_MS > nowMs
    ? isUnready || takenAtMs < changedMs + windowMs
    : isUnready && startMs + FIRST_READINESS_MS > changedMs;
}

type Values = ReadonlyMap<string, number>;

interface Groups {
  readonly counted: Values;
  readonly starting: readonly string[];
  readonly missing: readonly string[];
}

function groupsOf({ pods, metrics, measure, nowMs }: ProposalInput): Groups {
  const counted = new Map<string, number>();
  const starting: string[] = [];
  const missing: string[] = [];
  for (const pod of pods) {
    const uid = pod.metadata.uid;
    const metric = metrics.get(uid);
    if ((pod.status?.phase ?? 'Pending') === 'Pending') starting.push(uid);
    else if (metric === undefined) missing.push(uid);
    else if (measure.resource === 'cpu' && isStarting(pod, metric, nowMs)) starting.push(uid);
    else counted.set(uid, metric.value);
  }
  return { counted, starting, missing };
}

const total = (values: Iterable<number>): number => {
  let sum = 0;
  for (const value of values) sum += value;
  return sum;
};

interface Load {
  /** The ratio of the load to its target: 1 when on target. */
  readonly ratio: number;
  readonly average: number;
  readonly utilization?: number;
}

function loadOf(values: Values, requests: Values, target: Target): Load {
  const used = total(values.values());
  const average = Math.floor(used / values.size);
  if (target.type === 'average') return { ratio: average / target.value, average };
  const requested = total([...values.keys()].map((uid) => requests.get(uid) ?? 0));
  const utilization = Math.floor((used * 100) / requested);
  return { ratio: utilization / target.percent, average, utilization };
}

/** The requests of all pods; empty when the target does not refer to them. */
function requestsOf({ pods, measure, target }: ProposalInput): Values | string {
  const requests = new Map<string, number>();
  if (target.type === 'average') return requests;
  for (const pod of pods) {
    const request = requestOf(pod, measure);
    if (typeof request === 'string') return request;
    requests.set(pod.metadata.uid, request);
  }
  return requests;
}

/**
 * The size for a load that is `ratio` times its target, measured with this many pods. A rollout has more pods than
 * replicas, and its extra pods are no reason to grow. Missing pods are no reason to shrink.
 */
export const sizeForLoad = (ratio: number, pods: number, replicas: number): number =>
  ratio > 1
    ? Math.max(replicas, Math.ceil(ratio * Math.min(pods, replicas)))
    : Math.min(replicas, Math.ceil(ratio * pods));

/** The proposal, or why there is none. */
export function proposeReplicas(input: ProposalInput): ReplicaProposal | string {
  const { target, tolerance, replicas, pods, metrics, measure } = input;
  if (metrics.size === 0) {
    return `unable to get metrics for resource ${measure.resource}: no metrics returned from resource metrics API`;
  }
  if (pods.length === 0) return 'no pods returned by selector while calculating replica count';
  const { counted, starting, missing } = groupsOf(input);
  if (counted.size === 0) {
    return 'did not receive metrics for targeted pods (pods might be unready)';
  }
  const requests = requestsOf(input);
  if (typeof requests === 'string') return requests;
  const { ratio, ...seen } = loadOf(counted, requests, target);
  if (!Number.isFinite(ratio)) return 'no metrics returned matched known pods';
  const isWithin = (one: number): boolean => 1 - tolerance.down <= one && one <= 1 + tolerance.up;
  const stay = { replicas, ...seen };
  const idle = [...(ratio > 1 ? starting : []), ...(ratio > 1 ? missing : [])];
  if (idle.length === 0 && missing.length === 0) {
    return isWithin(ratio)
      ? stay
      : { replicas: sizeForLoad(ratio, counted.size, replicas), ...seen };
  }
  const busy = (uid: string): number =>
    target.type === 'average'
      ? target.value
      : Math.floor(((requests.get(uid) ?? 0) * Math.max(100, target.percent)) / 100);
  const all = new Map([
    ...counted,
    ...idle.map((uid) => [uid, 0] as const),
    ...(ratio < 1 ? missing.map((uid) => [uid, busy(uid)] as const) : []),
  ]);
  const softened = loadOf(all, requests, target).ratio;
  // Assumed values must not reverse the direction of scaling.
  if (isWithin(softened) || ratio > 1 !== softened > 1) return stay;
  return { replicas: sizeForLoad(softened, all.size, replicas), ...seen };
}
