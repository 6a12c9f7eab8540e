// Symptoms of a workload: those of its pods, pods that cannot be created, and a rollout that makes no progress.

import type { Stored } from '../../../kinds/kinds.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { controllerOf, parseTimestamp } from '../../../kinds/meta/meta.ts';
import { hasDoneItsWork } from '../../../kinds/pod/pod-completion.ts';
import { isPodActive, isPodReady } from '../../../kinds/pod/pod-status.ts';
import { charterOf, ownZone, spreadOf } from '../../../objects/federation/charter.ts';
import { CLAIM_ZONES } from '../../../objects/federation/claim-zones.ts';
import { unreachableZoneOf, ZONE_UNREACHABLE } from '../../../objects/federation/run-once-zones.ts';
import type { Impact, Remedy, Subject } from '../../../objects/health/finding.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { PROGRESS_MS } from './container-symptoms.ts';
import { backoffProblem, evictionProblem } from './failed-pod-symptoms.ts';
import { podsOf, type WorkloadKind } from './owners.ts';
import { missingInputs } from './pod-spec-symptoms.ts';
import { mayHaveSymptoms, podProblems } from './pod-symptoms.ts';
import {
  createRemedy,
  deleteRemedy,
  describeRemedy,
  editRemedy,
  runRemedy,
  targetOf,
} from './remedies.ts';
import {
  APPLY_MS,
  createdMs,
  eventsAbout,
  NEVER,
  shortened,
  subjectOf,
  subjectText,
} from './symptom.ts';
import type { Observations, Problem } from './symptom.ts';
import { revisionOf, revisionsOf, rollbackRemedy } from './revisions.ts';

/** The pods of one workload fail alike, so only this many are examined. */
const SAMPLE_LIMIT = 10;
/** A controller creates its first pod within this time. */
const CREATION_MS = 30_000;

type Pod = Stored<'Pod'>;
type Workload = Stored<WorkloadKind>;

interface Count {
  readonly wanted: number;
  readonly ready: number;
}

function countOf(kind: WorkloadKind, object: Workload): Count {
  if (kind === 'DaemonSet') {
    const { status } = object as Stored<'DaemonSet'>;
    return { wanted: status?.desiredNumberScheduled ?? 0, ready: status?.numberReady ?? 0 };
  }
  const { spec, status } = object as Stored<'Deployment'>;
  return { wanted: spec?.replicas ?? 1, ready: status?.readyReplicas ?? 0 };
}

const countText = (owner: Subject, { ready, wanted }: Count): string =>
  `${subjectText(owner)} has ${ready} of ${wanted} pods ready`;

const impactOf = ({ wanted, ready }: Count): Impact =>
  ready >= wanted ? 'risk' : ready > 0 ? 'degraded' : 'outage';

/** Adds the rollback of a Deployment whose newest revision has the faulty pod, if the revision before still serves. */
function withRollback(
  owner: Subject,
  object: Workload,
  pod: Pod,
  remedies: readonly Remedy[],
  view: ObjectView,
): readonly Remedy[] {
  const [newest, before] = revisionsOf(object, view);
  const template = before?.spec?.template;
  if (template === undefined || newest?.metadata.uid !== controllerOf(pod)?.uid) return remedies;
  // The earlier revision could not start either.
  if (missingInputs({ ...pod, spec: template.spec! }, view).length > 0) return remedies;
  // Otherwise the comparison decides whether the last change is to blame.
  if ((before!.status?.readyReplicas ?? 0) === 0) return remedies;
  const text = `Roll back to revision ${revisionOf(before!)}, which still serves`;
  return [rollbackRemedy(text, owner, before!), ...remedies];
}

/** With `OnDelete` or a partition, a StatefulSet keeps a broken pod after its template was corrected. */
function withReplacement(
  object: Stored<'StatefulSet'>,
  pod: Pod,
  remedies: readonly Remedy[],
): readonly Remedy[] {
  const { updateRevision } = object.status ?? {};
  const revision = pod.metadata.labels?.['controller-revision-hash'] ?? updateRevision;
  if (revision === updateRevision || isPodReady(pod) || !isPodActive(pod)) return remedies;
  const text =
    'The pod still has an earlier template. Delete it, so that it is created from the current one';
  return [deleteRemedy(text, 'Replace pod', subjectOf('Pod', pod)), ...remedies];
}

