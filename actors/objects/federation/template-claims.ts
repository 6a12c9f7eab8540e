// Finds the claims that the pod template of a workload mounts. Pure.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';

export function templateClaims(workload: KubernetesObject): readonly string[] {
  interface WorkloadSpec {
    readonly template?: { readonly spec?: PodSpec };
    readonly jobTemplate?: { readonly spec?: WorkloadSpec };
  }
  const { spec } = workload as { readonly spec?: WorkloadSpec };
  const { volumes = [] } = (spec?.jobTemplate?.spec ?? spec)?.template?.spec ?? {};
  return [...new Set(volumes.flatMap((one) => one.persistentVolumeClaim?.claimName ?? []))].sort();
}
