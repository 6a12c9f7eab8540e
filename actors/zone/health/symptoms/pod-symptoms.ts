// Symptoms of a pod, reported against the workload that owns it.

import type { ContainerStatus } from 'kubernetes-types/core/v1.d.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { findCondition, isConditionTrue } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { isPodCompleted } from '../../../kinds/pod/pod-completion.ts';
import { isPodActive, isPodReady, isSuperseded } from '../../../kinds/pod/pod-status.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import {
  containerText,
  exitProblem,
  exitText,
  logOf,
  outOfMemory,
  PROGRESS_MS,
  readinessProblem,
  type ContainerCase,
} from './container-symptoms.ts';
import { dependenciesOf } from './dependencies.ts';
import { editRemedy, patchRemedy, runRemedy } from './remedies.ts';
import { schedulingProblem } from './scheduling-symptoms.ts';
import { containerStartProblem, setupProblem } from './start-symptoms.ts';
import {
  createdMs,
  eventsAbout,
  MINUTE_MS,
  NEVER,
  shortened,
  subjectOf,
  subjectText,
} from './symptom.ts';
import type { Observations, Problem } from './symptom.ts';

/** An init container or an image pull that takes longer is worth a look. */
const SLOW_START_MS = 3 * MINUTE_MS;

type Pod = Stored<'Pod'>;

const statusesOf = ({ status }: Pod): readonly ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
];

/** Whether the pod may have symptoms. Most pods are healthy, and cost no more than this check. */
export const mayHaveSymptoms = (pod: Pod): boolean =>
  pod.metadata.deletionTimestamp !== undefined ||
  (pod.status?.phase !== 'Succeeded' &&
    !isPodCompleted(pod) &&
    (!isPodReady(pod) || statusesOf(pod).some(({ restartCount }) => restartCount > 0)));

/** Since when the pod has been ready or unready. */
export const readinessSinceMs = (pod: Pod): number =>
  parseTimestamp(findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime) ??
  createdMs(pod);

function containersOf(
  owner: Subject,
  pod: Pod,
  { view, nowMs }: Observations,
): readonly ContainerCase[] {
  let read: readonly Stored<'Event'>[] | undefined;
  const events = (): readonly Stored<'Event'>[] => (read ??= eventsAbout(view, pod));
  const conditions = view.get('Node', '', pod.spec?.nodeName ?? '')?.status?.conditions;
  const nodeChangedMs = parseTimestamp(findCondition(conditions, 'Ready')?.lastTransitionTime) ?? 0;
  return statusesOf(pod).map((status) => {
    const isNamed = ({ name }: { readonly name: string }): boolean => name === status.name;
    const init = pod.spec?.initContainers?.find(isNamed);
    const spec = init ?? pod.spec?.containers?.find(isNamed) ?? { name: status.name };
    return { owner, pod, spec, status, isInit: init !== undefined, nodeChangedMs, events, nowMs };
  });
}

/** Why a pod has failed permanently. */
export function failureOf(
  owner: Subject,
  pod: Pod,
  seen: Observations,
): Pick<Problem, 'why' | 'log' | 'remedies'> {
  const { reason, message = '' } = pod.status ?? {};
  if (reason === 'Evicted') {
    const remedies = [
      editRemedy('Raise its request and limit for that resource, or let it use less', owner),
    ];
    return { why: `pod ${pod.metadata.name} was evicted: ${shortened(message)}`, remedies };
  }
  const failed = containersOf(owner, pod, seen).find(
    ({ status }) => (status.state?.terminated?.exitCode ?? 0) !== 0,
  );
  const exit = failed?.status.state?.terminated;
  if (failed === undefined || exit === undefined) return { why: shortened(message), remedies: [] };
  if (exit.reason === 'OOMKilled') return outOfMemory(failed);
  const why =
    reason === undefined ? `${containerText(failed)} ${exitText(exit)}` : shortened(message);
  return { why, log: logOf(failed), remedies: [] };
}

