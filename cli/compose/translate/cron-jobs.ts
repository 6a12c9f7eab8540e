// Translates the triggers of a Compose job into CronJobs, one for each schedule.

import type { PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import { orUndefined } from '../../../runtime/index.ts';
import { parseCronSchedule } from '../../../actors/index.ts';
import type { ComposeSchedule } from '../project.ts';
import type { KubeObject, ServiceContext } from './context.ts';
import { compact, metadataOf } from './names.ts';

/** A Job without labels would get those of its pods, and count as an object of the project. */
const JOB_LABEL = 'skein.dev/compose-job';
/** A job without a schedule is a suspended CronJob, which must have one. */
const MANUAL: ComposeSchedule = { cron: '@yearly' };
/** A run that cannot start within this time counts as missed. */
const MISSED_SECONDS = 30;

const isTimeZone = (timeZone: string): boolean =>
  orUndefined(() => new Intl.DateTimeFormat('en', { timeZone })) !== undefined;

function reportSchedules({ service, project, warn, error }: ServiceContext): void {
  const { schedule = [] } = service.triggers!;
  for (const [index, { cron, timezone, concurrency, missed_fires }] of schedule.entries()) {
    const at = ['triggers', 'schedule', index];
    const parsed = parseCronSchedule(cron);
    if (typeof parsed === 'string')
      error(
        at,
        `is ${JSON.stringify(cron)}, but must be a schedule such as "0 3 * * *": ${parsed}`,
      );
    if (timezone !== undefined && !isTimeZone(timezone))
      error(
        [...at, 'timezone'],
        `is ${JSON.stringify(timezone)}, but must be a time zone such as Europe/Paris`,
      );
    if (concurrency === 'queue' && missed_fires === 'skip')
      warn('no-effect', [...at, 'concurrency'], 'has no effect with `missed_fires: skip`');
  }
  if (schedule.length > 1)
    warn(
      'job-order',
      ['triggers', 'schedule'],
      'has several entries, whose runs do not wait for each other',
    );
  for (const other of schedule.length === 0 ? [] : Object.keys(service.depends_on ?? {})) {
    if (project.model.services[other]?.triggers !== undefined)
      warn(
        'job-order',
        ['depends_on', other],
        'runs first only with `skein compose run`, and not on the schedule',
      );
  }
}

/** The first has the name of the job. */
export function cronJobsOf(
  context: ServiceContext,
  template: PodTemplateSpec,
): readonly KubeObject[] {
  const { name, service } = context;
  const { schedule = [] } = service.triggers!;
  reportSchedules(context);
  const jobTemplate = {
    metadata: { labels: { [JOB_LABEL]: name } },
    spec: {
      backoffLimit: 0,
      template: { ...template, spec: { ...template.spec, restartPolicy: 'Never' } },
    },
  };
  return (schedule.length > 0 ? schedule : [MANUAL]).map(
    ({ cron, timezone, missed_fires }, index) => ({
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      metadata: metadataOf(context, index === 0 ? name : `${name}-${index + 1}`),
      spec: compact({
        schedule: cron,
        timeZone: timezone,
        suspend: schedule.length === 0 || undefined,
        concurrencyPolicy: 'Forbid',
        startingDeadlineSeconds: missed_fires === 'skip' ? MISSED_SECONDS : undefined,
        jobTemplate,
      }),
    }),
  );
}
