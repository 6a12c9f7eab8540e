// The timeout of every call from a peer to its machine. Any of them can hang, and nothing may wait for it without end.
//
// Adapters have timeouts of their own, which are shorter and give better messages. Those here hold if the adapter has
// overlooked a case. The Raft log's disk has none: a write that may still arrive cannot be repeated, so the log waits
// and reports a slow disk. The adapters of the kernel's network, HAProxy, DRBD, iSCSI and devices rely on the timeouts
// of the programs that they run.

import { guardPort, type Clock, type PortGuards } from '../../runtime/index.ts';
import type { ContainerDriver } from '../node/containers/driver/container-driver.ts';
import type { VolumeDisk } from '../node/containers/volumes/volume-disk.ts';
import type { ProxyListener } from '../node/routing/proxy-listener.ts';
import type { CsiDirectory } from '../node/storage/csi/csi-directory.ts';
import type { CsiDriver } from '../node/storage/csi/csi-driver.ts';
import type { ImageStore } from '../objects/images/image-store.ts';
import type { SnapshotStore } from '../objects/storage/snapshot-store.ts';
import type { VolumeTrash } from '../objects/storage/volume-trash.ts';
import type { MachinePorts, MeshPorts, PeerPorts, PodPorts, ServicePorts } from './peer-ports.ts';

const QUERY_TIMEOUT_MS = 45_000;
/** Longer than the two minutes that an engine or a CSI driver gets. */
export const CHANGE_TIMEOUT_MS = 150_000;

const QUERY = { isResult: true, timeoutMs: QUERY_TIMEOUT_MS } as const;
const CHANGE = { isResult: true, timeoutMs: CHANGE_TIMEOUT_MS } as const;
/** For calls that resolve with a plain value. */
const VALUE = { isResult: false, timeoutMs: QUERY_TIMEOUT_MS } as const;
const SLOW_VALUE = { isResult: false, timeoutMs: CHANGE_TIMEOUT_MS } as const;
/** Work that grows with a user's data. Its adapter or its user can end it, and the status shows it meanwhile. */
const TRANSFER = { isResult: true, timeoutMs: undefined } as const;

const DRIVER: PortGuards<ContainerDriver> = {
  engine: QUERY,
  open: CHANGE,
  runPod: CHANGE,
  createContainer: CHANGE,
  startContainer: CHANGE,
  stopContainer: { isResult: true, timeoutMs: (_id, graceMs) => graceMs + QUERY_TIMEOUT_MS },
  resizeContainer: QUERY,
  removeContainer: CHANGE,
  stopPod: CHANGE,
  removePod: CHANGE,
  pods: QUERY,
  containers: QUERY,
  exec: { ...QUERY, discard: (late) => late.ok && late.value.kill() },
  run: { isResult: true, timeoutMs: (_id, _command, limitMs) => limitMs + QUERY_TIMEOUT_MS },
  attach: { ...QUERY, discard: (late) => late.ok && late.value.kill() },
  connect: { ...QUERY, discard: (late) => late.ok && late.value.destroy() },
  freeze: { isResult: false, timeoutMs: (_ids, timeoutMs) => timeoutMs + QUERY_TIMEOUT_MS },
  usage: VALUE,
  limitUsage: VALUE,
  networkUsage: VALUE,
  listeningPorts: VALUE,
  isClosingConnections: VALUE,
  diskUsage: SLOW_VALUE,
  wildcardListeners: VALUE,
  setDeadline: QUERY,
  close: VALUE,
};

const IMAGES: PortGuards<ImageStore> = {
  find: QUERY,
  pull: TRANSFER,
  pullFromPeers: TRANSFER,
  list: QUERY,
  remove: CHANGE,
  usage: QUERY,
  overridesRegistry: VALUE,
  registryHosts: VALUE,
  withoutMirror: TRANSFER,
};

/** A change of many files may take longer. The adapter runs the repeated call after the first, so it then ends at once. */
const VOLUME_DISK: PortGuards<VolumeDisk> = {
  makeEmpty: QUERY,
  writeFiles: QUERY,
  checkHostPath: QUERY,
  openClaim: CHANGE,
  giveTo: CHANGE,
  subPath: CHANGE,
  makeMountPoint: CHANGE,
  usage: CHANGE,
  pods: QUERY,
  remove: CHANGE,
  makeClaim: QUERY,
  removeClaim: CHANGE,
  undeleteClaim: CHANGE,
  removeEmptyClaims: QUERY,
  claimCapacityBytes: VALUE,
  close: VALUE,
};

/** The adapter runs the calls for one volume in order, so a call that has timed out cannot overtake a later one. */
const SNAPSHOTS: PortGuards<SnapshotStore> = {
  whyUnsupported: SLOW_VALUE,
  list: QUERY,
  create: CHANGE,
  inspect: CHANGE,
  isEmpty: CHANGE,
  remove: CHANGE,
  undelete: CHANGE,
  unmountAll: CHANGE,
  createLive: CHANGE,
  copyLive: TRANSFER,
  removeLive: CHANGE,
  takeSnapshot: CHANGE,
  copySnapshot: TRANSFER,
  hasChanged: CHANGE,
  removeSnapshot: CHANGE,
  receive: TRANSFER,
};

