// An autoscaler's `behavior`: stabilisation windows that smooth its recommendations, and limits for each step. Pure.

import type {
  HorizontalPodAutoscalerBehavior,
  HPAScalingRules,
} from 'kubernetes-types/autoscaling/v2.d.ts';

/** One autoscaler's history, held by the peer that runs it. */
export interface ScalingHistory {
  /** The past recommendations of the metrics. */
  readonly asked: readonly { readonly atMs: number; readonly replicas: number }[];
  /** The past scaling steps; negative when pods were removed. */
  readonly steps: readonly { readonly atMs: number; readonly by: number }[];
}

/** The longest window and period that a behaviour can name. */
const HISTORY_MS = 3_600_000;
const SHRINKING_WINDOW_SECONDS = 300;

export interface ScalingRequest {
  readonly behavior: HorizontalPodAutoscalerBehavior | undefined;
  readonly history: ScalingHistory;
  readonly min: number;
  readonly max: number;
  /** The present size. */
  readonly replicas: number;
  /** The size that the metrics recommend. */
  readonly desired: number;
  readonly nowMs: number;
}

export interface Pace {
  readonly replicas: number;
  /** Why the applied size differs from the current recommendation; undefined if it does not. */
  readonly stabilized: ScalingReason | undefined;
  /** Whether a limit applies, and which. */
  readonly isLimited: boolean;
  readonly limit: ScalingReason;
}

interface ScalingReason {
  readonly reason: string;
  readonly message: string;
}

/** Adds to the history, and drops entries that are too old for any rule. */
export function remember(
  { asked, steps }: ScalingHistory,
  desired: number,
  by: number,
  nowMs: number,
): ScalingHistory {
  const isRecent = ({ atMs }: { readonly atMs: number }): boolean => atMs > nowMs - HISTORY_MS;
  return {
    asked: [...asked.filter(isRecent), { atMs: nowMs, replicas: desired }],
    steps: [...steps.filter(isRecent), ...(by === 0 ? [] : [{ atMs: nowMs, by }])],
  };
}

/**
 * Applies the stabilisation windows: scales up only to the lowest recent recommendation, and down only to the highest.
 */
function stabilize({ behavior, history, replicas, desired, nowMs }: ScalingRequest): number {
  const since = (seconds: number): readonly number[] =>
    history.asked.filter(({ atMs }) => atMs > nowMs - seconds * 1_000).map((one) => one.replicas);
  const shrinking = behavior?.scaleDown?.stabilizationWindowSeconds ?? SHRINKING_WINDOW_SECONDS;
  const most = Math.max(desired, ...since(shrinking));
  if (behavior === undefined) return most;
  const least = Math.min(desired, ...since(behavior.scaleUp?.stabilizationWindowSeconds ?? 0));
  return Math.min(Math.max(replicas, least), most);
}

/** The furthest size that the rules allow now; `direction` is 1 for growing and -1 for shrinking. */
function furthestSize(
  rules: HPAScalingRules | undefined,
  { history, replicas, nowMs }: ScalingRequest,
  direction: 1 | -1,
): number {
  if (rules?.selectPolicy === 'Disabled') return replicas;
  const sizes = (rules?.policies ?? []).map(({ type, value, periodSeconds }) => {
    const changed = history.steps
      .filter(({ atMs }) => atMs > nowMs - periodSeconds * 1_000)
      .reduce((sum, { by }) => sum + by, 0);
    const before = replicas - changed;
    if (type === 'Pods') return before + direction * value;
    const size = before * (1 + (direction * value) / 100);
    return direction === 1 ? Math.ceil(size) : Math.trunc(size);
  });
  const isWide = rules?.selectPolicy !== 'Min';
  const furthest = isWide === (direction === 1) ? Math.max(...sizes) : Math.min(...sizes);
  // Earlier steps may already exceed what the rules allow; they are not reverted.
  return direction === 1 ? Math.max(furthest, replicas) : Math.min(furthest, replicas);
}

const WITHIN: ScalingReason = {
  reason: 'DesiredWithinRange',
  message: 'the desired count is within the acceptable range',
};

const scalingReason = (reason: string, what: string): ScalingReason => ({
  reason,
  message: `the desired replica count is ${what}`,
});

/**
 * The limit for one scaling step. Without `behavior`, the size at most doubles, but growing to four pods is always
 * allowed.
 */
function limitOf(request: ScalingRequest): {
  readonly replicas: number;
  readonly limit: ScalingReason;
} {
  const { behavior, min, max, replicas, desired } = request;
  if (desired > replicas) {
    const most =
      behavior === undefined
        ? Math.max(2 * replicas, 4)
        : furthestSize(behavior.scaleUp, request, 1);
    const limit =
      max > most
        ? scalingReason('ScaleUpLimit', 'increasing faster than the maximum scale rate')
        : scalingReason('TooManyReplicas', 'more than the maximum replica count');
    return { replicas: Math.min(max, most), limit };
  }
  const least = behavior === undefined ? 0 : furthestSize(behavior.scaleDown, request, -1);
  const limit =
    min < least
      ? scalingReason('ScaleDownLimit', 'decreasing faster than the maximum scale rate')
      : scalingReason('TooFewReplicas', 'less than the minimum replica count');
  return { replicas: Math.max(min, least), limit };
}

export function paceOf(request: ScalingRequest): Pace {
  const { replicas, desired } = request;
  const steady = stabilize(request);
  const isGrowing = request.behavior !== undefined && desired >= replicas;
  const [other, which] = isGrowing ? ['lower', 'lowest'] : ['higher', 'highest'];
  const stabilized = {
    reason: isGrowing ? 'ScaleUpStabilized' : 'ScaleDownStabilized',
    message: `recent recommendations were ${other} than current one, applying the ${which} recent recommendation`,
  };
  const { replicas: bound, limit } = limitOf({ ...request, desired: steady });
  const isLimited = steady > replicas ? steady > bound : steady < replicas && steady < bound;
  return {
    replicas: isLimited ? bound : steady,
    stabilized: steady === desired ? undefined : stabilized,
    isLimited,
    limit: isLimited ? limit : WITHIN,
  };
}
