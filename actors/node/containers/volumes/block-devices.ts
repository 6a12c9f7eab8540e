// The port for what is on a block device.

import type { Result } from '../../../../runtime/index.ts';

export interface BlockDevices {
  /**
   * Returns the type of the device's file system. An empty device is formatted as `forEmpty`, if that is given. With
   * `mustBeZeroed`, a device without a known signature counts as empty only if its first megabytes are zero.
   */
  readonly fileSystem: (
    device: string,
    forEmpty: string | undefined,
    mustBeZeroed?: boolean,
  ) => Promise<Result<string>>;
  /** True for a path such as /dev/shm, which is below /dev but no device. */
  readonly isDirectory: (path: string) => Promise<boolean>;
}
