// Makes the Job and CronJob controllers obey job assignments (`jobs: anywhere`), which zone/federation/jobs/ writes.

import { unchangedKey, type Store, type StoreView } from '../../../consensus/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { spreadOf } from '../../objects/federation/charter.ts';
import {
  assignmentOf,
  hasBoundPod,
  isAcceptedAs,
  isNewJob,
  isRunOfFollowingCronJob,
  needsAssignment,
  ownAssignmentKey,
  runsJobsAnywhere,
  wasPassedOn,
  watchAssignments,
} from '../../objects/federation/job-assignments.ts';
import type { AssignedKind, Assignment } from '../../objects/federation/job-assignments.ts';
import { runsElsewhere } from '../../objects/federation/mirror-origins.ts';
import { cronJobOf } from '../../objects/federation/mirrored-kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { objectKey } from '../../objects/store/object-keys.ts';
import { NO_PLAN, workKey, type Controller, type Plan } from '../duties/controller.ts';
import { endOf } from './job/job-status.ts';
import { runningOnce } from './run-once.ts';

type Records = Pick<StoreView, 'get'>;
type Job = Stored<'Job'>;

function mayRun(records: Records, job: Job, assigned: Assignment | undefined): boolean {
  const { namespace } = job.metadata;
  if (assigned === undefined) {
    const awaitsMirroring =
      isNewJob(job) &&
      cronJobOf(job) === undefined &&
      isRunOfFollowingCronJob(records, namespace, job);
    return (
      !runsElsewhere(records, objectKey('Job', job)) &&
      !awaitsMirroring &&
      !needsAssignment(records, job)
    );
  }
  if (assigned.zone !== spreadOf(records, namespace)?.self) return false;
  const isQueued = assigned.state === 'queued' && job.spec?.suspend !== true;
  return (
    isAcceptedAs(records, job, assigned) && !(isQueued && runsJobsAnywhere(records, namespace))
  );
}

/** `decide` returns the plan of the Job controller. */
function jobPlan(view: ObjectView, records: Records, job: Job, decide: () => Plan): Plan {
  const assigned = assignmentOf(records, 'Job', job);
  const { isHome, self } = spreadOf(records, job.metadata.namespace)!;
  if (endOf(job) !== undefined && (assigned !== undefined || cronJobOf(job) !== undefined)) {
    // Only the home zone expires a finished Job, because a deleted mirror would be created again.
    const plan = decide();
    return isHome || plan.writes.every(({ kind }) => kind !== 'Job') ? plan : NO_PLAN;
  }
  if (!mayRun(records, job, assigned)) return NO_PLAN;
  const plan = decide();
  if (assigned === undefined || assigned.zone !== self || assigned.state === 'started') return plan;
  if (!hasBoundPod(view, job)) return plan;
  // The Job's finalizer keeps each pod until this controller has seen it, so no start goes unrecorded.
  const value = JSON.stringify({ ...assigned, state: 'started' });
  const key = ownAssignmentKey(records, 'Job', job);
  return { ...plan, also: { compare: [], success: [{ type: 'put', key, value }] } };
}

/** The same controller, but acting only on the workloads that this zone runs. Its keys end in NAMESPACE/NAME. */
export function runningAsAssigned(
  kind: AssignedKind,
  controller: Controller,
  store: Pick<Store, 'view' | 'watch'>,
): Controller {
  const once = runningOnce(kind, controller, store);
  const records = store.view;
  return {
    ...once,
    watchRecords: (view, concerned) => {
      const stops = [
        once.watchRecords!(view, concerned),
        watchAssignments(
          store,
          kind,
          (namespace, name) =>
            concerned([(kind === 'Job' ? 'Job/' : '') + workKey(namespace, name)]),
          () => concerned(controller.allKeys(view)),
        ),
      ];
      return () => stops.forEach((stop) => stop());
    },
    reconcile: (view, key, moment) => {
      if (kind === 'Job' && !key.startsWith('Job/')) return controller.reconcile(view, key, moment);
      const [namespace = '', name = ''] = key.replace(/^.*:/, '').split('/').slice(-2);
      const workload = view.get(kind, namespace, name);
      if (workload === undefined) return once.reconcile(view, key, moment);
      if (spreadOf(records, namespace) === undefined) {
        const isOthers =
          wasPassedOn(records, kind, workload) && endOf(workload as Job) === undefined;
        return isOthers ? NO_PLAN : once.reconcile(view, key, moment);
      }
      const plan =
        kind === 'Job'
          ? jobPlan(view, records, workload as Job, () => controller.reconcile(view, key, moment))
          : assignmentOf(records, kind, workload) === undefined
            ? once.reconcile(view, key, moment)
            : NO_PLAN;
      const compare = [unchangedKey(records, ownAssignmentKey(records, kind, workload))];
      return { ...plan, also: { compare, success: plan.also?.success ?? [] } };
    },
  };
}
