// Reads the pod template of a Compose service's workload: its revision, and the volumes to which it writes.

import type { PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import { writtenVolumes } from '../../../actors/index.ts';
import type { KubeObject } from './context.ts';
import { REVISION_LABEL } from './names.ts';

interface TemplateHolder {
  readonly template: PodTemplateSpec;
  readonly jobTemplate?: { readonly spec: TemplateHolder };
}

export function templateOf(workload: { readonly spec?: unknown }): PodTemplateSpec {
  const spec = workload.spec as TemplateHolder;
  return (spec.jobTemplate?.spec ?? spec).template;
}

export const revisionOf = (workload: KubeObject): string =>
  templateOf(workload).metadata!.labels![REVISION_LABEL]!;

export const writesData = (workload: KubeObject): boolean =>
  writtenVolumes(templateOf(workload).spec!).length > 0;
