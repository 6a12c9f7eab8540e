// Opens the device drivers of this machine for its pods.

import { createNodeDevices, type NodeDevices } from '../../node/containers/devices/node-devices.ts';
import type { ContainerDriver } from '../../node/containers/driver/container-driver.ts';
import { runtimeHandlerOf } from '../../objects/containers/runtime-handler.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';

/** Undefined where the machine can have no device drivers. */
export function openDevices(
  nodeName: string,
  { pods, log }: PeerPorts,
  { objects }: OpenedParts,
  driver: ContainerDriver,
): NodeDevices | undefined {
  const opened = pods.openDevices?.();
  return (
    opened &&
    createNodeDevices({
      ...opened,
      nodeName,
      objects: objects.view,
      canGive: (pod) => {
        const handler = runtimeHandlerOf(pod, objects.view);
        return (driver.forHandler?.(handler) ?? driver).images !== undefined;
      },
      log: log.child({ part: 'devices' }),
    })
  );
}
