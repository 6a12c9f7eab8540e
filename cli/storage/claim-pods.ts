// The information that a backup reads from the pods that use a claim. Pure.

import type { Stored } from '../../actors/index.ts';

export interface NamedClaim {
  readonly namespace: string;
  readonly name: string;
}

export interface HeldClaim extends NamedClaim {
  /** Claims with volumes, beside which a new volume must be created. */
  readonly companions?: readonly string[];
  readonly isReadOnly: boolean;
  /** The claim's PersistentVolume. If unset, a volume is provisioned where the pod is scheduled. */
  readonly volumeName?: string | undefined;
}

/** The name of the claim's volume in the pod; undefined if the pod does not use the claim. */
export const volumeNameIn = ({ spec }: Stored<'Pod'>, claim: string): string | undefined =>
  spec?.volumes?.find(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim)
    ?.name;

export const hasPodEnded = ({ status }: Stored<'Pod'>): boolean =>
  status?.phase === 'Failed' || status?.phase === 'Succeeded';

export const isPodActive = (pod: Stored<'Pod'>): boolean =>
  pod.metadata.deletionTimestamp === undefined && !hasPodEnded(pod);

/** Why the pod is not ready; undefined if its status names no reason. */
export function podProblem(pod: Stored<'Pod'>): string | undefined {
  const { message, conditions = [] } = pod.status ?? {};
  const unmet = conditions.filter(({ status }) => status !== 'True');
  if (unmet.length === 0) return message;
  return message ?? unmet.find((condition) => condition.message)?.message ?? 'the pod is not ready';
}
