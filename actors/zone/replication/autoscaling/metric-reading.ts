// Reads one metric of an autoscaler: the size it recommends, or why it has no value, in Kubernetes' wording.

import type {
  ExternalMetricSource,
  HorizontalPodAutoscaler,
  HPAScalingRules,
  MetricSpec,
  MetricStatus,
  MetricTarget,
  ObjectMetricSource,
  PodsMetricSource,
} from 'kubernetes-types/autoscaling/v2.d.ts';
import { isPodReady } from '../../../kinds/pod/pod-status.ts';
import {
  bytesQuantity,
  millisQuantity,
  parseQuantity,
  quantityMillis,
  quantityUnits,
} from '../../../values/quantity.ts';
import type { NodeUsage } from '../../../objects/metrics/node-usage.ts';
import { metricKey, type CurrentMetric, type CurrentMetrics } from './metrics-now.ts';
import { podMetrics, type Measure, type PodMetric } from './pod-metrics.ts';
import { proposeReplicas, sizeForLoad, type Target, type Tolerance } from './replica-proposal.ts';
import type { ScaleTarget } from './scale-target.ts';

const DEFAULT_TOLERANCE = 0.1;

export interface Reading {
  readonly replicas: number;
  /** What the metric is called in conditions and Events. */
  readonly name: string;
  readonly status: MetricStatus;
}

export interface NoReading {
  readonly reason: string;
  readonly message: string;
  /** Which metric failed. */
  readonly what: string;
}

export interface Readable {
  readonly autoscaler: HorizontalPodAutoscaler;
  readonly target: ScaleTarget;
  readonly usages: ReadonlyMap<string, NodeUsage>;
  readonly exported: CurrentMetrics;
  readonly nowMs: number;
}

/** This field exists since Kubernetes 1.33, but not in the type declarations. */
type Rules = HPAScalingRules & { readonly tolerance?: string };

function toleranceOf({ spec }: HorizontalPodAutoscaler): Tolerance {
  const read = (rules: Rules | undefined): number => {
    const parsed = parseQuantity(rules?.tolerance ?? '');
    return parsed === undefined ? DEFAULT_TOLERANCE : Number(parsed.nanos) / 1e9;
  };
  return { up: read(spec?.behavior?.scaleUp), down: read(spec?.behavior?.scaleDown) };
}

function targetOf({ averageValue, averageUtilization }: MetricTarget, resource: string): Target {
  if (averageValue === undefined) return { type: 'utilization', percent: averageUtilization ?? 0 };
  const read = resource === 'cpu' ? quantityMillis : quantityUnits;
  return { type: 'average', value: read(averageValue) };
}

/** CPU and memory, of pods or of one of their containers. */
function readResource(
  { autoscaler, target, usages, nowMs }: Readable,
  measure: Measure,
  wanted: MetricTarget,
): (Omit<Reading, 'status'> & { readonly current: object }) | string {
  const { resource, container } = measure;
  const goal = targetOf(wanted, resource);
  const { pods, replicas } = target;
  const metrics = podMetrics(pods, usages, measure);
  const tolerance = toleranceOf(autoscaler);
  const proposal = proposeReplicas({
    measure,
    target: goal,
    tolerance,
    replicas,
    pods,
    metrics,
    nowMs,
  });
  const isPercent = goal.type === 'utilization';
  if (typeof proposal === 'string') {
    return `failed to get ${resource} ${isPercent ? 'utilization' : 'usage'}: ${proposal}`;
  }
  const averageValue = (resource === 'cpu' ? millisQuantity : bytesQuantity)(proposal.average);
  const whose = container === undefined || !isPercent ? '' : 'container ';
  return {
    replicas: proposal.replicas,
    name: `${resource} ${whose}resource${isPercent ? ' utilization (percentage of request)' : ''}`,
    current: {
      ...(isPercent && { averageUtilization: proposal.utilization }),
      averageValue,
    },
  };
}

/** The value, or why a server returned none, or undefined if no source has the metric. */
type MetricResult = CurrentMetric | string | undefined;

