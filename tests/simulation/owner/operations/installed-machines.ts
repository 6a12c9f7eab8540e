// Gives simulated machines what `skein install` gives real ones: images, all storage classes, moves, reboots and upgrades.

import type { LostModule } from '../../../../actors/objects/storage/next-kernel.ts';
import { zoneHttpAdapter } from '../../../../actors/api/http/zone-http-adapter.ts';
import type { MachineMaintenance } from '../../../../actors/node/upgrade/machine-maintenance.ts';
import { leaveZone } from '../../../../actors/peer/leaving.ts';
import type { PeerPorts } from '../../../../actors/peer/peer-ports.ts';
import type { PeerParts } from '../../../../actors/resources/peer-parts.ts';
import { membershipEnding } from '../../../../actors/zone/pki/membership-ending.ts';
import {
  createSeededRandom,
  failed,
  ok,
  SkeinError,
  spawnLoop,
} from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import type { Cluster, Life, Member } from '../../cluster.ts';
import type { SimulatedMachine } from '../../machine.ts';
import {
  createSimulatedArchives,
  createSimulatedCopier,
  type SimulatedFiles,
} from '../../simulated-files.ts';
import { hostBackups, hostResources } from './host-resources.ts';
import { createSimulatedLoadedBlobs } from './simulated-blobs.ts';
import { createSimulatedImageEngine, type SimulatedImageEngine } from './simulated-image-engine.ts';
import { createSimulatedProxy, type SimulatedProxy } from './simulated-proxy.ts';
import type { SimulatedRegistry } from './simulated-registry.ts';
import {
  createSimulatedReplicaDevices,
  withSlowRemoval,
  type MachineDevices,
} from './simulated-replica-devices.ts';
import { createSupervisor, type Supervisor } from './simulated-supervisor.ts';
import { withWarmUp } from './warm-up-prober.ts';

const BOOT_MS = 15_000;
/** A peer that has left sends its response before it exits. */
const EXIT_DELAY_MS = 2_000;

export interface InstalledMachine {
  /** The volumes of all classes. */
  readonly files: SimulatedFiles;
  readonly engine: SimulatedImageEngine;
  readonly replicas: MachineDevices;
  readonly releases: MachineMaintenance['blobs'];
  readonly supervisor: Supervisor;
  readonly proxy: SimulatedProxy;
  boots: number;
  isOn: boolean;
  /** Whether systemd refuses to reboot. */
  refusesReboots: boolean;
  /** The program that inhibits a shutdown. */
  inhibitor?: string | undefined;
  /** What its next kernel lacks. */
  lostModules?: readonly LostModule[];
  /** Whether copies to its volumes fail for lack of space. */
  isFull: boolean;
  /** The reboots that its peer has begun. */
  reboots: number;
}

export interface InstalledMachines {
  readonly of: (member: Member) => InstalledMachine;
  readonly extendPorts: (ports: PeerPorts, member: Member, life: Life) => PeerPorts;
  readonly cutPower: (member: Member) => void;
  /** Boots the machine if it is off, and starts its peer if it has the service. */
  readonly boot: (member: Member) => void;
}

/** The service is installed when its peer first starts. */
export const hasService = ({ lives }: Member): boolean => lives > 0;

export const zoneOf = ({ name }: Member): string => name.slice(0, name.lastIndexOf('-'));

function geoFiles({ snapshots }: SimulatedMachine): SimulatedFiles {
  const readSnapshot = (path: string): readonly number[] | undefined => {
    const [, id = '', name = ''] = /^\/simulated\/geo\/(.+)\/snapshots\/(.+)$/.exec(path) ?? [];
    return snapshots.readSnapshot(id, name);
  };
  return {
    read: (path) => snapshots.read(path) ?? readSnapshot(path),
    append: (path, value) => snapshots.write(path, value, { bytes: 16 }),
  };
}

function combineFiles(classes: readonly SimulatedFiles[]): SimulatedFiles {
  const classOf = (path: string): SimulatedFiles | undefined =>
    classes.find(({ read }) => read(path) !== undefined);
  return {
    read: (path) => classOf(path)?.read(path),
    append: (path, value) => classOf(path)?.append(path, value) === true,
  };
}

