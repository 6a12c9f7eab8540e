// A simulated machine: the disk, containers, ports and address book that outlive its peer process.

import { createMemoryAddressBook } from '../mesh/memory-address-book.ts';
import type { ContainerDriver } from '../../actors/node/containers/driver/container-driver.ts';
import type { Prober } from '../../actors/node/containers/pod/prober.ts';
import type {
  MachineState,
  ReadMachineState,
} from '../../actors/objects/containers/machine-state.ts';
import type { ProxyListener } from '../../actors/node/routing/proxy-listener.ts';
import { type AddressBook } from '../../mesh/index.ts';
import { failed, ok, SkeinError, type Clock, type SeededRandom } from '../../runtime/index.ts';
import {
  createSimulatedContainerHost,
  type ContainerFaults,
  type SimulatedContainerHost,
  type SimulatedHostOptions,
} from './simulated-container-driver.ts';
import type { AttachmentRecord } from '../../actors/node/containers/volumes/attached-volumes.ts';
import type { MachineRecords } from '../../actors/node/containers/machine-records.ts';
import { createSimulatedSnapshotHost } from './simulated-snapshot-store.ts';
import type { SimulatedSnapshotHost } from './simulated-snapshot-store.ts';
import { createSimulatedVolumeHost, type SimulatedVolumeHost } from './simulated-volume-disk.ts';
import { createSimulatedDisk, type SimulatedDisk } from './simulated-disk.ts';

export interface SimulatedMachine {
  readonly name: string;
  readonly disk: SimulatedDisk;
  readonly containers: SimulatedContainerHost;
  readonly volumes: SimulatedVolumeHost;
  /** The geo-replicated volumes. Peers use them only in a cluster with the option `geoVolumes`. */
  readonly snapshots: SimulatedSnapshotHost;
  readonly attachedVolumes: MachineRecords<AttachmentRecord>;
  readonly readState: ReadMachineState;
  readonly addressBook: AddressBook;
  /** The listener for one run of a peer. All ports are free at its start. */
  readonly listener: () => ProxyListener;
}

export interface SimulatedMachineOptions {
  readonly name: string;
  /** A clock that no crash stops, because machines outlive processes. */
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly containerFaults: ContainerFaults;
  /** `127.70.N`. */
  readonly addressPrefix: string;
  readonly told: NonNullable<SimulatedHostOptions['told']>;
}

export function createSimulatedMachine(options: SimulatedMachineOptions): SimulatedMachine {
  const { name, clock, random, containerFaults, addressPrefix, told } = options;
  const disk = createSimulatedDisk({ clock, random: random.fork('disk') });
  const containers = createSimulatedContainerHost({
    clock,
    random: random.fork('containers'),
    faults: containerFaults,
    addressPrefix,
    told,
  });
  let attached: readonly AttachmentRecord[] = [];
  return {
    name,
    snapshots: createSimulatedSnapshotHost(`${name}/${addressPrefix}`),
    attachedVolumes: {
      read: () => Promise.resolve(ok(attached)),
      write: (records) => {
        attached = structuredClone(records);
        return Promise.resolve(ok(undefined));
      },
    },
    volumes: createSimulatedVolumeHost(),
    disk,
    containers,
    readState: () => Promise.resolve(stateOf(clock, containers)),
    addressBook: createMemoryAddressBook(),
    listener: createSimulatedListener,
  };
}

export const MACHINE_MEMORY_BYTES = 2 * 1024 ** 3;

/** The state of a machine with ample resources, where only its containers' memory usage counts. */
function stateOf(clock: Clock, containers: SimulatedContainerHost): MachineState {
  const disk = { capacityBytes: 1e12, availableBytes: 5e11, inodes: 1e7, inodesFree: 9e6 };
  return {
    cpuMs: clock.monotonicMs() / 10,
    memoryBytes: MACHINE_MEMORY_BYTES,
    memoryAvailableBytes: Math.max(0, MACHINE_MEMORY_BYTES - containers.memoryBytes()),
    disk,
    pids: 100,
    pidsMost: 32_768,
  };
}

/** Ports are taken and given back; nobody connects. */
function createSimulatedListener(): ProxyListener {
  const taken = new Set<string>();
  let lastPort = 40_000;
  return {
    listen: (host, wanted) => {
      const port = wanted === 0 ? ++lastPort : wanted;
      const key = `${host}:${port}`;
      if (taken.has(key)) {
        return Promise.resolve(failed(new SkeinError('conflict', `${key} is taken`)));
      }
      taken.add(key);
      return Promise.resolve(ok({ port, close: () => void taken.delete(key) }));
    },
  };
}

/** A probe succeeds while its pod, or the container it names, runs. */
export function createSimulatedProber(driver: ContainerDriver): Prober {
  return {
    probe: async (target) => {
      const [pods, containers] = [await driver.pods(), await driver.containers()];
      if (!pods.ok || !containers.ok) return 'the engine does not answer';
      const running = containers.value.filter(({ state }) => state === 'running');
      if (target.type === 'exec') {
        return running.some(({ id }) => id === target.containerId) ? undefined : 'not running';
      }
      const pod = pods.value.find(({ address }) => address === target.host);
      const answers = running.some(({ podUid }) => podUid === pod?.config.uid);
      return answers ? undefined : `connection to ${target.host}:${target.port} refused`;
    },
  };
}