const TRASH: PortGuards<VolumeTrash> = {
  describe: CHANGE,
  list: CHANGE,
  setKept: CHANGE,
  usedBytes: CHANGE,
  erase: TRANSFER,
  space: QUERY,
};

/** The ports with timeouts. A call that promises a Result no longer throws, whatever its adapter does. */
export function withTimeouts(ports: PeerPorts): PeerPorts {
  const { clock, api } = ports;
  return {
    ...ports,
    mesh: guardMesh(clock, ports.mesh),
    machine: guardMachine(clock, ports.machine),
    pods: guardPods(clock, ports.pods),
    services: guardServices(clock, ports.services),
    api: {
      ...api,
      accountTokens: guardPort(clock, 'the token signer', api.accountTokens, { sign: QUERY }),
    },
  };
}

function guardMesh(clock: Clock, mesh: MeshPorts): MeshPorts {
  const { probeKernel, addressBook, transport, guests } = mesh;
  return {
    ...mesh,
    ...guardPort(clock, 'the network', { probeKernel }, { probeKernel: VALUE }),
    addressBook: guardPort(clock, 'the address book', addressBook, { load: VALUE, save: VALUE }),
    ...(guests && {
      guests: guardPort(clock, 'the network', guests, { dial: CHANGE, dialThrough: QUERY }),
    }),
    transport: guardPort(clock, 'the network', transport, {
      start: SLOW_VALUE,
      stop: VALUE,
      open: { ...QUERY, discard: (late) => late.ok && late.value.destroy() },
    }),
  };
}

const guardMachine = (clock: Clock, machine: MachinePorts): MachinePorts => ({
  ...guardPort(clock, 'the machine', machine, {
    isShuttingDown: VALUE,
    enforceMemory: VALUE,
    survey: VALUE,
    readPrice: QUERY,
  }),
  createReader: (driver) =>
    guardPort(clock, 'the machine', { measure: machine.createReader(driver) }, { measure: VALUE })
      .measure,
});

function guardDriver(clock: Clock, driver: ContainerDriver): ContainerDriver {
  const { images, forHandler } = driver;
  return {
    ...guardPort(clock, 'the container engine', driver, DRIVER),
    ...(images && { images: guardPort(clock, 'the image store', images, IMAGES) }),
    ...(forHandler && { forHandler: (handler) => guardDriver(clock, forHandler(handler)) }),
  };
}

function guardPods(clock: Clock, pods: PodPorts): PodPorts {
  const { attachedVolumes, createVolumeMounts, snapshotStore, files } = pods;
  const { openStorageDrivers, staticPods, replicaDevices } = pods;
  const disk = 'the disk of volumes';
  const withTrash = <Port extends { readonly trash: VolumeTrash }>(port: Port): Port => ({
    ...port,
    trash: guardPort(clock, disk, port.trash, TRASH),
  });
  return {
    ...pods,
    createDriver: (range) => guardDriver(clock, pods.createDriver(range)),
    createVolumeDisk: (driver) =>
      guardPort(clock, disk, withTrash(pods.createVolumeDisk(driver)), VOLUME_DISK),
    createProber: (driver) =>
      guardPort(clock, 'the prober', pods.createProber(driver), {
        probe: { isResult: false, timeoutMs: ({ timeoutMs }) => timeoutMs + QUERY_TIMEOUT_MS },
      }),
    ...(attachedVolumes && {
      attachedVolumes: guardPort(clock, disk, attachedVolumes, { read: QUERY, write: QUERY }),
    }),
    ...(createVolumeMounts && {
      createVolumeMounts: (driver) =>
        guardPort(clock, disk, createVolumeMounts(driver), { mount: CHANGE, unmount: CHANGE }),
    }),
    ...(snapshotStore && {
      snapshotStore: guardPort(clock, disk, withTrash(snapshotStore), SNAPSHOTS),
    }),
    ...(replicaDevices && { replicaDevices: withTrash(replicaDevices) }),
    ...(openStorageDrivers && { openStorageDrivers: () => guardCsi(clock, openStorageDrivers()) }),
    ...(staticPods && { staticPods: guardPort(clock, 'the disk', staticPods, { read: QUERY }) }),
    ...(files && {
      files: guardPort(clock, disk, files, {
        write: QUERY,
        read: VALUE,
        lastLines: VALUE,
        nodeHosts: VALUE,
        remove: QUERY,
      }),
    }),
  };
}

const guardCsi = (clock: Clock, { directories, open }: CsiDirectory): CsiDirectory => ({
  directories: guardPort(clock, 'the disk', directories, { make: QUERY, remove: QUERY }),
  open: (register) => {
    const drivers = open(register);
    const find = (name: string): CsiDriver | undefined => {
      const driver = drivers.find(name);
      return driver && guardPort(clock, `the CSI driver ${name}`, driver, { call: CHANGE });
    };
    return { ...drivers, find };
  },
});

function guardServices(clock: Clock, services: ServicePorts): ServicePorts {
  const guardListener = (listener: ProxyListener): ProxyListener =>
    guardPort(clock, 'the network', listener, {
      listen: { ...QUERY, discard: (late) => late.ok && late.value.close() },
    });
  const { listener, datagramListener } = services;
  return {
    ...guardPort(clock, 'the network', services, { claimAddress: VALUE, openKubeletPort: VALUE }),
    listener: guardListener(listener),
    ...(datagramListener && { datagramListener: guardListener(datagramListener) }),
  };
}
