// Decides about one HorizontalPodAutoscaler: the size of its target, its status and its Events. Pure.
//
//   metrics --> the largest recommended size --> stabilisation windows and limits --> new size
//
// A metric without a value prevents scaling down, and if no metric has a value, the size stays.

import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerCondition,
  MetricStatus,
} from 'kubernetes-types/autoscaling/v2.d.ts';
import { findCondition, withCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { isCustom, type Stored } from '../../../kinds/kinds.ts';
import { formatSelector } from '../../../kinds/values/label-selectors.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import type { Note } from '../../duties/controller.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { readMetric, type NoReading, type Reading } from './metric-reading.ts';
import type { Measured } from './remote-metrics.ts';
import { resizeWrite, scaleTargetOf, type ScaleTarget } from './scale-target.ts';
import { paceOf, remember, type ScalingHistory } from './scaling-behavior.ts';
import { isLoneWriter, loneWriterText } from '../../../kinds/apps/lone-writer.ts';

export interface ScalingFacts extends Measured {
  readonly view: ObjectView;
  /** The autoscaler's scaling history; undefined at the first decision. */
  readonly history: ScalingHistory | undefined;
  readonly nowMs: number;
}

export interface ScalingDecision {
  readonly writes: readonly ObjectWrite[];
  readonly notes: readonly Note[];
  /** The history that applies once the decision is written. */
  readonly history: ScalingHistory | undefined;
}

type Conditions = readonly HorizontalPodAutoscalerCondition[];

interface Outcome {
  readonly conditions: Conditions;
  readonly notes?: readonly Pick<Note, 'type' | 'reason' | 'message'>[];
  readonly metrics?: readonly MetricStatus[];
  /** The target's new size, and the reason; undefined if the size does not change. */
  readonly size?: { readonly replicas: number; readonly why: string } | undefined;
  readonly history?: ScalingHistory;
  /** No decision was possible, so the status keeps the previous desired size. */
  readonly isFailed?: true;
}

const condition = (
  type: string,
  isTrue: boolean,
  reason: string,
  message: string,
): HorizontalPodAutoscalerCondition => ({
  type,
  status: isTrue ? 'True' : 'False',
  reason,
  message,
});

const GOT_SCALE = condition(
  'AbleToScale',
  true,
  'SucceededGetScale',
  "the HPA controller was able to get the target's current scale",
);

const warning = (reason: string, message: string) =>
  ({ type: 'Warning', reason, message }) as const;

const qualified = ({ metadata }: Stored<'HorizontalPodAutoscaler'>): string =>
  `${metadata.namespace}/${metadata.name}`;

/** Why the target's pods cannot be scaled by this autoscaler. */
function selectorProblem(
  view: ObjectView,
  autoscaler: HorizontalPodAutoscaler,
  { selector, pods }: ScaleTarget,
): Outcome | undefined {
  const refusal = (reason: string, message: string): Outcome => ({
    conditions: [GOT_SCALE, condition('ScalingActive', false, reason, message)],
    notes: [warning(reason, message), warning('FailedComputeMetricsReplicas', message)],
    isFailed: true,
  });
  if (selector === undefined) {
    return refusal('InvalidSelector', "the HPA target's scale is missing a selector");
  }
  const namespace = autoscaler.metadata?.namespace ?? '';
  const uids = new Set(pods.map(({ metadata }) => metadata?.uid));
  const rivals = view.list('HorizontalPodAutoscaler', namespace).filter((other) => {
    const target = scaleTargetOf(view, namespace, other.spec!.scaleTargetRef);
    if (typeof target === 'string') return false;
    return target.pods.some(({ metadata }) => uids.has(metadata?.uid));
  });
  if (rivals.length <= 1) return undefined;
  const names = rivals.map(qualified).join(' ');
  const message = `pods by selector ${formatSelector(selector)} are controlled by multiple HPAs: [${names}]`;
  return refusal('AmbiguousSelector', message);
}

/** The size that the metrics recommend, within stabilisation windows and limits. */
function byMetrics(
  facts: ScalingFacts,
  autoscaler: HorizontalPodAutoscaler,
  target: ScaleTarget,
  history: ScalingHistory,
): Outcome {
  const { usages, exported, remotePods = [], nowMs } = facts;
  const { minReplicas: min = 1, maxReplicas: max, metrics = [], behavior } = autoscaler.spec!;
  const { replicas } = target;
  const problem = selectorProblem(facts.view, autoscaler, target);
  if (problem !== undefined) return problem;
  const whole = { ...target, pods: [...target.pods, ...remotePods] };
  const read = metrics.map((metric) =>
    readMetric({ autoscaler, target: whole, usages, exported, nowMs }, metric),
  );
  const readings = read.filter((one): one is Reading => 'status' in one);
  const unread = read.filter((one): one is NoReading => !('status' in one));
  const statuses = read.map((one) => ('status' in one ? one.status : { type: '' }));
  const largest = readings.reduce<Reading | undefined>(
    (most, one) => (most === undefined || one.replicas > most.replicas ? one : most),
    undefined,
  );
  const notes = unread.map(({ reason, message }) => warning(reason, message));
  const [first] = unread;
  if (largest === undefined || (first !== undefined && largest.replicas < replicas)) {
    const { reason, message, what } = first!;
    const count = `${unread.length} invalid out of ${metrics.length}`;
    const why = `invalid metrics (${count}), first error is: ${what}: ${message}`;
    const text = `the HPA was unable to compute the replica count: ${message}`;
    return {
      conditions: [GOT_SCALE, condition('ScalingActive', false, reason, text)],
      notes: [...notes, warning('FailedComputeMetricsReplicas', why)],
      metrics: statuses,
      isFailed: true,
    };
  }
  const desired = largest.replicas;
  const pace = paceOf({ behavior, history, min, max, replicas, desired, nowMs });
  const { reason, message } = pace.stabilized ?? {
    reason: 'ReadyForNewScale',
    message: 'recommended size matches current size',
  };
  const found = `the HPA was able to successfully calculate a replica count from ${largest.name}`;
  const why = desired > replicas ? `${largest.name} above target` : 'All metrics below target';
  return {
    conditions: [
      condition('AbleToScale', true, reason, message),
      condition('ScalingActive', true, 'ValidMetricFound', found),
      condition('ScalingLimited', pace.isLimited, pace.limit.reason, pace.limit.message),
    ],
    notes,
    metrics: statuses,
    size: pace.replicas === replicas ? undefined : { replicas: pace.replicas, why },
    history: remember(history, desired, pace.replicas - replicas, nowMs),
  };
}

const hasScaledToZero = ({ status }: Stored<'HorizontalPodAutoscaler'>): boolean =>
  findCondition(status?.conditions, 'ScaledToZero')?.status === 'True';

/** How a new size changes the scaled-to-zero condition. */
function zeroConditions(
  autoscaler: Stored<'HorizontalPodAutoscaler'>,
  replicas: number,
): Conditions {
  if (replicas === 0) {
    const message = 'the HPA controller scaled the workload to zero';
    return [condition('ScaledToZero', true, 'ScaledToZero', message)];
  }
  const message = 'the HPA controller did not scale the workload to zero';
  return hasScaledToZero(autoscaler)
    ? [condition('ScaledToZero', false, 'NotScaledToZero', message)]
    : [];
}

function outcomeFor(
  facts: ScalingFacts,
  autoscaler: Stored<'HorizontalPodAutoscaler'>,
  target: ScaleTarget,
  history: ScalingHistory,
): Outcome {
  const { minReplicas: min = 1, maxReplicas: max } = autoscaler.spec!;
  const { replicas } = target;
  // A target that a user scaled to zero by hand stays at zero.
  if (replicas === 0 && !hasScaledToZero(autoscaler)) {
    const message = 'scaling is disabled since the replica count of the target is zero';
    const disabled = condition('ScalingActive', false, 'ScalingDisabled', message);
    return { conditions: [GOT_SCALE, disabled] };
  }
  if (!isCustom(target.kind.id) && isLoneWriter(target.object)) {
    const refused = condition(
      'ScalingActive',
      false,
      'FailedLoneWriter',
      loneWriterText(target.object),
    );
    return { conditions: [GOT_SCALE, refused] };
  }
  const outside = replicas > max ? ['above', 'Max', max] : ['below', 'Min', min];
  if (replicas <= max && replicas >= min) return byMetrics(facts, autoscaler, target, history);
  const why = `Current number of replicas ${outside[0]} Spec.${outside[1]}Replicas`;
  return { conditions: [GOT_SCALE], size: { replicas: Number(outside[2]), why } };
}

const EMPTY_HISTORY: ScalingHistory = { asked: [], steps: [] };

export function decideScale(
  facts: ScalingFacts,
  autoscaler: Stored<'HorizontalPodAutoscaler'>,
): ScalingDecision {
  const { view, nowMs } = facts;
  const { metadata, spec, status } = autoscaler;
  const target = scaleTargetOf(view, metadata.namespace, spec!.scaleTargetRef);
  const now = timestamp(nowMs);
  const { generation } = metadata;
  const finish = (
    { conditions, notes = [], metrics = status?.currentMetrics ?? [], size }: Outcome,
    sizes: { readonly currentReplicas?: number; readonly desiredReplicas: number },
    history: ScalingHistory | undefined,
  ): ScalingDecision => {
    const merged = conditions.reduce<Conditions>(
      (all, one) => withCondition(all, one, now),
      status?.conditions ?? [],
    );
    const next = {
      ...status,
      ...(generation !== undefined && { observedGeneration: generation }),
      ...sizes,
      currentMetrics: [...metrics],
      conditions: [...merged],
      ...(size !== undefined && { lastScaleTime: now }),
    };
    const hasChanged = !sameJson(next, status);
    return {
      writes: [
        ...(size === undefined || typeof target === 'string'
          ? []
          : [resizeWrite(target, size.replicas)]),
        ...(hasChanged
          ? [
              {
                type: 'update',
                kind: 'HorizontalPodAutoscaler',
                object: { ...autoscaler, status: next },
              } as const,
            ]
          : []),
      ],
      notes: notes.map((note) => ({
        kind: 'HorizontalPodAutoscaler',
        about: autoscaler,
        ...note,
      })),
      history,
    };
  };
  const desiredReplicas = status?.desiredReplicas ?? 0;
  if (typeof target === 'string') {
    const message = `the HPA controller was unable to get the target's current scale: ${target}`;
    const conditions = [condition('AbleToScale', false, 'FailedGetScale', message)];
    const notes = [warning('FailedGetScale', target)];
    return finish({ conditions, notes }, { desiredReplicas }, facts.history);
  }
  const { replicas } = target;
  // A new holder of the duty does not shrink the target before it has observed a whole window.
  const history = facts.history ?? remember(EMPTY_HISTORY, replicas, 0, nowMs);
  const outcome = outcomeFor(facts, autoscaler, target, history);
  const { size } = outcome;
  const sizes = {
    currentReplicas: replicas,
    desiredReplicas: outcome.isFailed === true ? desiredReplicas : (size?.replicas ?? replicas),
  };
  if (size === undefined) return finish(outcome, sizes, outcome.history ?? history);
  const able = `the HPA controller was able to update the target scale to ${size.replicas}`;
  const message = `New size: ${size.replicas}; reason: ${size.why}`;
  const done = {
    ...outcome,
    conditions: [
      ...outcome.conditions,
      condition('AbleToScale', true, 'SucceededRescale', able),
      ...zeroConditions(autoscaler, size.replicas),
    ],
    notes: [
      ...(outcome.notes ?? []),
      { type: 'Normal', reason: 'SuccessfulRescale', message } as const,
    ],
  };
  return finish(
    done,
    sizes,
    outcome.history ?? remember(history, size.replicas, size.replicas - replicas, nowMs),
  );
}
