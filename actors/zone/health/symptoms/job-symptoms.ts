// Symptoms of Jobs and CronJobs: pods that cannot run, and a failure of the Job, or of the latest Job of a CronJob.

import { parseCronSchedule } from '../../../kinds/batch/cron-schedule.ts';
import { createCronTimes } from '../../../kinds/batch/cron-times.ts';
import { findCondition, isConditionTrue } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isPodActive } from '../../../kinds/pod/pod-status.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import { PROGRESS_MS } from './container-symptoms.ts';
import { ownerOf } from './owners.ts';
import { failureOf, podProblems } from './pod-symptoms.ts';
import { deleteRemedy, editRemedy, runRemedy } from './remedies.ts';
import {
  createdMs,
  NEVER,
  subjectOf,
  subjectText,
  type Observations,
  type Problem,
} from './symptom.ts';
import { refusalProblem } from './workload-symptoms.ts';
import { risk } from './risk.ts';

/** A failure that has not been cleaned up after this time is assumed to be known. */
const FAILURE_TTL_MS = 24 * 3_600_000;
const SAMPLE_LIMIT = 10;
const HELPER = /proxy|sidecar|agent/;

type Job = Stored<'Job'>;

const hasEnded = ({ status }: Job): boolean =>
  ['Complete', 'Failed'].some((type) => isConditionTrue(status?.conditions, type));

/** A Job ends when all its containers have ended, so a proxy or agent must be a sidecar. */
function unendingProblems(owner: Subject, pod: Stored<'Pod'>): readonly Problem[] {
  const all = (pod.spec?.containers ?? []).map(({ name }) => ({
    name,
    state: pod.status?.containerStatuses?.find((one) => one.name === name)?.state,
  }));
  const done = all.find(({ state }) => state?.terminated?.exitCode === 0);
  const helper = all.find(
    (one) => one.state?.running !== undefined && (done === all[0] || HELPER.test(one.name)),
  );
  if (done === undefined || helper === undefined) return [];
  const sinceMs = parseTimestamp(done.state?.terminated?.finishedAt) ?? createdMs(pod);
  return [
    risk(
      'no-effect',
      `${subjectText(owner)} may never complete`,
      `container ${done.name} has succeeded, but ${helper.name} keeps running, and a Job waits for all its containers`,
      sinceMs,
      [
        editRemedy(
          `If ${helper.name} only serves the other, make it a sidecar: an init container with restartPolicy: Always`,
          owner,
        ),
      ],
    ),
  ];
}

function runningProblems(job: Job, seen: Observations): readonly Problem[] {
  if (hasEnded(job) || job.spec?.suspend === true) return [];
  const owner = ownerOf('Job', job);
  const pods = seen.view.listOwnedBy('Pod', job.metadata.uid).filter(isPodActive);
  const problems =
    pods.length === 0
      ? [refusalProblem(owner, job, seen.view) ?? []].flat()
      : pods
          .slice(0, SAMPLE_LIMIT)
          .flatMap((pod) => [...podProblems(owner, pod, seen), ...unendingProblems(owner, pod)]);
  return problems
    // The pod of a Job need not be ready, for example while one of its containers has finished.
    .filter(({ rule, machines, causes }) => rule !== 'too-few-pods' || !machines || causes)
    .map((problem) => (problem.impact === 'outage' ? { ...problem, impact: 'degraded' } : problem));
}

