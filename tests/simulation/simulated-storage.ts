// A storage driver on every simulated machine, which tracks where volumes are mounted.

import type { CsiDriver, CsiDrivers } from '../../actors/node/storage/csi/csi-driver.ts';
import type { AttachmentRecord } from '../../actors/node/containers/volumes/attached-volumes.ts';
import type { PodPorts } from '../../actors/peer/peer-ports.ts';
import { ok } from '../../runtime/index.ts';
import type { SimulatedPeer } from '../runtime/simulator/simulated-peer.ts';

export const SIMULATED_DRIVER = 'simulated.skein.dev';
const TELL_MS = 1_000;

export interface SimulatedStorage {
  /** The ports for one run of a peer on this machine. */
  readonly ports: (
    machine: string,
    host: SimulatedPeer,
  ) => Pick<PodPorts, 'attachedVolumes' | 'openStorageDrivers'>;
  /** Nothing is mounted after that. */
  readonly cutPower: (machine: string) => void;
  /** The machines that may write to the volume. */
  readonly mountedOn: (volume: string) => readonly string[];
}

/** `wrong` is called for each volume that two machines have mounted at once. */
export function createSimulatedStorage(wrong: (what: string) => void): SimulatedStorage {
  /** MACHINE, by volume. */
  const mounts = new Map<string, Set<string>>();
  /** They outlive peers, and power cuts as well. */
  const kept = new Map<string, readonly AttachmentRecord[]>();
  const machinesWith = (volume: string): Set<string> => {
    const found = mounts.get(volume) ?? new Set();
    mounts.set(volume, found);
    return found;
  };
  const driverOn = (machine: string): CsiDriver => {
    const call = (name: string, request: { readonly volumeId?: string }) => {
      const machines = machinesWith(request.volumeId ?? '');
      if (name === 'NodeUnstageVolume') machines.delete(machine);
      if (name === 'NodeStageVolume') {
        machines.add(machine);
        if (machines.size > 1) wrong(`${request.volumeId} is mounted on ${[...machines].join()}`);
      }
      return Promise.resolve(ok({}));
    };
    return {
      name: SIMULATED_DRIVER,
      nodeId: machine,
      volumeLimit: 0,
      topology: {},
      can: new Set(['STAGE_UNSTAGE_VOLUME']),
      call: call as CsiDriver['call'],
    };
  };
  return {
    mountedOn: (volume) => [...machinesWith(volume)],
    cutPower: (machine) => {
      for (const machines of mounts.values()) machines.delete(machine);
    },
    ports: (machine, host) => ({
      attachedVolumes: {
        read: () => Promise.resolve(ok(kept.get(machine) ?? [])),
        write: (records) => {
          kept.set(machine, structuredClone(records));
          return Promise.resolve(ok(undefined));
        },
      },
      openStorageDrivers: () => ({
        directories: {
          root: '/simulated',
          make: () => Promise.resolve(ok(undefined)),
          remove: () => Promise.resolve(ok(undefined)),
        },
        open: ({ welcome, keepOnly }): CsiDrivers => {
          const driver = driverOn(machine);
          let [isKnown, isClosed] = [false, false];
          const tell = async (): Promise<void> => {
            if (isClosed) return;
            const told = await (isKnown ? keepOnly([driver.name]) : welcome(driver));
            isKnown ||= told.ok;
            host.clock.setTimer(TELL_MS, () => void tell());
          };
          void tell();
          return {
            find: (name) => (isKnown && name === driver.name ? driver : undefined),
            close: () => void (isClosed = true),
          };
        },
      }),
    }),
  };
}
