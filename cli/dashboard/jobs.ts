// Jobs and CronJobs: their runs, and the requests that start a run or suspend the schedule.

import type { RemedyRequest } from '../../actors/objects/health/finding.ts';
import { agoText } from '../shell/ages.ts';
import { conditionOf, ownerOf, timeOf, type AnyObject, type Metadata } from './objects.ts';
import { mergePatch } from './requests.ts';
import type { Workload } from './workloads.ts';

export interface CronJob extends AnyObject {
  readonly spec?: {
    readonly schedule?: string;
    readonly timeZone?: string;
    readonly suspend?: boolean;
    readonly jobTemplate?: { readonly metadata?: Metadata; readonly spec?: unknown };
  };
  readonly status?: { readonly lastSuccessfulTime?: string };
}

export interface Run {
  readonly job: Workload;
  readonly cronJob: string | undefined;
  readonly created: string;
  /** How long the Job ran, or has been running. Empty before it starts. */
  readonly duration: string;
}

/** The Jobs among the workloads, the newest first. */
export function runsOf(workloads: readonly Workload[], nowMs: number): readonly Run[] {
  return workloads
    .filter(({ kind }) => kind === 'Job')
    .map((job): Run => {
      const { controller = {} } = job;
      const { startTime, completionTime } = controller.status ?? {};
      const failed = conditionOf(controller, 'Failed');
      const end = failed?.status === 'True' ? failed.lastTransitionTime : completionTime;
      const owner = ownerOf(controller);
      return {
        job,
        cronJob: owner?.kind === 'CronJob' ? owner.name : undefined,
        created: controller.metadata?.creationTimestamp ?? '',
        duration: startTime === undefined ? '' : agoText(startTime, timeOf(end) ?? nowMs),
      };
    })
    .sort((a, b) => b.created.localeCompare(a.created));
}

/** Creates the Job that `skein create job --from cronjob/NAME` would. The API server shortens a long name. */
export function runNowRequest({ metadata = {}, spec }: CronJob): RemedyRequest {
  const { name, namespace, uid } = metadata;
  const { metadata: template, spec: jobSpec } = spec?.jobTemplate ?? {};
  return {
    label: 'Run now',
    method: 'POST',
    path: `/apis/batch/v1/namespaces/${namespace}/jobs`,
    body: {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: {
        generateName: `${name}-manual-`,
        labels: template?.labels,
        annotations: { 'cronjob.kubernetes.io/instantiate': 'manual', ...template?.annotations },
        ownerReferences: [{ apiVersion: 'batch/v1', kind: 'CronJob', name, uid, controller: true }],
      },
      spec: jobSpec,
    },
  };
}

/** Suspends a CronJob, or resumes a suspended one. */
export function suspendRequest({ metadata = {}, spec }: CronJob): RemedyRequest {
  const suspend = spec?.suspend !== true;
  const path = `/apis/batch/v1/namespaces/${metadata.namespace}/cronjobs/${metadata.name}`;
  return mergePatch(suspend ? 'Suspend' : 'Resume', path, { spec: { suspend } });
}
