// Builds a CronJob's Job for one scheduled time. Its name is derived from that time, so there is never a second one.

import type { CronJob, Job } from 'kubernetes-types/batch/v1.d.ts';
import { randomUuid, SkeinError } from '../../../../runtime/index.ts';
import type { Moment } from '../../duties/controller.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import { zonedTimestamp } from '../../../kinds/batch/cron-times.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { chargeQuotas } from '../../../objects/pod-admission/quota.ts';

const MOMENT_ANNOTATION = 'batch.kubernetes.io/cronjob-scheduled-timestamp';

export const runName = ({ metadata }: CronJob, dueMs: number): string =>
  `${metadata?.name}-${Math.floor(dueMs / 60_000)}`;

export interface CronRun {
  readonly job: Job;
  /** The Job, and the changed usage of the namespace's quotas. */
  readonly writes: readonly ObjectWrite[];
}

/** A string says why the Job cannot be created. */
export function createRun(
  view: ObjectView,
  cronJob: CronJob,
  dueMs: number,
  { nowMs, random }: Moment,
): CronRun | string {
  const { metadata, spec } = cronJob.spec!.jobTemplate;
  const namespace = cronJob.metadata?.namespace ?? 'default';
  const wanted = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: runName(cronJob, dueMs),
      namespace,
      labels: { ...metadata?.labels },
      annotations: {
        ...metadata?.annotations,
        [MOMENT_ANNOTATION]: zonedTimestamp(dueMs, cronJob.spec?.timeZone),
      },
      ownerReferences: [controllerReference('CronJob', cronJob)],
    },
    spec,
  };
  const prepared = prepareCreate('Job', wanted, { nowMs, uid: randomUuid(random) });
  if (!prepared.ok) return prepared.message;
  const job = prepared.object;
  const charges = chargeQuotas(view, namespace, [{ kind: 'Job', object: job }]);
  if (charges instanceof SkeinError) return charges.message;
  return { job, writes: [{ type: 'create', kind: 'Job', object: job }, ...charges] };
}