/** `clusterOf` is first called when a machine reboots or leaves. */
export function createInstalledMachines(
  seed: number,
  registry: SimulatedRegistry,
  clusterOf: (member: Member) => Cluster,
): InstalledMachines {
  const addReplicaDevices = createSimulatedReplicaDevices(createSeededRandom(`replicas ${seed}`));
  const machines = new Map<Member, InstalledMachine>();

  const install = (member: Member): InstalledMachine => {
    const { name, machine } = member;
    const replicas = addReplicaDevices(name);
    const releases = createSimulatedLoadedBlobs();
    const supervisor = createSupervisor({
      createClock: () => clusterOf(member).simulation.peer(`supervisor of ${name}`).clock,
      blobs: releases,
      isOn: () => of(member).isOn,
      stopPeer: () => clusterOf(member).stop(member),
      startPeer: () => clusterOf(member).start(member),
    });
    return {
      files: combineFiles([machine.volumes.files, geoFiles(machine), replicas.files]),
      engine: createSimulatedImageEngine(registry),
      replicas,
      releases,
      supervisor,
      proxy: createSimulatedProxy(() => clusterOf(member).simulation.nowMs()),
      boots: 1,
      isOn: true,
      refusesReboots: false,
      isFull: false,
      reboots: 0,
    };
  };
  const of = (member: Member): InstalledMachine => {
    const machine = machines.get(member) ?? install(member);
    machines.set(member, machine);
    return machine;
  };
  const boot = (member: Member): void => {
    const machine = of(member);
    if (!machine.isOn) {
      machine.isOn = true;
      machine.boots++;
      machine.replicas.setPower(true);
    }
    if (hasService(member)) clusterOf(member).start(member);
  };
  const turnOff = (member: Member): void => {
    of(member).isOn = false;
    of(member).replicas.setPower(false);
    of(member).proxy.loseState();
  };
  const reboot = async (member: Member): Promise<void> => {
    const cluster = clusterOf(member);
    of(member).reboots++;
    await cluster.stop(member, 'shutdown');
    turnOff(member);
    cluster.simulation.schedule(BOOT_MS, () => boot(member));
  };

  const maintenanceOf = (member: Member): MachineMaintenance => ({
    rebootRefusal: undefined,
    lostModules: () => of(member).lostModules ?? [],
    upgradeRefusal: undefined,
    architecture: 'x64',
    boot: `${member.name}/${of(member).boots}`,
    blobs: of(member).releases,
    ...of(member).supervisor,
    readExecutable: () => undefined,
    shutdownInhibitor: async () => of(member).inhibitor,
    reboot: async () =>
      of(member).refusesReboots
        ? failed(new SkeinError('forbidden', 'Access denied'))
        : ok(clusterOf(member).simulation.schedule(0, () => void reboot(member))),
  });

  const leave = async (
    member: Member,
    { peer, host }: Life,
    parts: PeerParts,
    leavesData: boolean,
  ): Promise<Result<void>> => {
    if (peer === undefined) return failed(new SkeinError('unavailable', 'the peer is starting'));
    member.hasBegunLeaving = true;
    const left = await leaveZone(member.name, parts, peer.gateway, host.clock, leavesData);
    if (!left.ok) return left;
    const cluster = clusterOf(member);
    member.standing = 'gone';
    cluster.simulation.schedule(EXIT_DELAY_MS, () => cluster.crash(member));
    return left;
  };

  const extendPorts: InstalledMachines['extendPorts'] = (ports, member, life) => {
    const { clock, log, machine, pods, api } = ports;
    const { files, engine, replicas } = of(member);
    const maintenance = maintenanceOf(member);
    const description = { ...machine.description, bootId: maintenance.boot };
    const host = { name: member.name, zone: zoneOf(member), clock, log };
    return {
      ...ports,
      machine: { ...machine, description, maintenance },
      services: { ...ports.services, createProxy: () => of(member).proxy.open(clock) },
      pods: {
        ...pods,
        createDriver: (range) => ({
          ...engine.withImages(pods.createDriver(range)),
          // A volume is read in one instant, so no write can fall into a freeze.
          freeze: async () => ({ thaw: async () => undefined }),
        }),
        createVolumeDisk: (driver) => ({
          ...pods.createVolumeDisk(driver),
          archives: createSimulatedArchives(files),
        }),
        createProber: withWarmUp(pods.createProber, clock),
        images: engine.ports,
        fileCopier: createSimulatedCopier(files, clock, () => of(member).isFull),
        replicaDevices: withSlowRemoval(replicas.devices, clock),
      },
      api: {
        ...api,
        zoneHttp: zoneHttpAdapter(clock, log),
        backups: (parts) =>
          hostBackups(parts, { ...host, random: ports.random, work: () => life.peer?.work }),
        extras: (parts) => {
          // A real peer's host runs this loop.
          spawnLoop(
            parts.system.spawn,
            'membership-ending',
            membershipEnding(parts.store, parts.mesh),
          );
          return [
            ...(api.extras(parts) ?? []),
            ...hostResources(parts, {
              ...host,
              leave: (leavesData) => leave(member, life, parts, leavesData),
            }),
          ];
        },
      },
    };
  };

  return {
    of,
    extendPorts,
    boot,
    cutPower: (member) => {
      // A cluster cuts the power only of a machine whose peer runs.
      if (hasService(member)) clusterOf(member).start(member);
      clusterOf(member).crash(member, 'power');
      turnOff(member);
    },
  };
}
