// The paths of CSI volumes under the directory that drivers share with the node. Drivers rely on these paths. Pure.

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { AttachedVolume } from '../../../objects/storage/volume-attacher.ts';

export const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

const PLUGIN = 'plugins/kubernetes.io/csi';

/** The subdirectories that drivers mount to reach these paths. */
export const DRIVER_DIRECTORIES: readonly string[] = ['pods', PLUGIN];

/** The staging path, where a volume is mounted once for all pods. */
export function stagePath(root: string, { details }: AttachedVolume): string {
  const { driver = '', handle = '', volume = '', mode } = details;
  return mode === 'block'
    ? join(root, PLUGIN, 'volumeDevices/staging', volume)
    : join(root, PLUGIN, driver, sha256(handle), 'globalmount');
}

/** The target path for one pod: a directory, or a device file. The driver creates it. */
export function podPath(root: string, { details }: AttachedVolume, podUid: string): string {
  const { volume = '', mode } = details;
  return mode === 'block'
    ? join(root, PLUGIN, 'volumeDevices/publish', volume, podUid)
    : join(root, 'pods', podUid, 'volumes/kubernetes.io~csi', volume, 'mount');
}
