// How far a Job is: its status, and the ended pods that the status does not contain yet. Pure.

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import { indexSet, parseIndexSet, sizeOf, union, type IndexSet } from './index-set.ts';
import {
  earlierFailures,
  hasFailed,
  hasSucceeded,
  indexOf,
  isIndexed,
  isTracked,
} from './job-pods.ts';
import { rulingOn } from './pod-failure-policy.ts';
import type { Stored } from '../../../kinds/kinds.ts';

export interface Progress {
  readonly succeeded: number;
  readonly failed: number;
  readonly succeededIndexes: IndexSet;
  /** The indexes that are not tried again; undefined when failures are not counted by index. */
  readonly failedIndexes: IndexSet | undefined;
}

/**
 * The uids in `uncountedTerminatedPods`, left by Kubernetes' Job controller. Skein's controller counts pods in a single
 * write instead.
 */
export const notedPods = ({
  status,
}: Readonly<Job>): {
  readonly succeeded: readonly string[];
  readonly failed: readonly string[];
} => ({
  succeeded: status?.uncountedTerminatedPods?.succeeded ?? [],
  failed: status?.uncountedTerminatedPods?.failed ?? [],
});

/** Whether this failed pod exhausts its index's backoff limit. */
function endsIndex(job: Stored<'Job'>, pod: Stored<'Pod'>): boolean {
  const { action } = rulingOn(job, pod);
  if (action === 'FailIndex') return true;
  return action !== 'Ignore' && earlierFailures(pod).counted >= job.spec!.backoffLimitPerIndex!;
}

/** `pods` are all pods of the Job. */
export function progressOf(job: Stored<'Job'>, pods: readonly Stored<'Pod'>[]): Progress {
  const noted = notedPods(job);
  const known = new Set([...noted.succeeded, ...noted.failed]);
  const { completions = 0, backoffLimitPerIndex } = job.spec ?? {};
  const tracked = pods.filter(
    (pod) => isTracked(pod) && (!isIndexed(job) || indexOf(job, pod) !== undefined),
  );
  const indexes = (some: readonly Stored<'Pod'>[]): IndexSet =>
    indexSet(some.flatMap((pod) => indexOf(job, pod) ?? []));
  const isNew = ({ metadata }: Stored<'Pod'>): boolean => !known.has(metadata.uid);
  const succeeded = tracked.filter(hasSucceeded);
  const failed = tracked.filter((pod) => hasFailed(job, pod));
  const succeededIndexes = isIndexed(job)
    ? union(parseIndexSet(job.status?.completedIndexes, completions), indexes(succeeded))
    : [];
  return {
    succeeded: isIndexed(job)
      ? sizeOf(succeededIndexes)
      : (job.status?.succeeded ?? 0) + noted.succeeded.length + succeeded.filter(isNew).length,
    failed:
      (job.status?.failed ?? 0) +
      noted.failed.length +
      failed.filter((pod) => isNew(pod) && rulingOn(job, pod).action !== 'Ignore').length,
    succeededIndexes,
    failedIndexes:
      backoffLimitPerIndex === undefined
        ? undefined
        : union(
            parseIndexSet(job.status?.failedIndexes, completions),
            indexes(failed.filter((pod) => endsIndex(job, pod))),
          ),
  };
}
