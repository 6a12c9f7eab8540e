// Makes the pods of a Job from its template.

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import type { Container, Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { Moment } from '../../duties/controller.ts';
import { batchAnnotationsOf } from '../../../kinds/batch/batch-options.ts';
import { generatedName, randomNameSuffix, timestamp } from '../../../kinds/meta/meta.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import {
  earlierFailures,
  INDEX,
  INDEX_FAILURES,
  INDEX_IGNORED_FAILURES,
  TRACKING,
} from './job-pods.ts';
import type { PodSlot } from './job-step.ts';
import { rulingOn } from './pod-failure-policy.ts';
import type { Stored } from '../../../kinds/kinds.ts';

const INDEX_VARIABLE = 'JOB_COMPLETION_INDEX';
/** The longest start of a generated name; an index at its end is never cut off. */
const PREFIX_LIMIT = 58;

function withIndexVariable(container: Container): Container {
  const env = container.env ?? [];
  if (env.some(({ name }) => name === INDEX_VARIABLE)) return container;
  const fieldRef = { apiVersion: 'v1', fieldPath: `metadata.labels['${INDEX}']` };
  return { ...container, env: [...env, { name: INDEX_VARIABLE, valueFrom: { fieldRef } }] };
}

const withIndex = (job: Stored<'Job'>, spec: PodSpec, index: number): PodSpec => ({
  ...spec,
  hostname: `${job.metadata.name}-${index}`,
  containers: spec.containers.map(withIndexVariable),
  ...(spec.initContainers && { initContainers: spec.initContainers.map(withIndexVariable) }),
});

/** The annotations with the failure count of the pod's index, including the failure of the replaced pod. */
function failuresBefore(job: Job, replaced: Pod | undefined): Record<string, string> {
  if (job.spec?.backoffLimitPerIndex === undefined) return {};
  if (replaced === undefined) return { [INDEX_FAILURES]: '0' };
  const { counted, ignored } = earlierFailures(replaced);
  const isIgnored = rulingOn(job, replaced).action === 'Ignore';
  const allIgnored = ignored + (isIgnored ? 1 : 0);
  return {
    [INDEX_FAILURES]: String(counted + (isIgnored ? 0 : 1)),
    ...(allIgnored > 0 && { [INDEX_IGNORED_FAILURES]: String(allIgnored) }),
  };
}

export function newJobPod(
  job: Stored<'Job'>,
  { index, replaces }: PodSlot,
  moment: Moment,
): Stored<'Pod'> {
  const { metadata, spec = { containers: [] } } = job.spec!.template;
  const name = job.metadata.name;
  const end = index === undefined ? '-' : `-${index}-`;
  const generateName = name.slice(0, PREFIX_LIMIT - end.length) + end;
  const indexText = index === undefined ? {} : { [INDEX]: String(index) };
  const annotations = {
    ...batchAnnotationsOf(job),
    ...metadata?.annotations,
    ...indexText,
    ...failuresBefore(job, replaces),
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...metadata,
      name: generatedName(generateName, randomNameSuffix(moment.random)),
      generateName,
      namespace: job.metadata.namespace,
      uid: randomUuid(moment.random),
      creationTimestamp: timestamp(moment.nowMs),
      labels: { ...metadata?.labels, ...indexText },
      ...(Object.keys(annotations).length > 0 && { annotations }),
      finalizers: [...(metadata?.finalizers ?? []).filter((one) => one !== TRACKING), TRACKING],
      ownerReferences: [controllerReference('Job', job)],
    },
    spec: index === undefined ? spec : withIndex(job, spec, index),
  };
}
