// The DRBD devices of all machines, for any number of replicated volumes.

import type { Device } from '../../../../actors/node/storage/drbd/device.ts';
import type { ReplicaDevices } from '../../../../actors/node/storage/drbd/replica-devices.ts';
import {
  REPLICATED_PROVISIONER,
  replicatedPath,
} from '../../../../actors/objects/storage/replicated-volumes.ts';
import { ok, type Random } from '../../../../runtime/index.ts';
import type { SimulatedFiles } from '../../simulated-files.ts';
import { createSimulatedCopies, type SimulatedCopies } from '../../simulated-replicas.ts';
import { createSimulatedTrash } from '../../simulated-trash.ts';

interface Volume {
  readonly number: number;
  readonly copies: SimulatedCopies;
}

export interface MachineDevices {
  readonly devices: ReplicaDevices;
  readonly files: SimulatedFiles;
  readonly setPower: (isOn: boolean) => void;
}

/** Returns a function that adds a machine. Removed replicas skip the trash. */
export function createSimulatedReplicaDevices(random: Random): (name: string) => MachineDevices {
  const volumes = new Map<string, Volume>();
  return (name) => {
    const mountedAt = (path: string): SimulatedCopies | undefined => {
      const [, volume] = [...volumes].find(([id]) => replicatedPath(id) === path) ?? [];
      return volume?.copies.machine(name).isMounted === true ? volume.copies : undefined;
    };
    const inspect: ReplicaDevices['inspect'] = async () => {
      const files = [];
      const devices = new Map<number, Device>();
      const connections = new Map<number, string>();
      const mounted = new Set<string>();
      for (const [volume, { number, copies }] of volumes) {
        const machine = copies.machine(name);
        copies.notice(machine);
        copies.meet();
        copies.catchUp();
        const device = copies.deviceOf(machine);
        if (machine.disk !== undefined) files.push({ volume, number, id: machine.id });
        if (device !== undefined) devices.set(number, device);
        if (machine.link?.to !== undefined) connections.set(number, machine.link.to);
        if (machine.isMounted) mounted.add(volume);
      }
      return ok({ files, devices, connections, mounted });
    };
    return {
      devices: {
        address: () => name,
        missing: async () => undefined,
        canClone: async () => false,
        inspect,
        act: async ({ volume, number }, step) => {
          const { copies = createSimulatedCopies(random) } = volumes.get(volume) ?? {};
          volumes.set(volume, { number, copies });
          copies.act(copies.machine(name), step);
          return ok(undefined);
        },
        trash: createSimulatedTrash(REPLICATED_PROVISIONER, '/simulated/replicas', 'c').port,
      },
      files: {
        read: (path) => mountedAt(path)?.machine(name).disk?.writes,
        append: (path, value) => {
          const copies = mountedAt(path);
          return copies?.write(copies.machine(name), value) === true;
        },
      },
      setPower: (isOn) => {
        for (const { copies } of volumes.values()) {
          if (isOn) copies.machine(name).isOn = true;
          else copies.cutPower(copies.machine(name));
        }
      },
    };
  };
}
