// The DRBD devices of all machines, for any number of replicated volumes.

import type { Device } from '../../../../actors/node/storage/drbd/device.ts';
import type { ReplicaDevices } from '../../../../actors/node/storage/drbd/replica-devices.ts';
import {
  REPLICATED_PROVISIONER,
  replicatedPath,
} from '../../../../actors/objects/storage/replicated-volumes.ts';
import { idOfTrashSource } from '../../../../actors/objects/storage/volume-trash.ts';
import { ok, wait, type Clock, type Random } from '../../../../runtime/index.ts';
import type { SimulatedFiles } from '../../simulated-files.ts';
import { createSimulatedCopies, type SimulatedCopies } from '../../simulated-replicas.ts';
import { createSimulatedTrash } from '../../simulated-trash.ts';

/** DRBD takes a while to stop a device. */
const REMOVAL_MS = 1_000;

interface Volume {
  readonly number: number;
  readonly copies: SimulatedCopies;
}

export interface MachineDevices {
  readonly devices: ReplicaDevices;
  readonly files: SimulatedFiles;
  readonly setPower: (isOn: boolean) => void;
}

/** Returns a function that adds a machine. */
export function createSimulatedReplicaDevices(random: Random): (name: string) => MachineDevices {
  const volumes = new Map<string, Volume>();
  let machineCount = 0;
  return (name) => {
    const trash = createSimulatedTrash<number[]>(
      REPLICATED_PROVISIONER,
      '/simulated/replicas',
      `c${++machineCount}`,
    );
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
          const machine = copies.machine(name);
          const isRemoved = step.type === 'remove' || step.type === 'make';
          if (isRemoved && machine.disk !== undefined) trash.put(volume, machine.disk.writes);
          const entry = step.type === 'clone' ? idOfTrashSource(step.from) : undefined;
          const writes = entry === undefined ? undefined : trash.take(entry, volume);
          copies.act(machine, step);
          if (writes !== undefined) machine.disk!.writes = writes;
          return ok(undefined);
        },
        trash: trash.port,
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

export const withSlowRemoval = (devices: ReplicaDevices, clock: Clock): ReplicaDevices => ({
  ...devices,
  act: async (replica, step) => {
    if (step.type === 'remove') await wait(clock, REMOVAL_MS);
    return devices.act(replica, step);
  },
});
