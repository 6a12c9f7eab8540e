// Adapter: discovers and calls the DRA drivers on this machine.

import { failed, failedWith, ok, SkeinError } from '../../../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../../../runtime/index.ts';
import type { PreparedDevice } from '../claim-records.ts';
import type { DevicePlugin, DevicePlugins, NamedClaim } from './device-plugins.ts';
import { DEVICE_DRIVER, SUPPORTED_VERSION } from './plugin-protocol.ts';
import { openPluginRegistry, type PluginKind } from './plugin-registry.ts';
import { openPluginSocket, type PluginSocket } from './plugin-socket.ts';

interface OpenPlugin extends DevicePlugin {
  readonly close: () => void;
}

const deviceDrivers: PluginKind<OpenPlugin> = {
  type: DEVICE_DRIVER,
  what: 'devices',
  refusalOf: ({ supportedVersions }) =>
    supportedVersions.includes(SUPPORTED_VERSION)
      ? undefined
      : `the driver supports ${supportedVersions.join(', ')}, but this node requires ${SUPPORTED_VERSION}`,
  open: async (_name, endpoint) => {
    const socket = openPluginSocket(endpoint);
    return ok({ ...pluginAt(socket), close: socket.close });
  },
  close: ({ close }) => close(),
};

export const openPluginDirectory = (directory: string, clock: Clock, log: Logger): DevicePlugins =>
  openPluginRegistry(directory, deviceDrivers, clock, log);

const DRIVER = '/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin';

function pluginAt(socket: PluginSocket): DevicePlugin {
  const noResult = ({ name }: NamedClaim): Result<never> =>
    failed(
      new SkeinError('unavailable', `the driver returned no result for resourceclaim "${name}"`),
    );
  const refused = (error: string): Result<never> => failedWith('unavailable', error);
  const requestFor = ({ namespace, name, uid }: NamedClaim) => ({
    claims: [{ namespace, name, uid }],
  });
  return {
    prepare: async (claim) => {
      const done = await socket.call(`${DRIVER}/NodePrepareResources`, requestFor(claim));
      if (!done.ok) return done;
      const outcome = done.value.claims[claim.uid];
      if (outcome === undefined) return noResult(claim);
      if (outcome.error !== '') return refused(outcome.error);
      return ok(
        outcome.devices.map(({ requestNames, cdiDeviceIds }): PreparedDevice => ({
          requests: requestNames,
          cdiNames: cdiDeviceIds,
        })),
      );
    },
    unprepare: async (claim) => {
      const done = await socket.call(`${DRIVER}/NodeUnprepareResources`, requestFor(claim));
      if (!done.ok) return done;
      const outcome = done.value.claims[claim.uid];
      if (outcome === undefined) return noResult(claim);
      return outcome.error === '' ? ok(undefined) : refused(outcome.error);
    },
  };
}