function terminationProblem(owner: Subject, pod: Pod, { view }: Observations): Problem | undefined {
  const { deletionTimestamp, finalizers = [], name } = pod.metadata;
  // The deletion timestamp is the end of the grace period.
  const sinceMs = parseTimestamp(deletionTimestamp);
  if (sinceMs === undefined) return undefined;
  const node = view.get('Node', '', pod.spec?.nodeName ?? '');
  const isLost = node !== undefined && !isNodeReady(node);
  const isHeld = finalizers.length > 0 && !isLost;
  const failure = eventsAbout(view, pod).find(({ reason }) => reason === 'FailedKillPod')?.message;
  const cause = failure === undefined || isLost ? '' : `: ${shortened(failure)}`;
  const removal = { metadata: { finalizers: null } };
  return {
    rule: 'stuck-terminating',
    impact: owner.kind === 'StatefulSet' ? 'outage' : 'risk',
    title: `${subjectText(owner)} has a pod that does not terminate`,
    why: isHeld
      ? `pod ${name} waits for the finalizer ${finalizers.join(', ')}`
      : `the machine ${pod.spec?.nodeName ?? ''} has not confirmed that pod ${name} has stopped${cause}`,
    remedies: [
      isHeld
        ? patchRemedy(
            'Start the controller of that finalizer. If it is gone, remove the finalizer',
            'Remove finalizers',
            subjectOf('Pod', pod),
            removal,
          )
        : runRemedy('Check the machine', '', 'doctor'),
    ],
    causes: isLost ? [subjectOf('Node', node)] : [],
    sinceMs,
    normalUntilMs: sinceMs + (isLost && owner.kind === 'StatefulSet' ? 0 : 30_000),
    afterMs: isLost ? NEVER : PROGRESS_MS,
  };
}

/** Why an unready pod is waiting, although nothing has failed. */
function waitingProblem(
  owner: Subject,
  pod: Pod,
  containers: readonly ContainerCase[],
  { view }: Observations,
): Problem {
  const { name } = pod.metadata;
  const sinceMs = readinessSinceMs(pod);
  const base = {
    rule: 'too-few-pods',
    impact: 'outage',
    title: `${subjectText(owner)} ${owner.kind === 'Pod' ? 'is' : 'has a pod that is'} not ready`,
    sinceMs,
  } as const;
  const node = view.get('Node', '', pod.spec?.nodeName ?? '');
  if (node !== undefined && !isNodeReady(node)) {
    const machine = subjectOf('Node', node);
    // A DaemonSet's pod stays on a machine that is off for maintenance.
    const isPlanned = owner.kind === 'DaemonSet' && node.spec?.unschedulable === true;
    const why = `pod ${name} is on the machine ${machine.name}, which is down`;
    return {
      ...base,
      why,
      remedies: [{ text: `Start ${machine.name}` }],
      causes: [machine],
      afterMs: isPlanned ? NEVER : PROGRESS_MS,
    };
  }
  const slow = { ...base, normalUntilMs: sinceMs + SLOW_START_MS, afterMs: PROGRESS_MS };
  const init = containers.find(
    ({ isInit, spec, status }) =>
      isInit && spec.restartPolicy === undefined && status.state?.running,
  );
  if (init !== undefined) {
    const remedies = [editRemedy('Provide what it waits for, or correct its command', owner)];
    return {
      ...slow,
      why: `${containerText(init)} has not finished`,
      log: logOf(init, false),
      remedies,
    };
  }
  const hooked = containers.find(
    ({ spec, status }) =>
      spec.lifecycle?.postStart !== undefined &&
      status.state?.waiting !== undefined &&
      // A container that has an instance and still waits is in its hook.
      status.containerID !== status.lastState?.terminated?.containerID,
  );
  if (hooked !== undefined) {
    const remedies = [editRemedy('Make the hook end, or run its work in the background', owner)];
    return { ...slow, why: `${containerText(hooked)} waits for its postStart hook`, remedies };
  }
  const gate = pod.spec?.readinessGates?.find(
    ({ conditionType }) => !isConditionTrue(pod.status?.conditions, conditionType),
  );
  if (gate !== undefined && containers.every(({ status, isInit }) => isInit || status.ready)) {
    const remedies = [
      editRemedy('Start the controller that sets this condition, or remove the gate', owner),
    ];
    return {
      ...slow,
      why: `pod ${name} waits for its readiness gate ${gate.conditionType}`,
      remedies,
    };
  }
  const last = containers[0]?.events()[0]?.message;
  const why = `pod ${name} is starting${last === undefined ? '' : `: ${shortened(last)}`}`;
  return {
    ...slow,
    why,
    remedies: [runRemedy('See its Events', owner.namespace, 'describe', `pod/${name}`)],
  };
}

