// Warns of Jobs with so many indexes that failures may go unrecorded, and of problems in their pod templates. Pure.

import type { JobSpec } from 'kubernetes-types/batch/v1.d.ts';
import type { Warnings } from './deprecated-names.ts';
import { podWarnings } from './pod-warnings.ts';

const COMPLETIONS = 100_000;
const PARALLELISM = 10_000;

export function jobWarnings(spec: JobSpec | undefined, path: string): Warnings {
  const { completionMode, completions = 0, parallelism = 0, template } = spec ?? {};
  const isLarge =
    completionMode === 'Indexed' && completions > COMPLETIONS && parallelism > PARALLELISM;
  const why =
    'In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes might not be able to track completedIndexes when a big number of indexes fail';
  return [...(isLarge ? [`${path}: ${why}`] : []), ...podWarnings(template, `${path}.template.`)];
}