/** The remedies for a pod that the API refuses. */
function refusalRemedies(owner: Subject, message: string): readonly Remedy[] {
  const { namespace } = owner;
  const account = /serviceaccounts? "([^"]+)" not found/.exec(message)?.[1];
  if (account !== undefined) {
    const subject = { kind: 'ServiceAccount', namespace, name: account };
    return [
      createRemedy(`Create the ServiceAccount ${account}`, 'Create ServiceAccount', subject, {}),
    ];
  }
  const quota = /exceeded quota: ([^,\s]+)/.exec(message)?.[1];
  const correct = editRemedy('Change the pod template so that it is accepted', owner);
  return quota === undefined
    ? [correct]
    : [
        editRemedy(`Raise the ResourceQuota ${quota}`, {
          kind: 'ResourceQuota',
          namespace,
          name: quota,
        }),
        correct,
      ];
}

/** The symptom of a workload that lacks pods because the API refuses them. */
export function refusalProblem(
  owner: Subject,
  object: Workload | Stored<'Job'>,
  view: ObjectView,
): Problem | undefined {
  const condition = findCondition(
    (object as Stored<'Deployment'>).status?.conditions,
    'ReplicaFailure',
  );
  const hasCondition = owner.kind === 'Deployment' || owner.kind === 'ReplicaSet';
  const last = hasCondition
    ? undefined
    : eventsAbout(view, object).find(({ reason }) => reason?.endsWith('Create'));
  const isRefused = condition?.status === 'True' || last?.reason === 'FailedCreate';
  if (!isRefused) return undefined;
  const message = (condition ?? last)?.message ?? '';
  const sinceMs = parseTimestamp(condition?.lastTransitionTime) ?? createdMs(last ?? object);
  return {
    rule: 'too-few-pods',
    impact: 'outage',
    title: `${subjectText(owner)} cannot create its pods`,
    why: shortened(message),
    remedies: refusalRemedies(owner, message),
    sinceMs,
    normalUntilMs: sinceMs + APPLY_MS,
    afterMs: PROGRESS_MS,
  };
}

/** How to start a workload whose zone was removed. A Deployment follows its claims. */
function restartRemedies(
  { kind, namespace }: Subject,
  { spec }: Workload,
  records: Observations['records'],
): readonly Remedy[] {
  const claims = (spec?.template?.spec?.volumes ?? []).flatMap(
    ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [],
  );
  if (kind !== 'Deployment' || claims.length === 0)
    return [{ text: `Delete the ${kind} and apply it again, which starts it in another zone` }];
  const zones = `${CLAIM_ZONES}=${ownZone(records)}`;
  const text = 'Restore its claims from a backup, or start them empty in this zone';
  return [runRemedy(text, namespace, 'annotate', 'pvc', ...claims, '--overwrite', zones)];
}

/** The symptom of a workload that lacks pods or is stuck, if no pod explains it. */
function shortageProblem(
  owner: Subject,
  object: Workload,
  count: Count,
  hasPods: boolean,
  { records }: Observations,
): Problem | undefined {
  const { conditions } = (object as Stored<'Deployment'>).status ?? {};
  const zone = findCondition(conditions, ZONE_UNREACHABLE);
  const title = countText(owner, count);
  const base = { rule: 'too-few-pods', impact: 'outage', title } as const;
  if (zone?.status === 'True') {
    const name = unreachableZoneOf(zone);
    const sinceMs = parseTimestamp(zone.lastTransitionTime);
    if (charterOf(records)?.zones[name] === undefined) {
      const why = `its pods ran only in zone ${name}, which was removed`;
      return {
        ...base,
        why,
        remedies: restartRemedies(owner, object, records),
        sinceMs,
        afterMs: 0,
      };
    }
    const causes = [{ kind: 'Zone', namespace: '', name }];
    // The alert about the lost zone names this workload.
    return { ...base, why: zone.message, remedies: [], causes, sinceMs, afterMs: NEVER };
  }
  const progress = findCondition(conditions, 'Progressing');
  const remedies = [describeRemedy('See its Events', owner)];
  if (progress?.status === 'False') {
    const stalled =
      count.ready >= count.wanted ? `${subjectText(owner)} has a stalled rollout` : title;
    return { ...base, title: stalled, why: progress.message, remedies, afterMs: PROGRESS_MS };
  }
  if (count.ready >= count.wanted) return undefined;
  // The pods are about to be created, or are in another zone. The objects do not tell since when.
  const isExpected = hasPods || spreadOf(records, owner.namespace) !== undefined;
  if (isExpected) return { ...base, remedies, normalUntilMs: NEVER, afterMs: PROGRESS_MS };
  const changedMs = Math.max(
    createdMs(object),
    ...(object.metadata.managedFields ?? []).map(({ time }) => parseTimestamp(time) ?? 0),
    ...(conditions ?? []).map(({ lastTransitionTime }) => parseTimestamp(lastTransitionTime) ?? 0),
  );
  const isPaused = (object as Stored<'Deployment'>).spec?.paused === true;
  return {
    ...base,
    why: isPaused ? 'it is paused, so no pod is created' : 'it has no pod',
    remedies: isPaused
      ? [runRemedy('Resume it', owner.namespace, 'rollout', 'resume', targetOf(owner))]
      : remedies,
    normalUntilMs: changedMs + CREATION_MS,
    afterMs: PROGRESS_MS,
  };
}

