// Decides which finished Jobs of a CronJob are deleted: the oldest beyond its history limits. Pure.

import type { CronJob, Job } from 'kubernetes-types/batch/v1.d.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import { endOf } from '../job/job-status.ts';

const startOf = ({ status, metadata }: Job): string =>
  `${status?.startTime ?? '9'} ${metadata?.name}`;

/** Complete and failed Jobs have separate limits. */
export function surplusRuns<J extends Job>({ spec }: CronJob, runs: readonly J[]): readonly J[] {
  const limits = {
    Complete: spec?.successfulJobsHistoryLimit ?? Infinity,
    Failed: spec?.failedJobsHistoryLimit ?? Infinity,
  };
  return (['Complete', 'Failed'] as const).flatMap((type) => {
    const ended = runs.filter((run) => endOf(run)?.type === type && !isEnding(run));
    const oldestFirst = ended.sort((a, b) => (startOf(a) < startOf(b) ? -1 : 1));
    return oldestFirst.slice(0, Math.max(0, ended.length - limits[type]));
  });
}
