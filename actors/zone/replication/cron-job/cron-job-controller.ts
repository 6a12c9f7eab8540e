// The CronJob controller: creates a Job when one is due, and deletes old ones.
//
// A Job and the status that records its scheduled time are written together. So whichever peer does it, and whenever
// that peer dies, no scheduled time gets two Jobs, and none is missed.

import type { CronJobStatus, Job } from 'kubernetes-types/batch/v1.d.ts';
import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey, workKeys } from '../../duties/controller.ts';
import { parseCronSchedule } from '../../../kinds/batch/cron-schedule.ts';
import { createCronTimes, type CronTimes } from '../../../kinds/batch/cron-times.ts';
import { isRescheduled, RECENT_RUN_MS, skippedUntilMs } from '../../../kinds/batch/skipped-runs.ts';
import { apiVersionOf, kindDefinition } from '../../../kinds/kind-table.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { controllerOf, parseTimestamp, timestamp } from '../../../kinds/meta/meta.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { endOf } from '../job/job-status.ts';
import { RETRY_MS } from '../pod-creation.ts';
import { createRun, runName } from './cron-run.ts';
import { surplusRuns } from './finished-runs.ts';

/** The clocks of peers differ a little, so a Job is created this long after its scheduled time and never too early. */
const LATE_MS = 100;
/** A CronJob with more missed schedules than this gets a warning. */
const MISSED_LIMIT = 100;
/** The most old Jobs that are deleted together; the rest follows at once. */
const BURST_LIMIT = 50;
/** Marks the key of a CronJob whose schedule was changed, since the API of 0.2.0 does not record skipped runs. */
const CHANGED = 'changed:';

type Active = NonNullable<CronJobStatus['active']>;

interface Decision {
  readonly writes: readonly ObjectWrite[];
  readonly notes: readonly Note[];
  readonly active: Active;
  /** The scheduled time that this decision handles. */
  readonly doneMs?: number;
  readonly isRefused?: boolean;
}

const note = (
  about: Stored<'CronJob'>,
  type: Note['type'],
  reason: string,
  message: string,
): Note => ({
  kind: 'CronJob',
  about,
  type,
  reason,
  message,
});

const referenceTo = ({ metadata }: Job): Active[number] => ({
  apiVersion: apiVersionOf(kindDefinition('Job').names),
  kind: 'Job',
  name: metadata?.name ?? '',
  namespace: metadata?.namespace ?? '',
  uid: metadata?.uid ?? '',
});

/**
 * The CronJob's Jobs that still run, including those that were started by hand. Also records Events for its Jobs that
 * have finished or disappeared.
 */
function stillActive(
  cronJob: Stored<'CronJob'>,
  runs: readonly Stored<'Job'>[],
): { readonly active: Active; readonly notes: readonly Note[] } {
  const notes: Note[] = [];
  const active = (cronJob.status?.active ?? []).filter(({ uid, name }) => {
    const run = runs.find(({ metadata }) => metadata.uid === uid);
    const end = run && endOf(run);
    if (run === undefined) {
      notes.push(note(cronJob, 'Normal', 'MissingJob', `Active job went missing: ${name}`));
    } else if (end !== undefined) {
      const message = `Saw completed job: ${name}, condition: ${end.type}`;
      notes.push(note(cronJob, 'Normal', 'SawCompletedJob', message));
    }
    return run !== undefined && end === undefined;
  });
  const listed = new Set(active.map(({ uid }) => uid));
  const unlisted = runs.filter(
    (run) => endOf(run) === undefined && !isEnding(run) && !listed.has(run.metadata.uid),
  );
  return { active: [...active, ...unlisted.map(referenceTo)], notes };
}

function remove(
  cronJob: Stored<'CronJob'>,
  runs: readonly Stored<'Job'>[],
): Omit<Decision, 'active'> {
  return {
    writes: runs.map((object) => ({ type: 'delete', kind: 'Job', object })),
    notes: runs.map(({ metadata }) =>
      note(cronJob, 'Normal', 'SuccessfulDelete', `Deleted job ${metadata.name}`),
    ),
  };
}

/** Reasons of a waiting container that no wait for capacity or for another pod explains. */
const START_ERRORS = /^(ErrImage\w+|ImagePullBackOff|InvalidImageName|CreateContainerConfigError)$/;

