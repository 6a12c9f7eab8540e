// The duty that triggers the CronJobs which follow the home zone.
//
//   runs in the zone that created it --that zone records that it has stopped--> follows the home zone, permanently
//
// The Jobs of such a CronJob are mirrored. Mirrors have no owner references, so an annotation names the CronJob, and
// each new home zone adopts the Jobs before it counts them.

import { unchangedKey, type Store, type StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { controllerOf, parseTimestamp, timestamp } from '../../../kinds/meta/meta.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import { charterKey, spreadOf } from '../../../objects/federation/charter.ts';
import { isZoneLost } from '../../../objects/federation/failover-records.ts';
import { handoverKey, holdsHome } from '../../../objects/federation/home-zone.ts';
import {
  assignmentId,
  assignmentOf,
  HOME_ZONE,
  isNewJob,
  jobKey,
  ownAssignmentKey,
  runsJobsAnywhere,
  watchAssignments,
  type Assignment,
} from '../../../objects/federation/job-assignments.ts';
import { readOrigin, runsElsewhere } from '../../../objects/federation/mirror-origins.ts';
import { CRON_JOB, cronJobOf, isMirrorable } from '../../../objects/federation/mirrored-kinds.ts';
import { runningZone } from '../../../objects/federation/run-once-zones.ts';
import { updateRecord } from '../../../objects/federation/zone-records.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { objectKey, storeKey } from '../../../objects/store/object-keys.ts';
import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import { burstOf } from '../../duties/plan-size.ts';
import { hasFinished } from '../distribution/run-once-status.ts';
import { assignmentWorkKeys, forget } from './assignment-controller.ts';
import type { Ballots } from './schedule-votes.ts';

const CRON_JOBS_DUTY = 'zone-cron-jobs';

type Records = Pick<StoreView, 'get' | 'range'>;
type CronJob = Stored<'CronJob'>;
type Job = Stored<'Job'>;

interface CronContext {
  readonly view: ObjectView;
  readonly records: Records;
  readonly ballots: Pick<Ballots, 'read'>;
  readonly cronJobs: Controller;
}

const warning = (about: CronJob, reason: string, message: string): Note => ({
  kind: 'CronJob',
  about,
  type: 'Warning',
  reason,
  message,
});

const unfinishedRuns = (view: ObjectView, { metadata }: CronJob): readonly Job[] =>
  view.listOwnedBy('Job', metadata.uid).filter((job) => !hasFinished(job as object));

/** The record by which the zone that has triggered the CronJob so far gives that up; undefined if it does not. */
function release({ view, records }: CronContext, cronJob: CronJob): Assignment | undefined {
  const key = objectKey('CronJob', cronJob);
  // No other zone sees the Jobs from before, so `Forbid` could not count them there.
  const isBusy =
    cronJob.spec?.concurrencyPolicy === 'Forbid' && unfinishedRuns(view, cronJob).length > 0;
  const isOurs = isMirrorable('CronJob', cronJob) && !runsElsewhere(records, key);
  if (!isOurs || isBusy || !runsJobsAnywhere(records, key.namespace)) return undefined;
  const sinceMs = parseTimestamp(cronJob.status?.lastScheduleTime) ?? 0;
  return { id: assignmentId('CronJob', cronJob), attempt: 1, zone: HOME_ZONE, sinceMs };
}

function asMirrored(job: Job, { metadata }: CronJob): Job {
  const annotations = { ...job.metadata.annotations, [CRON_JOB]: metadata.name };
  return { ...job, metadata: { ...job.metadata, annotations } };
}

/** Annotates the Jobs that users create from the CronJob, and leaves the ownership of Jobs to the home zone. */
function ownershipWrites({ view, records }: CronContext, cronJob: CronJob): readonly ObjectWrite[] {
  const { namespace, name, uid, creationTimestamp = '' } = cronJob.metadata;
  const { isHome } = spreadOf(records, namespace)!;
  const next = (job: Job): Job | undefined => {
    const { ownerReferences = [], ...metadata } = job.metadata;
    const owner = controllerOf(job);
    if (isEnding(job) || (owner !== undefined && owner.uid !== uid)) return undefined;
    if (cronJobOf(job) !== name)
      return owner && isNewJob(job) ? asMirrored(job, cronJob) : undefined;
    if (owner !== undefined)
      return isHome || readOrigin(records, jobKey(job)) === undefined
        ? undefined
        : { ...job, metadata };
    if (!isHome || (metadata.creationTimestamp ?? '') < creationTimestamp) return undefined;
    const references = [...ownerReferences, controllerReference('CronJob', cronJob)];
    return { ...job, metadata: { ...metadata, ownerReferences: references } };
  };
  return view
    .list('Job', namespace)
    .flatMap((job) => next(job) ?? [])
    .map((object) => ({ type: 'update', kind: 'Job', object }));
}

/** Says which run in a lost zone holds back a CronJob with `concurrencyPolicy: Forbid`. */
const blockedNotes = ({ view, records }: CronContext, cronJob: CronJob): readonly Note[] =>
  unfinishedRuns(view, cronJob).flatMap((job) => {
    const zone = runningZone(records, 'Job', job);
    if (zone === undefined || !isZoneLost(records, zone)) return [];
    const { namespace, name } = job.metadata;
    const message = `Job ${name} may still run in the lost zone ${zone}, and concurrencyPolicy is Forbid. To go on without it: skein delete job ${name} -n ${namespace}`;
    return [warning(cronJob, 'BlockedByLostZone', message)];
  });

function skip(cronJob: CronJob, dueMs: number, notes: readonly Note[] = []): Plan {
  const status = { ...cronJob.status, lastScheduleTime: timestamp(dueMs) };
  return { writes: [{ type: 'update', kind: 'CronJob', object: { ...cronJob, status } }], notes };
}

/** The plan of the CronJob controller, in which a new Job waits for the votes of the zones. */
function trigger(context: CronContext, cronJob: CronJob, moment: Moment): Plan {
  const { namespace, name } = cronJob.metadata;
  const plan = context.cronJobs.reconcile(context.view, workKey(namespace, name), moment);
  const notes = plan.notes ?? [];
  if (notes.some(({ reason }) => reason === 'JobAlreadyActive'))
    return { ...plan, notes: [...notes, ...blockedNotes(context, cronJob)] };
  if (!plan.writes.some(({ type }) => type === 'create')) return plan;
  const { status } = plan.writes.find(({ kind }) => kind === 'CronJob')!.object as CronJob;
  const time = status!.lastScheduleTime!;
  const dueMs = parseTimestamp(time)!;
  const { term } = spreadOf(context.records, namespace)!;
  const ballot = context.ballots.read({ namespace, term, dueMs });
  if (ballot === undefined) return NO_PLAN;
  if (ballot.outcome === 'taken') {
    const message = `The run of ${time} is skipped, because an earlier home zone may have started it`;
    return skip(cronJob, dueMs, [warning(cronJob, 'MissSchedule', message)]);
  }
  if (ballot.outcome === 'later') {
    const message = `The run of ${time} waits for a majority of the voting zones; no vote from ${ballot.missing.join(', ')}: see skein zones`;
    return { writes: [], notes: [warning(cronJob, 'NoMajority', message)] };
  }
  const writes = plan.writes.map((write): ObjectWrite =>
    write.type === 'create'
      ? { type: 'create', kind: 'Job', object: asMirrored(write.object as Job, cronJob) }
      : write,
  );
  return { ...plan, writes };
}

function reconcile(context: CronContext, key: string, moment: Moment): Plan {
  const { view, records } = context;
  const { namespace, name } = parseWorkKey(key);
  if (spreadOf(records, namespace) === undefined) return NO_PLAN;
  const cronJob = view.get('CronJob', namespace, name);
  if (cronJob === undefined) return forget(records, 'CronJob', namespace, name);
  const assigned = assignmentOf(records, 'CronJob', cronJob) ?? release(context, cronJob);
  if (assigned === undefined || isEnding(cronJob)) return NO_PLAN;
  const unchanged = (...keys: readonly string[]) => keys.map((one) => unchangedKey(records, one));
  // Every zone repeats the record, so that it outlasts the zone that wrote it first.
  const success = updateRecord(records, ownAssignmentKey(records, 'CronJob', cronJob), assigned);
  if (success.length > 0) {
    const compare = unchanged(storeKey(objectKey('CronJob', cronJob)));
    return { writes: [], also: { compare, success } };
  }
  const ownership = ownershipWrites(context, cronJob);
  if (ownership.length > 0) return burstOf(ownership);
  if (holdsHome(records, namespace) === 'no') return NO_PLAN;
  const { sinceMs = 0 } = assigned;
  const isBehind = sinceMs > (parseTimestamp(cronJob.status?.lastScheduleTime) ?? 0);
  const plan = isBehind ? skip(cronJob, sinceMs) : trigger(context, cronJob, moment);
  return { ...plan, also: { compare: unchanged(charterKey, handoverKey), success: [] } };
}

export const followingCronJobController = (
  store: Pick<Store, 'view' | 'watch'>,
  ballots: Ballots,
  cronJobs: Controller,
): Controller => ({
  name: CRON_JOBS_DUTY,
  writes: { ...cronJobs.writes, Job: ['create', 'update-metadata', 'delete'] },
  awaits: ['CronJob'],
  kinds: ['CronJob', 'Job'],
  keysOf: ({ kind, key, object, previous }) => {
    const job = object ?? previous ?? {};
    const name = kind === 'CronJob' ? key.name : (cronJobOf(job) ?? controllerOf(job)?.name);
    return name === undefined ? [] : [workKey(key.namespace, name)];
  },
  watchRecords: (view, concerned) => {
    const all = (): readonly string[] => assignmentWorkKeys(view, store.view, 'CronJob');
    const stops = [
      watchAssignments(
        store,
        'CronJob',
        (namespace, name) => concerned([workKey(namespace, name)]),
        () => concerned(all()),
      ),
      ballots.watch((namespace) =>
        concerned(all().filter((key) => key.startsWith(`${namespace}/`))),
      ),
    ];
    return () => stops.forEach((stop) => stop());
  },
  allKeys: (view) => assignmentWorkKeys(view, store.view, 'CronJob'),
  reconcile: (view, key, moment) =>
    reconcile({ view, records: store.view, ballots, cronJobs }, key, moment),
});