export function workloadProblems(
  kind: WorkloadKind,
  object: Workload,
  seen: Observations,
): readonly Problem[] {
  if (object.metadata.deletionTimestamp !== undefined) return [];
  const { view, nowMs } = seen;
  const owner = subjectOf(kind, object);
  const pods = podsOf(kind, object, view);
  const suspects = pods
    .filter((pod) => mayHaveSymptoms(pod) && pod.status?.phase !== 'Failed')
    .toSorted((a, b) => Number(isPodReady(a)) - Number(isPodReady(b)))
    .slice(0, SAMPLE_LIMIT)
    .map((pod) => ({ pod, problems: podProblems(owner, pod, seen) }));
  const { wanted: replicas, ready } = countOf(kind, object);
  const wanted = replicas - pods.filter((pod) => isPodActive(pod) && hasDoneItsWork(pod)).length;
  // A crashing container without a readiness probe is ready for a moment after each restart.
  const flapping = suspects.filter(
    ({ pod, problems }) => isPodReady(pod) && problems[0]?.impact === 'outage',
  );
  const count = { wanted, ready: ready - flapping.length };
  const ofPods = suspects.flatMap(({ pod, problems }) =>
    problems.map((problem) => {
      if ((problem.causes ?? []).some((cause) => cause.kind === 'Node')) return problem;
      const remedies =
        kind === 'StatefulSet'
          ? withReplacement(object as Stored<'StatefulSet'>, pod, problem.remedies)
          : withRollback(owner, object, pod, problem.remedies, view);
      return { ...problem, remedies };
    }),
  );
  const isShort = pods.filter(isPodActive).length < replicas || kind === 'Deployment';
  const backoff = backoffProblem(owner, pods, seen);
  const explained = [
    ...ofPods,
    backoff ?? [],
    (isShort && refusalProblem(owner, object, view)) || [],
  ].flat();
  const isBlocking = ({ impact }: Problem): boolean => impact === 'outage';
  const isNormal = ({ normalUntilMs = 0 }: Problem): boolean => nowMs < normalUntilMs;
  const countedTitle = ({ rule, machines }: Problem): { readonly title?: string } =>
    rule === 'too-few-pods' && machines !== undefined && ready < wanted
      ? { title: countText(owner, count) }
      : {};
  return [
    ...explained,
    (!explained.some(isBlocking) && shortageProblem(owner, object, count, pods.length > 0, seen)) ||
      [],
    (backoff === undefined && evictionProblem(owner, pods, seen)) || [],
  ]
    .flat()
    .toSorted(
      (a, b) =>
        Number(isNormal(a)) - Number(isNormal(b)) ||
        Number(isBlocking(b)) - Number(isBlocking(a)) ||
        // The workload's own faults come before what a lost machine adds.
        Number(a.rule === 'too-few-pods') - Number(b.rule === 'too-few-pods'),
    )
    .map((problem) =>
      isBlocking(problem)
        ? { ...problem, impact: impactOf(count), ...countedTitle(problem) }
        : problem,
    );
}
