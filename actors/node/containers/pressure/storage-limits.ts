// Decides whether a pod exceeds its limits for local storage: an emptyDir's, a container's or the pod's. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import { quantityUnits } from '../../../values/quantity.ts';
import type { ContainerUsage } from '../driver/container-driver.ts';
import { amountText } from './eviction-message.ts';

/** The disk space of a volume that is deleted with its pod. */
export interface VolumeUse {
  readonly name: string;
  readonly bytes: number;
  /** Undefined for no limit. */
  readonly sizeLimitBytes: number | undefined;
}

const STORAGE = 'ephemeral-storage';

const limitsOf = ({ spec }: Stored<'Pod'>): ReadonlyMap<string, number> =>
  new Map(
    spec?.containers.map(({ name, resources }) => [
      name,
      quantityUnits(resources?.limits?.[STORAGE]),
    ]),
  );

/** Counting files is slow, so it is done only for pods with a limit. */
export const hasStorageLimits = (pod: Stored<'Pod'>): boolean =>
  [...limitsOf(pod).values()].some((limit) => limit > 0) ||
  (pod.spec?.volumes ?? []).some(
    ({ emptyDir }) => emptyDir !== undefined && quantityUnits(emptyDir.sizeLimit) > 0,
  );

/** The disk space of a pod that does not belong to a single container. */
export interface PodDisk {
  readonly volumes: readonly VolumeUse[];
  /** Logs, and files that its containers share. */
  readonly otherBytes: number;
}

export const podDiskBytes = ({ volumes, otherBytes }: PodDisk): number =>
  volumes.reduce((sum, { bytes }) => sum + bytes, otherBytes);

/** Why the pod must be evicted; undefined when it is within its limits. */
export function storageExcess(
  pod: Stored<'Pod'>,
  containers: readonly ContainerUsage[],
  disk: PodDisk,
): string | undefined {
  const { volumes } = disk;
  const full = volumes.find(({ bytes, sizeLimitBytes }) => bytes > (sizeLimitBytes ?? Infinity));
  if (full !== undefined) {
    const limit = amountText(full.sizeLimitBytes!, STORAGE);
    return `Usage of EmptyDir volume "${full.name}" exceeds the limit "${limit}". `;
  }
  const limits = limitsOf(pod);
  const isLimited = limits.size > 0 && [...limits.values()].every((limit) => limit > 0);
  const most = [...limits.values()].reduce((sum, limit) => sum + limit, 0);
  const used = containers.reduce((sum, { diskBytes = 0 }) => sum + diskBytes, podDiskBytes(disk));
  if (isLimited && used > most) {
    return `Pod ephemeral local storage usage exceeds the total limit of containers ${amountText(most, STORAGE)}. `;
  }
  for (const { name, diskBytes = 0 } of containers) {
    const limit = limits.get(name) ?? 0;
    if (limit > 0 && diskBytes > limit) {
      return `Container ${name} exceeded its local ephemeral storage limit "${amountText(limit, STORAGE)}". `;
    }
  }
  return undefined;
}