/** A Pods metric: the number of pods that brings the average of their exported values to the target. */
function readPods(
  readable: Readable,
  { metric, target }: PodsMetricSource,
  now: MetricResult,
): Reading | NoReading {
  const { autoscaler, nowMs } = readable;
  const { pods, replicas } = readable.target;
  const values = typeof now === 'object' ? now.pods : undefined;
  const metrics = new Map<string, PodMetric>();
  for (const { metadata } of pods) {
    const value = values?.get(metadata?.name ?? '');
    if (value === undefined) continue;
    const measured = { value: Math.round(value * 1_000), takenAtMs: nowMs, windowMs: 0 };
    metrics.set(metadata?.uid ?? '', measured);
  }
  const what = 'failed to get pods metric value';
  const noReading = (why: string): NoReading => ({
    reason: 'FailedGetPodsMetric',
    message: `unable to get metric ${metric.name}: ${why}`,
    what,
  });
  if (typeof now === 'string') return noReading(now);
  if (metrics.size === 0) return noReading('no pod of the target exports it');
  const proposal = proposeReplicas({
    measure: { resource: metric.name },
    target: { type: 'average', value: quantityMillis(target.averageValue) },
    tolerance: toleranceOf(autoscaler),
    replicas,
    pods,
    metrics,
    nowMs,
  });
  if (typeof proposal === 'string') return noReading(proposal);
  const current = { averageValue: millisQuantity(proposal.average) };
  return {
    replicas: proposal.replicas,
    name: `pods metric ${metric.name}`,
    status: { type: 'Pods', pods: { metric, current } },
  };
}

/** The number of pods that brings a total value to its target, or to the target per pod. */
function byTotal(readable: Readable, total: number, { type, value, averageValue }: MetricTarget) {
  const { autoscaler } = readable;
  const { replicas, pods } = readable.target;
  const { up, down } = toleranceOf(autoscaler);
  const isWithin = (ratio: number): boolean => 1 - down <= ratio && ratio <= 1 + up;
  const millis = Math.round(total * 1_000);
  if (averageValue !== undefined && (type === 'AverageValue' || value === undefined)) {
    const needed = millis / quantityMillis(averageValue);
    return {
      replicas: isWithin(needed / replicas) ? replicas : Math.ceil(needed),
      current: { averageValue: millisQuantity(Math.ceil(millis / Math.max(1, replicas))) },
    };
  }
  const ratio = millis / quantityMillis(value);
  const current = { value: millisQuantity(millis) };
  if (replicas === 0) return { replicas: Math.ceil(ratio), current };
  if (isWithin(ratio)) return { replicas, current };
  // Pods that are still starting have not lowered the value yet: counting them would scale up without end.
  const ready = pods.filter(isPodReady).length;
  return { replicas: sizeForLoad(ratio, ready, replicas), current };
}

function readExternal(
  readable: Readable,
  { metric, target }: ExternalMetricSource,
  now: MetricResult = 'no pod in the namespace exports it',
): Reading | NoReading {
  if (typeof now === 'string') {
    const { namespace } = readable.autoscaler.metadata ?? {};
    return {
      reason: 'FailedGetExternalMetric',
      message: `unable to get external metric ${namespace}/${metric.name}: ${now}`,
      what: `failed to get ${metric.name} external metric value`,
    };
  }
  const { replicas: bySum, current } = byTotal(readable, now.sum, target);
  const replicas = now.isPartial === true ? Math.max(bySum, readable.target.replicas) : bySum;
  const status = { type: 'External', external: { metric, current } };
  return { replicas, name: `external metric ${metric.name}`, status };
}

function readObject(
  readable: Readable,
  { describedObject, metric, target }: ObjectMetricSource,
  now: MetricResult = 'no custom metrics API (custom.metrics.k8s.io) registered',
): Reading | NoReading {
  const { kind, name } = describedObject;
  if (typeof now === 'string') {
    const { namespace } = readable.autoscaler.metadata ?? {};
    return {
      reason: 'FailedGetObjectMetric',
      message: `unable to get metric ${metric.name} on ${kind} ${namespace}/${name}: ${now}`,
      what: 'failed to get object metric value',
    };
  }
  const { replicas, current } = byTotal(readable, now.sum, target);
  const status = { type: 'Object', object: { describedObject, metric, current } };
  return { replicas, name: `${kind} metric ${metric.name}`, status };
}

export function readMetric(readable: Readable, metric: MetricSpec): Reading | NoReading {
  const { type, resource, containerResource, pods, object, external } = metric;
  if (type === 'Resource' && resource !== undefined) {
    const { name, target } = resource;
    const found = readResource(readable, { resource: name }, target);
    if (typeof found !== 'string') {
      const { current, ...rest } = found;
      return { ...rest, status: { type, resource: { name, current } } };
    }
    const what = `failed to get ${name} resource metric value`;
    return { reason: 'FailedGetResourceMetric', message: found, what };
  }
  if (type === 'ContainerResource' && containerResource !== undefined) {
    const { name, container, target } = containerResource;
    const found = readResource(readable, { resource: name, container }, target);
    if (typeof found !== 'string') {
      const { current, ...rest } = found;
      return { ...rest, status: { type, containerResource: { name, container, current } } };
    }
    const what = `failed to get ${container} container metric value`;
    return { reason: 'FailedGetContainerResourceMetric', message: found, what };
  }
  const now = readable.exported.get(metricKey(metric));
  if (pods !== undefined) return readPods(readable, pods, now);
  if (object !== undefined) return readObject(readable, object, now);
  return readExternal(readable, external!, now);
}
