// Where volumes of drivers lie below the directory that they share with the node. Drivers know these paths. Pure.

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { BroughtVolume } from '../../../objects/storage/volume-attacher.ts';

export const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

const PLUGIN = 'plugins/kubernetes.io/csi';

/** What drivers mount of the shared directory to reach these paths. */
export const DRIVERS_PLACES: readonly string[] = ['pods', PLUGIN];

/** Where a volume is mounted once for all pods. */
export function stagePath(root: string, { details }: BroughtVolume): string {
  const { driver = '', handle = '', volume = '', mode } = details;
  return mode === 'block'
    ? join(root, PLUGIN, 'volumeDevices/staging', volume)
    : join(root, PLUGIN, driver, sha256(handle), 'globalmount');
}

/** Where one pod finds it: a directory, or a file that is the device. The driver makes it. */
export function podPath(root: string, { details }: BroughtVolume, podUid: string): string {
  const { volume = '', mode } = details;
  return mode === 'block'
    ? join(root, PLUGIN, 'volumeDevices/publish', volume, podUid)
    : join(root, 'pods', podUid, 'volumes/kubernetes.io~csi', volume, 'mount');
}