/** Whether no container of the Job has ever run, and none can. The next run replaces such a Job without harm. */
function cannotStart(view: ObjectView, { metadata, status }: Stored<'Job'>): boolean {
  const pods = view.listOwnedBy('Pod', metadata.uid);
  const isStuck = ({ status: own }: Stored<'Pod'>): boolean => {
    const containers = [...(own?.initContainerStatuses ?? []), ...(own?.containerStatuses ?? [])];
    return (
      containers.every(
        ({ state, lastState, restartCount }) =>
          state?.waiting !== undefined && lastState?.terminated === undefined && restartCount === 0,
      ) && containers.some(({ state }) => START_ERRORS.test(state?.waiting?.reason ?? ''))
    );
  };
  return (
    pods.length > 0 && (status?.succeeded ?? 0) + (status?.failed ?? 0) === 0 && pods.every(isStuck)
  );
}

/** Creates the Job that was due at `dueMs`, unless something forbids it. */
function run(
  view: ObjectView,
  cronJob: Stored<'CronJob'>,
  runs: readonly Stored<'Job'>[],
  active: Active,
  dueMs: number,
  moment: Moment,
): Decision {
  const { startingDeadlineSeconds = Infinity, concurrencyPolicy } = cronJob.spec ?? {};
  const nothing = { writes: [], notes: [], active };
  if (dueMs + startingDeadlineSeconds * 1_000 < moment.nowMs) {
    const when = new Date(dueMs).toUTCString().replace('GMT', '+0000');
    const message = `Missed scheduled time to start a job: ${when}`;
    return { ...nothing, notes: [note(cronJob, 'Warning', 'MissSchedule', message)] };
  }
  const unstartable = runs.filter(
    (one) => endOf(one) === undefined && !isEnding(one) && cannotStart(view, one),
  );
  const running = active.filter(
    ({ uid }) => !unstartable.some(({ metadata }) => metadata.uid === uid),
  );
  if (concurrencyPolicy === 'Forbid' && running.length > 0) {
    const message =
      'Not starting job because prior execution is running and concurrency policy is Forbid';
    return { ...nothing, notes: [note(cronJob, 'Normal', 'JobAlreadyActive', message)] };
  }
  // The name is taken. A second Job for the same scheduled time would be worse than none.
  const name = runName(cronJob, dueMs);
  if (view.get('Job', cronJob.metadata.namespace, name) !== undefined) {
    return { ...nothing, doneMs: dueMs };
  }
  const uids = new Set(active.map(({ uid }) => uid));
  const isReplaced = (one: Stored<'Job'>): boolean =>
    unstartable.includes(one) || (concurrencyPolicy === 'Replace' && uids.has(one.metadata.uid));
  const replaced = remove(cronJob, runs.filter(isReplaced));
  const created = createRun(view, cronJob, dueMs, moment);
  if (typeof created === 'string') {
    const message = `Error creating job: ${created}`;
    const notes = [note(cronJob, 'Warning', 'FailedCreate', message)];
    return { ...nothing, notes, isRefused: true };
  }
  const started = note(cronJob, 'Normal', 'SuccessfulCreate', `Created job ${name}`);
  return {
    writes: [...replaced.writes, ...created.writes],
    notes: [...replaced.notes, started],
    active: [...(concurrencyPolicy === 'Replace' ? [] : running), referenceTo(created.job)],
    doneMs: dueMs,
  };
}

function missedNotes(cronJob: Stored<'CronJob'>, times: CronTimes, sinceMs: number, nowMs: number) {
  const firstMs = times.next(sinceMs, sinceMs) ?? Infinity;
  const secondMs = times.next(sinceMs, firstMs) ?? Infinity;
  if ((nowMs - firstMs) / (secondMs - firstMs) < MISSED_LIMIT) return [];
  const message =
    'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew';
  return [note(cronJob, 'Warning', 'TooManyMissedTimes', message)];
}

function lastSuccess(
  { status }: Stored<'CronJob'>,
  runs: readonly Stored<'Job'>[],
): string | undefined {
  const times = runs.flatMap((one) => one.status?.completionTime ?? []);
  return [...times, status?.lastSuccessfulTime]
    .filter((time) => time !== undefined)
    .reduce<string | undefined>((a, b) => (a === undefined || a < b ? b : a), undefined);
}

