// The scheduler's queues: pods of Jobs wait in the batch queue, and all other pods in the pod queue.

import { isInGang, jobOf, podsAtOnce } from '../../kinds/batch/batch-options.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { podRequests } from '../../kinds/pod/pod-requests.ts';
import type { ObjectChange, ObjectView } from '../../objects/objects.ts';
import { workKey } from '../duties/controller.ts';
import { jobSinceMs } from './batch/gangs.ts';
import type { JobQueue } from './batch/job-queue.ts';
import { amountsOf } from './batch/dominant-share.ts';
import type { PodQueue } from './pod-queue.ts';
import { priorityOf } from './priority.ts';

export interface SchedulerQueues {
  /** The batch queue, for pods of Jobs. */
  readonly jobs: JobQueue;
  readonly others: PodQueue;
}

export function addPod(
  { jobs, others }: SchedulerQueues,
  view: ObjectView,
  pod: Stored<'Pod'>,
): void {
  const { namespace, name } = pod.metadata;
  const key = workKey(namespace, name);
  const job = jobOf(pod);
  if (job === undefined) {
    others.add(key, pod);
    return;
  }
  const sinceMs = jobSinceMs({ job: (uid) => view.getByUid('Job', uid) }, pod);
  const about = { uid: job.uid, namespace, priority: priorityOf(pod), sinceMs };
  jobs.add(key, { ...about, isGang: isInGang(pod) }, amountsOf(podRequests(pod)));
}

/** A change of a Job may complete its gang, if the Job now needs fewer pods. */
export function jobChanged(
  { jobs }: SchedulerQueues,
  { object, previous }: ObjectChange<'Job'>,
): 'quiet' {
  if (object !== undefined && previous !== undefined && podsAtOnce(object) < podsAtOnce(previous)) {
    jobs.renew(object.metadata.uid);
  }
  return 'quiet';
}
