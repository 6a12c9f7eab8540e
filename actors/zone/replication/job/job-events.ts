// Builds the Events of a Job, in Kubernetes' wording.

import type { JobStatus } from 'kubernetes-types/batch/v1.d.ts';
import type { Note } from '../../duties/controller.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { podsNote } from '../pod-events.ts';
import type { PodChanges } from './job-pod-changes.ts';
import { endOf } from './job-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';

const note = (about: Stored<'Job'>, type: Note['type'], reason: string, message: string): Note => ({
  kind: 'Job',
  about,
  type,
  reason,
  message,
});

function endNotes(job: Stored<'Job'>, status: JobStatus): readonly Note[] {
  const end = endOf({ status });
  if (end === undefined) return [];
  if (end.type === 'Failed') return [note(job, 'Warning', end.reason ?? '', end.message ?? '')];
  const tooMany = 'Too many succeeded pods running after completion count reached';
  const isTooMany = (status.succeeded ?? 0) > (job.spec?.completions ?? Infinity);
  return [
    ...(isTooMany ? [note(job, 'Warning', 'TooManySucceededPods', tooMany)] : []),
    note(job, 'Normal', 'Completed', 'Job completed'),
  ];
}

function suspensionNotes(job: Stored<'Job'>, status: JobStatus): readonly Note[] {
  const before = findCondition(job.status?.conditions, 'Suspended');
  const after = findCondition(status.conditions, 'Suspended');
  if (after === undefined || before?.status === after.status) return [];
  return [
    after.status === 'True'
      ? note(job, 'Normal', 'Suspended', 'Job suspended')
      : note(job, 'Normal', 'Resumed', 'Job resumed'),
  ];
}

/** `refusal` says why not all wanted pods were created. */
export const jobNotes = (
  job: Stored<'Job'>,
  status: JobStatus,
  { deleted, created }: Pick<PodChanges, 'deleted'> & { readonly created: PodChanges['pods'] },
  refusal: string | undefined,
): readonly Note[] => [
  ...podsNote('Job', job, 'SuccessfulDelete', 'Deleted', deleted),
  ...podsNote('Job', job, 'SuccessfulCreate', 'Created', created),
  ...(refusal === undefined
    ? []
    : [note(job, 'Warning', 'FailedCreate', `Error creating: ${refusal}`)]),
  ...suspensionNotes(job, status),
  ...endNotes(job, status),
];