/** Timers are monotonic, so only polling notices a step of the wall clock. */
const CLOCK_CHECK_INTERVAL_MS = 60_000;

/** Reconciles one CronJob. */
export function reconcileCronJob(view: ObjectView, key: string, moment: Moment): Plan {
  const isChanged = key.startsWith(CHANGED);
  const { namespace, name } = parseWorkKey(isChanged ? key.slice(CHANGED.length) : key);
  const cronJob = view.get('CronJob', namespace, name);
  if (cronJob === undefined || isEnding(cronJob)) return NO_PLAN;
  const { nowMs } = moment;
  const { schedule = '', timeZone, suspend } = cronJob.spec ?? {};
  const parsed = parseCronSchedule(schedule);
  // The schedule cannot be parsed. This should not happen, because validation refuses invalid schedules.
  if (typeof parsed === 'string') return NO_PLAN;
  const times = createCronTimes(parsed, timeZone);
  const { status, metadata } = cronJob;
  const sinceMs = parseTimestamp(status?.lastScheduleTime ?? metadata.creationTimestamp) ?? nowMs;
  const runs = view.listOwnedBy('Job', metadata.uid);
  const { active, notes } = stillActive(cronJob, runs);
  const old = remove(cronJob, surplusRuns(cronJob, runs).slice(0, BURST_LIMIT));

  const skippedMs = skippedUntilMs(cronJob);
  const dueMs = suspend === true ? undefined : times.last(sinceMs, nowMs);
  const started: Decision =
    dueMs === undefined || dueMs <= skippedMs
      ? { writes: [], notes: [], active }
      : isChanged && nowMs - dueMs > RECENT_RUN_MS
        ? { writes: [], notes: [], active, doneMs: dueMs }
        : run(view, cronJob, runs, active, dueMs, moment);
  const lastSuccessfulTime = lastSuccess(cronJob, runs);
  const next: CronJobStatus = {
    ...(started.active.length > 0 && { active: [...started.active] }),
    ...(status?.lastScheduleTime && { lastScheduleTime: status.lastScheduleTime }),
    ...(started.doneMs !== undefined && { lastScheduleTime: timestamp(started.doneMs) }),
    ...(lastSuccessfulTime !== undefined && { lastSuccessfulTime }),
  };
  const nextMs = suspend === true ? undefined : times.next(started.doneMs ?? sinceMs, nowMs);
  const nextInMs = nextMs === undefined ? Infinity : nextMs + LATE_MS - nowMs;
  const checkInMs = started.isRefused === true ? Math.min(RETRY_MS, nextInMs) : nextInMs;
  return {
    writes: [
      ...old.writes,
      ...started.writes,
      ...(sameJson(next, status ?? {})
        ? []
        : [{ type: 'update', kind: 'CronJob', object: { ...cronJob, status: next } } as const]),
    ],
    notes: [
      ...notes,
      ...old.notes,
      ...(started.doneMs === undefined
        ? []
        : missedNotes(cronJob, times, Math.max(sinceMs, skippedMs), nowMs)),
      ...started.notes,
    ],
    requeueAfterMs: Number.isFinite(checkInMs)
      ? Math.min(checkInMs, CLOCK_CHECK_INTERVAL_MS)
      : undefined,
  };
}

function keysOf({ kind, key, object, previous }: ObjectChange): readonly string[] {
  if (kind === 'CronJob') {
    const now = object as Stored<'CronJob'> | undefined;
    const before = previous as Stored<'CronJob'> | undefined;
    const isChanged =
      before !== undefined &&
      now !== undefined &&
      isRescheduled(now, before) &&
      skippedUntilMs(now) === skippedUntilMs(before);
    const own = workKey(key.namespace, key.name);
    return [isChanged ? `${CHANGED}${own}` : own];
  }
  const owner = controllerOf(object ?? previous ?? {});
  return owner?.kind === 'CronJob' ? [workKey(key.namespace, owner.name)] : [];
}

export const cronJobController: Controller = {
  name: 'cron-job',
  writes: {
    CronJob: ['update-status'],
    Job: ['create', 'delete'],
    ResourceQuota: ['update-status'],
  },
  awaits: ['CronJob'],
  kinds: ['CronJob', 'Job'],
  keysOf,
  allKeys: (view) => workKeys(view, 'CronJob'),
  reconcile: reconcileCronJob,
};
