// The port for file systems that this machine mounts for volumes, such as NFS exports.

import type { Result } from '../../../../runtime/index.ts';

export interface MountedSource {
  /** The name of the directory where the file system is mounted. */
  readonly id: string;
  /** The file system type as mount(8) names it, such as `nfs`. */
  readonly type: string;
  readonly source: string;
  readonly options: readonly string[];
}

/** Both calls are idempotent, and end within a minute even if a server never answers. */
export interface VolumeMounts {
  /** Returns the mount point. Errors: unsupported (this peer cannot mount this type, and why), timeout, unavailable. */
  readonly mount: (mounted: MountedSource) => Promise<Result<string>>;
  /**
   * Unmounts lazily if necessary: processes with open files keep them until the server answers again, but no new
   * access is possible.
   */
  readonly unmount: (id: string) => Promise<Result<void>>;
}
