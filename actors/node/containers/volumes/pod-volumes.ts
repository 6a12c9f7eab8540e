// The port for a pod's volumes on this machine: set up before its sandbox, removed after it.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { Mount } from '../driver/container-config.ts';
import type { PodSandbox } from '../driver/container-driver.ts';

/** The disk space of a volume that counts towards its pod. */
export interface VolumeUsage {
  readonly name: string;
  readonly bytes: number;
  readonly inodes: number;
  /** A pod that uses more is evicted; undefined for no limit. */
  readonly sizeLimitBytes: number | undefined;
}

export interface PodVolumes {
  /**
   * Creates what the pod's volumes need, if it does not exist yet. Idempotent. Errors are shown in a FailedMount event
   * (a missing ConfigMap, an unbound claim), and the caller tries again.
   */
  readonly prepare: (pod: Stored<'Pod'>) => Promise<Result<void>>;
  /**
   * The mounts of a container. Call only after `prepare`. Has no side effects, except that subPaths are created and
   * checked.
   */
  readonly mountsOf: (
    pod: Stored<'Pod'>,
    container: Container,
    sandbox: PodSandbox,
  ) => Promise<Result<readonly Mount[]>>;
  /** Removes everything except what outlives pods (claims, hostPath). Idempotent. */
  readonly release: (podUid: string) => Promise<Result<void>>;
  /** For the volumes on disk that are deleted with the pod. */
  readonly usage: (pod: Stored<'Pod'>) => Promise<Result<readonly VolumeUsage[]>>;
  /** The uids of pods with remaining files. */
  readonly pods: () => Promise<Result<readonly string[]>>;
}