/** A pod that was unready long before its machine went down has a fault of its own. */
function wasUnreadyFirst(pod: Pod, { view }: Observations): boolean {
  const ready = findCondition(
    view.get('Node', '', pod.spec?.nodeName ?? '')?.status?.conditions,
    'Ready',
  );
  return readinessSinceMs(pod) + SLOW_START_MS <= (parseTimestamp(ready?.lastTransitionTime) ?? 0);
}

function withDependencies(problem: Problem, pod: Pod, { view }: Observations): Problem {
  const causes = dependenciesOf(pod, view);
  return causes.length === 0 ? problem : { ...problem, causes };
}

/** The symptoms of a pod, worst first. `owner` is the pod's workload, or the pod itself. */
export function podProblems(owner: Subject, pod: Pod, seen: Observations): readonly Problem[] {
  if (!mayHaveSymptoms(pod) || isSuperseded(pod)) return [];
  const node = pod.spec?.nodeName ?? '';
  const found = (): readonly (Problem | undefined)[] => {
    if (!isPodActive(pod)) return [terminationProblem(owner, pod, seen)];
    if (node === '') return [schedulingProblem(owner, pod, seen.view)];
    const containers = containersOf(owner, pod, seen);
    const own = containers.flatMap(
      (one) => containerStartProblem(one, seen) ?? exitProblem(one) ?? [],
    );
    if (isPodReady(pod)) return own;
    const isPending = pod.status?.phase === 'Pending';
    const waiting = waitingProblem(owner, pod, containers, seen);
    const causes = [
      ...own,
      ...containers.flatMap((one) => readinessProblem(one, readinessSinceMs(pod)) ?? []),
      (isPending && setupProblem(owner, pod, eventsAbout(seen.view, pod))) || [],
    ].flat();
    if (waiting.causes !== undefined)
      return [...(wasUnreadyFirst(pod, seen) ? causes : own), waiting];
    return causes.some(({ impact }) => impact === 'outage') ? causes : [waiting, ...causes];
  };
  return found()
    .flatMap((problem) => problem ?? [])
    .filter(({ untilMs = Infinity }) => seen.nowMs < untilMs)
    .map((problem) => (node === '' ? problem : { ...problem, machines: [node] }))
    // Only a program that has run, and so has a log, can have failed for a dependency.
    .map((problem) => (problem.log === undefined ? problem : withDependencies(problem, pod, seen)));
}

/** A pod without a workload, or one that a user asks about. */
export function singlePodProblems(
  owner: Subject,
  pod: Pod,
  seen: Observations,
): readonly Problem[] {
  if (pod.status?.phase !== 'Failed' || pod.metadata.deletionTimestamp !== undefined)
    return podProblems(owner, pod, seen);
  const subject = subjectOf('Pod', pod);
  const failure = failureOf(owner, pod, seen);
  const removal = runRemedy(
    'When you have seen enough, delete the pod',
    subject.namespace,
    'delete',
    `pod/${subject.name}`,
  );
  return [
    {
      rule: 'pod-failed',
      impact: 'degraded',
      title: `${subjectText(subject)} failed`,
      ...failure,
      remedies: [...failure.remedies, removal],
      sinceMs: readinessSinceMs(pod),
      afterMs: NEVER,
    },
  ];
}
