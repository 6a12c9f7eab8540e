// Decides which finished Jobs of a CronJob are deleted: the oldest beyond its history limits. Pure.

import { isEnding } from '../../../objects/finalizers.ts';
import { endOf } from '../job/job-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';

const startOf = ({ status, metadata }: Stored<'Job'>): string =>
  `${status?.startTime ?? '9'} ${metadata.name}`;

/** Complete and failed Jobs have separate limits. */
export function surplusRuns<J extends Stored<'Job'>>(
  { spec }: Stored<'CronJob'>,
  runs: readonly J[],
): readonly J[] {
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
