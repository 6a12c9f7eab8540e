// Mounts the file system of a block device, and formats the device first if it is empty.

import { failed, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { BlockDevices } from '../../containers/volumes/block-devices.ts';
import type { VolumeMounts } from '../../containers/volumes/volume-mounts.ts';

export interface DeviceMounting extends Pick<BlockDevices, 'fileSystem'> {
  readonly mounts: VolumeMounts;
}

export interface DeviceMount {
  readonly id: string;
  readonly device: string;
  readonly fsType: string | undefined;
  readonly options: readonly string[] | undefined;
  readonly isReadOnly: boolean;
}

const DEFAULT_FILE_SYSTEM = 'ext4';

/** Returns the mount point. */
export async function mountDevice(
  { fileSystem, mounts }: DeviceMounting,
  { id, device, fsType, options = [], isReadOnly }: DeviceMount,
): Promise<Result<string>> {
  const wanted = fsType || undefined;
  const found = await fileSystem(device, isReadOnly ? undefined : (wanted ?? DEFAULT_FILE_SYSTEM));
  if (!found.ok) return found;
  const type = found.value;
  if (wanted !== undefined && wanted !== type) {
    const why = `the disk holds ${type}, but fsType is ${wanted}: correct fsType, or empty the disk`;
    return failed(new SkeinError('invalid', why));
  }
  return mounts.mount({
    id,
    type,
    source: device,
    options: [...options, ...(isReadOnly ? ['ro'] : [])],
  });
}
