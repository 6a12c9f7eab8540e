// Finds the claims that the pod template of a workload mounts. Pure.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { KubernetesObject, ObjectKey } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';

export function templateClaims(workload: KubernetesObject): readonly string[] {
  interface WorkloadSpec {
    readonly template?: { readonly spec?: PodSpec };
    readonly jobTemplate?: { readonly spec?: WorkloadSpec };
  }
  const { spec } = workload as { readonly spec?: WorkloadSpec };
  const { volumes = [] } = (spec?.jobTemplate?.spec ?? spec)?.template?.spec ?? {};
  return [...new Set(volumes.flatMap((one) => one.persistentVolumeClaim?.claimName ?? []))].sort();
}

/** Whether a Deployment or StatefulSet names the claim in its pod template. */
export const isMountedByWorkload = (
  view: Pick<ObjectView, 'list'>,
  { namespace, name }: Pick<ObjectKey, 'namespace' | 'name'>,
): boolean =>
  [...view.list('Deployment', namespace), ...view.list('StatefulSet', namespace)].some((workload) =>
    templateClaims(workload).includes(name),
  );
