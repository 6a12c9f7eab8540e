// Reads the pod template of a Compose service's workload: its revision, and the volumes to which it writes.

import type { PodSpec, PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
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

/** The volumes with files that outlast the pod, and to which it may write: claims, paths of its machine, NFS exports. */
export function writtenVolumes({ volumes = [], containers }: PodSpec): readonly string[] {
  const mounts = (containers[0]!.volumeMounts ?? []).filter(({ readOnly }) => readOnly !== true);
  return volumes
    .filter(({ name }) => mounts.some((mount) => mount.name === name))
    .flatMap(
      ({ persistentVolumeClaim, hostPath, nfs }) =>
        persistentVolumeClaim?.claimName ??
        hostPath?.path ??
        (nfs ? `${nfs.server}:${nfs.path}` : []),
    );
}

export const writesData = (workload: KubeObject): boolean =>
  writtenVolumes(templateOf(workload).spec!).length > 0;
