// The port for the DRA devices of pods on this machine: prepared before the sandbox, and released after it.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';

export interface PodDevices {
  /** Has the drivers prepare the devices of the pod's claims. Idempotent. Errors are shown, and the caller retries. */
  readonly prepare: (pod: Stored<'Pod'>) => Promise<Result<void>>;
  /** The CDI names of a container's devices, such as `example.com/gpu=gpu-0`. Call it only after `prepare`. */
  readonly namesFor: (pod: Stored<'Pod'>, container: Container) => readonly string[];
  /** Has the drivers unprepare the claims that no other pod uses. Idempotent. */
  readonly release: (podUid: string) => Promise<Result<void>>;
  /** The uids of pods that have devices. */
  readonly pods: () => Promise<Result<readonly string[]>>;
}
