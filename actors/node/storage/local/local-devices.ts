// Attaches `local` PersistentVolumes that are block devices. Directories outside /dev need no attacher.

import { ok } from '../../../../runtime/index.ts';
import { hash64 } from '../../../kinds/values/stable-hash.ts';
import type { VolumeAttacher } from '../../../objects/storage/volume-attacher.ts';
import type { BlockDevices } from '../../containers/volumes/block-devices.ts';
import { mountDevice, type DeviceMounting } from './device-mount.ts';

const NAME = 'local-device';

export const createLocalDevices = (mounting: DeviceMounting & BlockDevices): VolumeAttacher => ({
  name: NAME,
  volumeFor: ({ volume }) => {
    const { local, volumeMode = 'Filesystem' } = volume?.spec ?? {};
    if (local === undefined || !local.path.startsWith('/dev/')) return undefined;
    return ok({ id: `${NAME}-${hash64(local.path)}`, details: { device: local.path, volumeMode } });
  },
  attach: async ({ id, details: { device = '', volumeMode } }, { volume, isReadOnly }) => {
    if (volumeMode === 'Block') return ok({ path: device, isDevice: true, isOwned: false });
    if (await mounting.isDirectory(device)) return ok({ path: device, isOwned: true });
    const { local, mountOptions: options } = volume!.spec!;
    // A mistyped path may name a disk that is in use. Other pods may write, so the mount itself is never read-only.
    const fileSystem: DeviceMounting['fileSystem'] = (path, forEmpty) =>
      mounting.fileSystem(path, isReadOnly ? undefined : forEmpty, true);
    const path = await mountDevice(
      { ...mounting, fileSystem },
      {
        id,
        device,
        fsType: local!.fsType,
        options,
        isReadOnly: false,
      },
    );
    return path.ok ? ok({ path: path.value, isOwned: true }) : path;
  },
  takeAway: ({ id }) => mounting.mounts.unmount(id),
});
