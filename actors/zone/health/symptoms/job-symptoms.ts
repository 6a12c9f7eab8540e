// Symptoms of failed Jobs: standalone Jobs, and the latest Job of a CronJob.

import { findCondition, isConditionTrue } from '../../../kinds/meta/conditions.ts';
import { controllerOf, parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Symptom, AlertSubject } from '../alert.ts';
import { podSymptoms, subjectText } from './pod-symptoms.ts';

/** A failure that has not been cleaned up after this time is assumed to be known. */
const FAILURE_TTL_MS = 24 * 3_600_000;

type Job = Stored<'Job'>;

/** The subject of a Job's alerts: its CronJob, if it has one. */
export function ownerOfJob(job: Job): AlertSubject {
  const owner = controllerOf(job);
  return owner?.kind === 'CronJob'
    ? { ...subjectOf(job), kind: 'CronJob', name: owner.name }
    : subjectOf(job);
}

const subjectOf = ({ metadata }: Job): AlertSubject => ({
  kind: 'Job',
  namespace: metadata?.namespace ?? '',
  name: metadata?.name ?? '',
});

export function jobSymptoms(job: Job, view: ObjectView, nowMs: number): readonly Symptom[] {
  const thing = subjectOf(job);
  const ofPods = view
    .listOwnedBy('Pod', job.metadata?.uid ?? '')
    .flatMap((pod) => podSymptoms(pod, thing, nowMs));
  // A Job of a CronJob is reported through the CronJob.
  const isOwned = controllerOf(job)?.kind === 'CronJob';
  return [...ofPods, ...(isOwned ? [] : failure(job, thing, nowMs))];
}

/** A CronJob is healthy again once a later Job succeeds. */
export function cronJobSymptoms(
  cronJob: Stored<'CronJob'>,
  view: ObjectView,
  nowMs: number,
): readonly Symptom[] {
  const { name = '', namespace = '', uid = '' } = cronJob.metadata ?? {};
  const made = (job: Job): number => parseTimestamp(job.metadata?.creationTimestamp) ?? 0;
  const ended = view
    .listOwnedBy('Job', uid)
    .filter(({ status }) =>
      ['Complete', 'Failed'].some((type) => isConditionTrue(status?.conditions, type)),
    );
  const latest = ended.reduce<Job | undefined>(
    (last, job) => (last === undefined || made(job) >= made(last) ? job : last),
    undefined,
  );
  return latest === undefined ? [] : failure(latest, { kind: 'CronJob', namespace, name }, nowMs);
}

function failure(
  { metadata, status }: Job,
  thing: AlertSubject,
  nowMs: number,
): readonly Symptom[] {
  const failed = findCondition(status?.conditions, 'Failed');
  const failedMs = parseTimestamp(failed?.lastTransitionTime) ?? nowMs;
  if (failed?.status !== 'True' || nowMs - failedMs >= FAILURE_TTL_MS) return [];
  return [
    {
      ...thing,
      rule: 'job-failed',
      severity: 'warning',
      title: `${subjectText(thing)} failed`,
      why: failed.message,
      remedy: `Read its logs: skein logs job/${metadata?.name ?? ''} -n ${thing.namespace} --since 24h`,
      sinceMs: failedMs,
      afterMs: 0,
      untilMs: failedMs + FAILURE_TTL_MS,
    },
  ];
}
