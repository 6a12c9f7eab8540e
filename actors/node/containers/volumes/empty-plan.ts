// Plans an emptyDir: on the disk, or in memory. Pure.

import type { EmptyDirVolumeSource } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { quantityUnits } from '../../../values/quantity.ts';

export interface EmptyPlan {
  readonly type: 'empty';
  readonly isMemory: boolean;
  /**
   * A volume in memory cannot exceed this limit; if a volume on disk does, the pod is evicted. Undefined for no limit.
   */
  readonly sizeLimitBytes: number | undefined;
}

/**
 * Files in memory count as the pod's memory. So an in-memory volume without a size limit gets the memory limit of the
 * pod's containers.
 */
export function emptyPlan(
  pod: Stored<'Pod'>,
  { medium = '', sizeLimit }: EmptyDirVolumeSource,
): EmptyPlan {
  const isMemory = medium !== '';
  const given = quantityUnits(sizeLimit);
  const own = given > 0 ? given : undefined;
  if (!isMemory) return { type: 'empty', isMemory, sizeLimitBytes: own };
  const limits = [own, memoryLimitBytes(pod)].filter((limit) => limit !== undefined);
  return {
    type: 'empty',
    isMemory,
    sizeLimitBytes: limits.length === 0 ? undefined : Math.min(...limits),
  };
}

/** Undefined when a container has no limit. */
function memoryLimitBytes({ spec }: Stored<'Pod'>): number | undefined {
  const limits = (spec?.containers ?? []).map(({ resources }) =>
    quantityUnits(resources?.limits?.['memory']),
  );
  return limits.includes(0) ? undefined : limits.reduce((sum, limit) => sum + limit, 0);
}