function failure(job: Job, owner: Subject, seen: Observations): readonly Problem[] {
  const failed = findCondition(job.status?.conditions, 'Failed');
  const failedMs = parseTimestamp(failed?.lastTransitionTime) ?? seen.nowMs;
  if (failed?.status !== 'True' || seen.nowMs - failedMs >= FAILURE_TTL_MS) return [];
  const run = subjectOf('Job', job);
  const { namespace, name } = run;
  const [pod] = seen.view
    .listOwnedBy('Pod', job.metadata.uid)
    .filter(({ status }) => status?.phase === 'Failed')
    .toSorted((a, b) => createdMs(b) - createdMs(a));
  const isLate = failed.reason === 'DeadlineExceeded';
  const ofPod = isLate || pod === undefined ? undefined : failureOf(owner, pod, seen);
  const summary = isLate
    ? `it ran longer than its activeDeadlineSeconds of ${job.spec?.activeDeadlineSeconds}`
    : failed.message;
  return [
    {
      rule: 'job-failed',
      impact: 'degraded',
      title: `${subjectText(owner)} failed`,
      why: [owner.kind === 'Job' ? [] : `Job ${name}`, summary ?? [], ofPod?.why ?? []]
        .flat()
        .join(': '),
      log: ofPod?.log ?? { namespace, job: name },
      remedies: [
        ...(ofPod?.remedies ?? []),
        runRemedy('Read its logs', namespace, 'logs', `job/${name}`, '--since', '24h'),
        owner.kind === 'Job'
          ? deleteRemedy(
              'Delete the Job, and create it again once the cause is fixed',
              'Delete Job',
              run,
            )
          : editRemedy('Correct the CronJob; its next successful run ends this finding', owner),
      ],
      sinceMs: failedMs,
      afterMs: 0,
      untilMs: failedMs + FAILURE_TTL_MS,
    },
  ];
}

export const jobProblems = (job: Job, seen: Observations): readonly Problem[] => [
  ...runningProblems(job, seen),
  ...failure(job, ownerOf('Job', job), seen),
];

/** With `concurrencyPolicy: Forbid`, a Job that hangs keeps all later ones from starting. */
function blockage(cronJob: Stored<'CronJob'>, jobs: readonly Job[]): readonly Problem[] {
  const { concurrencyPolicy, schedule = '', timeZone, suspend } = cronJob.spec ?? {};
  const running = jobs.find((job) => !hasEnded(job));
  const parsed = parseCronSchedule(schedule);
  if (
    concurrencyPolicy !== 'Forbid' ||
    suspend === true ||
    running === undefined ||
    typeof parsed === 'string'
  )
    return [];
  const startMs = createdMs(running);
  const { next } = createCronTimes(parsed, timeZone);
  const usualMs = Math.max(
    0,
    ...jobs.map((job) => (parseTimestamp(job.status?.completionTime) ?? 0) - createdMs(job)),
  );
  const sinceMs = Math.max(
    next(startMs, startMs) ?? NEVER,
    startMs + Math.max(PROGRESS_MS, 3 * usualMs),
  );
  const run = subjectOf('Job', running);
  return [
    {
      rule: 'runs-skipped',
      impact: 'degraded',
      title: `${subjectText(subjectOf('CronJob', cronJob))} skips its runs`,
      why: `Job ${run.name} has not ended, and concurrencyPolicy is Forbid`,
      log: { namespace: run.namespace, job: run.name },
      remedies: [
        deleteRemedy('If that Job hangs, delete it', 'Delete Job', run),
        editRemedy('Limit its runs with activeDeadlineSeconds', subjectOf('CronJob', cronJob)),
      ],
      sinceMs,
      normalUntilMs: sinceMs,
      afterMs: 0,
    },
  ];
}

/** A CronJob is healthy again once a later Job succeeds. */
export function cronJobProblems(
  cronJob: Stored<'CronJob'>,
  seen: Observations,
): readonly Problem[] {
  const jobs = seen.view
    .listOwnedBy('Job', cronJob.metadata.uid)
    .toSorted((a, b) => createdMs(a) - createdMs(b));
  const latest = jobs.findLast(hasEnded);
  return [
    ...(latest === undefined ? [] : failure(latest, subjectOf('CronJob', cronJob), seen)),
    ...jobs.slice(-SAMPLE_LIMIT).flatMap((job) => runningProblems(job, seen)),
    ...blockage(cronJob, jobs),
  ];
}
