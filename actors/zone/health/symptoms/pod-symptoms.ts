// Symptoms of pods, reported against the workload that owns them.

import type { ContainerStatus } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isPodActive, isPodReady } from '../../../kinds/pod/pod-status.ts';
import type { Symptom, AlertSubject } from '../alert.ts';

const MINUTE_MS = 60_000;
/**
 * A container that ran for longer than this did not crash at startup, and a container that last exited longer ago is
 * stable again.
 */
const RECENT_MS = 10 * MINUTE_MS;
const RESTARTS_LIMIT = 3;
const MEMORY_MS = 60 * MINUTE_MS;
/** How long a pod may take to start before it causes an alert. Large images and slow registries are common. */
const START_AFTER_MS = 5 * MINUTE_MS;
const UNSCHEDULABLE_AFTER_MS = 10 * MINUTE_MS;
const MESSAGE_LENGTH_LIMIT = 300;

/** Waiting reasons that pass by themselves. */
const TRANSIENT_REASONS = new Set(['', 'ContainerCreating', 'PodInitializing', 'CrashLoopBackOff']);

type Pod = Stored<'Pod'>;
type Found = Omit<Symptom, keyof AlertSubject>;

const containersOf = ({ status }: Pod): readonly ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
];

const endOf = ({ lastState, state }: ContainerStatus) => state?.terminated ?? lastState?.terminated;

/** Whether the pod may have symptoms. Most pods are healthy, and cost no more than this check. */
export const mayHaveSymptoms = (pod: Pod | undefined): boolean =>
  pod !== undefined &&
  isPodActive(pod) &&
  (!isPodReady(pod) ||
    containersOf(pod).some(
      (one) =>
        (one.restartCount ?? 0) >= RESTARTS_LIMIT ||
        one.lastState?.terminated?.reason === 'OOMKilled',
    ));

const short = (text: string): string =>
  text.length > MESSAGE_LENGTH_LIMIT ? `${text.slice(0, MESSAGE_LENGTH_LIMIT)}…` : text;

/** The name of a subject in a title: `Deployment shop/web`. */
export const subjectText = ({ kind, namespace, name }: AlertSubject): string =>
  `${kind} ${namespace === '' ? '' : `${namespace}/`}${name}`;

/** The symptoms of a pod, worst first. `thing` is the pod's workload, or the pod itself. */
export function podSymptoms(pod: Pod, thing: AlertSubject, nowMs: number): readonly Symptom[] {
  if (!isPodActive(pod)) return [];
  const { nodeName = '' } = pod.spec ?? {};
  const machines = nodeName === '' ? undefined : [nodeName];
  const found = [...endings(pod, thing, nowMs), ...waitings(pod, thing)];
  return found.map((one) => ({ ...one, ...thing, machines }));
}

function endings(pod: Pod, thing: AlertSubject, nowMs: number): readonly Found[] {
  const { name = '', namespace = '', uid = '' } = pod.metadata ?? {};
  const { nodeName: node = '' } = pod.spec ?? {};
  const where = `on ${node}`;
  return containersOf(pod).flatMap((container): readonly Found[] => {
    const ended = endOf(container);
    const endedMs = parseTimestamp(ended?.finishedAt);
    if (ended === undefined || endedMs === undefined) return [];
    if (ended.reason === 'OOMKilled' && nowMs - endedMs < MEMORY_MS) {
      return [
        {
          rule: 'out-of-memory',
          severity: 'warning',
          title: `${subjectText(thing)} ran out of memory ${where}`,
          why: `container ${container.name} of pod ${name} used too much memory, and was killed`,
          remedy: `Raise its memory limit, or find out what uses the memory: skein top pods -n ${namespace}`,
          sinceMs: endedMs,
          afterMs: 0,
          untilMs: endedMs + MEMORY_MS,
        },
      ];
    }
    const ranMs = endedMs - (parseTimestamp(ended.startedAt) ?? endedMs);
    const isOften = container.restartCount >= RESTARTS_LIMIT && ranMs < RECENT_MS;
    if (!isOften || nowMs - endedMs >= RECENT_MS) return [];
    const terminationMessage = (ended.message ?? '').trim();
    return [
      {
        rule: 'crashing',
        severity: 'warning',
        title: `${subjectText(thing)} keeps crashing ${where}`,
        why: `container ${container.name} of pod ${name} exited with code ${ended.exitCode}, after ${container.restartCount} restarts${terminationMessage === '' ? '' : `: ${short(terminationMessage)}`}`,
        remedy: `Read its logs: skein logs ${name} -n ${namespace} -c ${container.name} --previous`,
        log: { node, uid, container: container.name },
        sinceMs: endedMs,
        afterMs: 0,
        untilMs: endedMs + RECENT_MS,
      },
    ];
  });
}

function waitings(pod: Pod, thing: AlertSubject): readonly Found[] {
  const { name = '', namespace = '', creationTimestamp } = pod.metadata ?? {};
  const placed = findCondition(pod.status?.conditions, 'PodScheduled');
  if ((pod.spec?.nodeName ?? '') === '') {
    // A pod with scheduling gates, such as those of a Job queue, waits on purpose.
    const isHeld = (pod.spec?.schedulingGates ?? []).length > 0;
    if (placed?.status !== 'False' || isHeld) return [];
    return [
      {
        rule: 'no-room',
        severity: 'warning',
        title: `${subjectText(thing)} has an unschedulable pod`,
        why: short(placed.message ?? ''),
        remedy: `See what would help: skein why pod/${name} -n ${namespace}`,
        sinceMs: parseTimestamp(placed.lastTransitionTime ?? creationTimestamp),
        afterMs: UNSCHEDULABLE_AFTER_MS,
      },
    ];
  }
  return containersOf(pod).flatMap((container): readonly Found[] => {
    const { reason = '', message = '' } = container.state?.waiting ?? {};
    if (TRANSIENT_REASONS.has(reason)) return [];
    const began = parseTimestamp(pod.status?.startTime ?? creationTimestamp) ?? 0;
    return [
      {
        rule: 'cannot-start',
        severity: 'warning',
        title: `${subjectText(thing)} cannot start on ${pod.spec?.nodeName ?? ''}`,
        why: `container ${container.name} of pod ${name}: ${short(message === '' ? reason : message)}`,
        remedy: `Check its image and its settings: skein describe pod/${name} -n ${namespace}`,
        sinceMs: Math.max(began, parseTimestamp(endOf(container)?.finishedAt) ?? 0),
        afterMs: START_AFTER_MS,
      },
    ];
  });
}

/** Since when the pod has been unready: since its creation, if it was never ready. */
export const unreadySinceMs = ({ metadata, status }: Pod): number => {
  const ready = findCondition(status?.conditions, 'Ready');
  return parseTimestamp(ready?.lastTransitionTime ?? metadata?.creationTimestamp) ?? 0;
};
