// Discovers this machine's CSI drivers by their sockets in the plugin registration directory.

import { ok, type Clock, type Logger } from '../../../../runtime/index.ts';
import { openPluginRegistry } from '../../containers/devices/plugins/plugin-registry.ts';
import type { CsiDriver, CsiDrivers, DriverDirectories, DriverRegister } from './csi-driver.ts';
import { openCsiSocket } from './csi-socket.ts';
import { openSharedDirectories } from './shared-directories.ts';

/** The `PluginInfo.type` of CSI drivers. */
export const STORAGE_DRIVER = 'CSIPlugin';

/** A driver that has just been started should answer at once. */
const REGISTRATION_TIMEOUT_MS = 10_000;

interface OpenDriver extends CsiDriver {
  readonly close: () => void;
}

export interface CsiDirectory {
  readonly open: (register: DriverRegister) => CsiDrivers;
  readonly directories: DriverDirectories;
}

/** `directory` is the registration directory. Volumes are in sibling directories, where drivers expect them. */
export const openCsiDirectory = (directory: string, clock: Clock, log: Logger): CsiDirectory => ({
  directories: openSharedDirectories(directory),
  open: (register) =>
    openPluginRegistry<OpenDriver>(
      directory,
      {
        type: STORAGE_DRIVER,
        what: 'storage',
        refusalOf: ({ supportedVersions }) =>
          supportedVersions.some((version) => /^v?1\./.test(version))
            ? undefined
            : `the driver supports CSI ${supportedVersions.join(', ')}, but this node requires 1.x`,
        open: async (name, endpoint) => {
          const hello = openCsiSocket(endpoint, REGISTRATION_TIMEOUT_MS);
          try {
            const [info, abilities] = await Promise.all([
              hello.call('NodeGetInfo', {}),
              hello.call('NodeGetCapabilities', {}),
            ]);
            if (!info.ok) return info;
            if (!abilities.ok) return abilities;
            const { nodeId, maxVolumesPerNode: volumeLimit, accessibleTopology } = info.value;
            const topology = accessibleTopology?.segments ?? {};
            const driver = { name, nodeId, volumeLimit, topology };
            const welcome = await register.welcome(driver);
            if (!welcome.ok) return welcome;
            const can = abilities.value.capabilities.flatMap(({ rpc }) => rpc?.type ?? []);
            return ok({ ...driver, can: new Set(can), ...openCsiSocket(endpoint) });
          } finally {
            hello.close();
          }
        },
        close: ({ close }) => close(),
        present: register.keepOnly,
      },
      clock,
      log,
    ),
});
