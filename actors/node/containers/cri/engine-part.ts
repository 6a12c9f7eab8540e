// The dependencies that the modules of the `cri` driver share.

import type { ContainerdClient } from './containerd-client.ts';
import type { EngineMachine } from './container-request.ts';
import type { CriClient } from './cri-client.ts';
import type { LogName } from '../../../objects/logs/log-inbox.ts';
import type { DisposeFile } from '../../../objects/logs/rotated-files.ts';
import type { EngineTable } from './engine-table.ts';
import type { ImageViews } from './image-views.ts';
import type { PodFences } from './pod-fences.ts';
import type { PodCgroups } from './pod-groups.ts';
import type { PodLogDirectories } from './var-log.ts';

export interface CriDependencies {
  readonly client: CriClient;
  readonly containerd: ContainerdClient;
  readonly table: EngineTable;
  readonly fences: PodFences;
  /** The label value that distinguishes this peer's pods from other pods in the engine. */
  readonly owner: string;
  /** The directory of the logs, which the engine writes. */
  readonly logs: string;
  readonly logDirectories: PodLogDirectories;
  /** How to dispose of the files of a log that is no longer needed. */
  readonly letGo: (log: LogName) => DisposeFile;
  readonly groups: PodCgroups;
  readonly views: ImageViews;
  readonly machine: EngineMachine;
}
