// Validates an update of a Job: which fields may not change.

import type { Job, JobSpec, JobStatus } from 'kubernetes-types/batch/v1.d.ts';
import type { Container, PodSpec, PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import { invalid, type FieldError } from '../rules/field-errors.ts';
import { sameValue, unchanged } from '../rules/field-rules.ts';

type Errors = readonly FieldError[];

const IMMUTABLE = [
  'selector',
  'completionMode',
  'podFailurePolicy',
  'backoffLimitPerIndex',
  'managedBy',
  'successPolicy',
] as const;

export function validateJobUpdate(next: Readonly<Job>, old: Readonly<Job>): Errors {
  const spec = next.spec;
  const was = old.spec;
  if (spec === undefined || was === undefined) return [];
  return [
    ...validateCompletions(spec, was),
    ...IMMUTABLE.flatMap((field) => unchanged(`spec.${field}`, spec[field], was[field])),
    ...unchanged(
      'spec.template',
      isWaiting(next, old) ? withOldMutableFields(spec.template, was.template) : spec.template,
      was.template,
    ),
  ];
}

/** An Indexed Job may change its size as long as all of its pods run at once. */
function validateCompletions(spec: Readonly<JobSpec>, was: Readonly<JobSpec>): Errors {
  if (sameValue(spec.completions, was.completions)) return [];
  if (spec.completionMode !== 'Indexed' || was.completions === undefined) {
    return unchanged('spec.completions', spec.completions, was.completions);
  }
  if (spec.completions === spec.parallelism) return [];
  const detail = 'can only be modified in tandem with parallelism';
  return [invalid('spec.completions', spec.completions, detail)];
}

/** A suspended Job without pods may still change its pods' scheduling settings and resources. */
const isWaiting = (next: Readonly<Job>, { spec, status }: Readonly<Job>): boolean =>
  spec?.suspend === true &&
  (status?.active ?? 0) === 0 &&
  (status?.startTime === undefined || isSuspended(status)) &&
  next.spec !== undefined;

const isSuspended = ({ conditions = [] }: JobStatus): boolean =>
  conditions.some(({ type, status }) => type === 'Suspended' && status === 'True');

/** The new template with the old resources, labels, annotations and scheduling settings. */
function withOldMutableFields(next: PodTemplateSpec, old: PodTemplateSpec): PodTemplateSpec {
  const spec: PodSpec = { ...next.spec! };
  const nodeAffinity = old.spec?.affinity?.nodeAffinity;
  const others = { ...next.spec?.affinity };
  delete others.nodeAffinity;
  const affinity = nodeAffinity === undefined ? others : { ...others, nodeAffinity };
  if (Object.keys(affinity).length === 0) delete spec.affinity;
  else spec.affinity = affinity;
  for (const field of ['nodeSelector', 'tolerations', 'schedulingGates'] as const) {
    delete spec[field];
    if (old.spec?.[field] !== undefined) Object.assign(spec, { [field]: old.spec[field] });
  }
  spec.containers = withResources(spec.containers, old.spec?.containers);
  if (spec.initContainers !== undefined) {
    spec.initContainers = withResources(spec.initContainers, old.spec?.initContainers);
  }
  const metadata = { ...next.metadata };
  for (const field of ['labels', 'annotations'] as const) {
    delete metadata[field];
    if (old.metadata?.[field] !== undefined) metadata[field] = old.metadata[field];
  }
  return { metadata, spec };
}

/** Each container with the resources of the old container at the same index, if both have the same name. */
const withResources = (next: readonly Container[], old: readonly Container[] = []): Container[] =>
  next.map((container, at) => {
    if (old[at]?.name !== container.name) return container;
    const { resources: _new, ...rest } = container;
    const { resources } = old[at];
    return resources === undefined ? rest : { ...rest, resources };
  });
