// A simulated cluster of whole peers (production code) in virtual time. Machines persist while peer processes start and
// stop on them.
//
//            start                 crash, stop, failed for good
//   (off) ----------> starting/up ------------------------------> (off)
//                        |  ^
//                 freeze |  | resume

import { leaveZone } from '../../actors/peer/leaving.ts';
import { startPeer, type Peer } from '../../actors/peer/peer.ts';
import { federationResources } from '../../actors/peer/host/federation-resources.ts';
import type { PeerTimeouts } from '../../actors/peer/peer-options.ts';
import type { PeerPorts } from '../../actors/peer/peer-ports.ts';
import {
  createSeededRandom,
  failed,
  ok,
  SkeinError,
  wait,
  type LogFields,
  type Logger,
  type LogLevel,
  type Result,
} from '../../runtime/index.ts';
import type { ContainerDriver } from '../../actors/node/containers/driver/container-driver.ts';
import { createAdapterFaults, type AdapterFaults } from './adapter-faults.ts';
import { watchedEngine, type EngineWatch } from './watched-engine.ts';
import { createSimulatedMachine, createSimulatedProber, type SimulatedMachine } from './machine.ts';
import { noFaults } from './simulated-container-driver.ts';
import type { ContainerFaults, SimulatedHostOptions } from './simulated-container-driver.ts';
import { createSimulatedGuests } from './simulated-remote-zones.ts';
import { createSimulatedNetwork, type SimulatedNetwork } from './simulated-network.ts';
import { createSimulatedSigner } from './simulated-signer.ts';
import type { SimulatedStorage } from './simulated-storage.ts';
import { createRingLogger, type RingLogger } from '../runtime/simulator/ring-logger.ts';
import { createSimulation, type Simulation } from '../runtime/simulator/simulation.ts';
import type { SimulatedPeer } from '../runtime/simulator/simulated-peer.ts';

/** The size of the log ring buffer, whose tail is printed when a seed fails. */
const ringLines = 4_000;
/** A process that failed fatally is restarted after this long, as a service manager would do. */
const restartAfterMs = 1_000;
/** A peer whose attempt to leave failed or was interrupted retries after this long. */
const leaveAgainMs = 5_000;
const kernelProbeTimeoutMs = 700;
const leavePatienceMs = 120_000;
/** Small segments, so that logs are cut and snapshots taken within minutes. */
const segmentBytes = 256 * 1024;
/** Small, so that short runs save, send and load snapshots. */
const snapshotFloorBytes = 64 * 1024;

/** One run of a peer process, from its start to its exit. */
export interface Life {
  readonly host: SimulatedPeer;
  readonly number: number;
  /** Undefined until the peer is up as a member of the zone. */
  peer: Peer | undefined;
  /** This run's connection to the engine; undefined until the peer asks for it. */
  /** When it last resumed from being frozen, true time. */
  wokenAtMs: number | undefined;
  isStopping: boolean;
  /** Whether it stops because its machine shuts down. */
  isShutdown: boolean;
  driver: { readonly crash: () => void } | undefined;
}

export interface Member {
  readonly name: string;
  readonly isWitness: boolean;
  readonly machine: SimulatedMachine;
  lives: number;
  /** A peer that has left never returns. A peer that began to leave keeps trying until it has left. */
  standing: 'staying' | 'leaving' | 'gone';
  /** Set once an owner's command has made the peer begin to leave. */
  hasBegunLeaving?: true;
  /** Undefined while no process runs on the machine. */
  life: Life | undefined;
}

export interface PeerFailure {
  readonly peer: string;
  readonly atMs: number;
  readonly path: string;
  readonly error: Error;
}

export interface Cluster {
  readonly simulation: Simulation;
  readonly network: SimulatedNetwork;
  /** All members that have not left permanently. */
  readonly members: () => readonly Member[];
  /** Adds a machine, which is still off. */
  readonly add: (isWitness?: boolean) => Member;
  /** Drains the peer, ends its membership and stops it. Retries after failures until that is done. */
  readonly leave: (member: Member) => void;
  readonly log: RingLogger;
  /** The faults of all peers' adapters. There are none until a chance is set. */
  readonly adapters: AdapterFaults;
  /** Called for every line that a peer logs. */
  readonly onLine: (told: LineListener) => void;
  /** Actors that failed permanently, and starts that were refused. */
  readonly failures: readonly PeerFailure[];
  /** Called for every start and exit of a container, on whatever machine. */
  readonly onContainer: (told: ContainerListener) => void;
  /**
   * Called before a peer sends a request to its engine, and before it receives the response. May return a delay in ms.
   */
  readonly onEngine: (told: EngineListener) => void;
  /** Called whenever a full peer has come up, including after each restart. */
  readonly onUp: (told: (member: Member, peer: Peer) => void) => void;
  readonly start: (member: Member) => void;
  /** The process is killed; with `power`, its machine loses what was not synced and its containers end too. */
  readonly crash: (member: Member, how?: 'process' | 'power') => void;
  readonly freeze: (member: Member) => void;
  readonly resume: (member: Member) => void;
  /** Stops the process gracefully, and with `shutdown` its machine too. Resolves once it has stopped. */
  readonly stop: (member: Member, how?: 'process' | 'shutdown') => Promise<void>;
  /** The pods that clients have asked to delete, as NAMESPACE/NAME. */
  readonly deletedByUser: Set<string>;
  /** Members whose peer is up as a full peer, and not frozen. */
  readonly up: () => readonly UpMember[];
  /** Like `up` and `onUp`, for light peers. */
  readonly lightPeers: () => readonly UpMember[];
  readonly onLightPeer: (told: (member: Member, peer: Peer) => void) => void;
}

export type ContainerListener = (
  machine: string,
  ...event: Parameters<NonNullable<SimulatedHostOptions['told']>>
) => void;

export type EngineListener = (
  member: Member,
  call: keyof ContainerDriver,
  moment: 'asks' | 'hears',
) => number | undefined;

export type LineListener = (
  member: Member,
  level: LogLevel,
  message: string,
  fields: LogFields,
) => void;

/** What several zones share. */
export interface World {
  readonly simulation: Simulation;
  /** The links inside zones. */
  readonly network: SimulatedNetwork;
  /** The links between zones; absent where there is only one. */
  readonly guests?: SimulatedNetwork | undefined;
}

export interface ClusterOptions {
  readonly seed: string | number;
  /** A world shared with other zones. By default the cluster has its own. */
  readonly world?: World;
  /** This zone's name in that world. */
  readonly zone?: string;
  readonly size: number;
  /** How many of the peers (the last ones) are witnesses; default none. */
  readonly witnesses?: number;
  readonly containerFaults?: ContainerFaults;
  /** The memory of a peer for the zone's state; default unlimited. */
  readonly memoryBytes?: (member: Member) => number | undefined;
  /** Provides the port for scheduled backups to each run of a peer. */
  readonly backups?: (member: Member, life: Life) => PeerPorts['api']['backups'];
  /** Gives each machine a storage driver; default: there is none. */
  readonly storage?: SimulatedStorage;
  /** Gives each peer its machine's snapshot store, and so the zone the class geo-replicated. Default: false. */
  readonly geoVolumes?: boolean;
  /** Receives what a peer sends to alert receivers. */
  readonly notifyReceiver?: (member: Member) => PeerPorts['api']['notifyReceiver'];
  readonly timeouts?: PeerTimeouts | undefined;
  /** Adds or replaces ports for each run of a peer. */
  readonly extendPorts?: (ports: PeerPorts, member: Member, life: Life) => PeerPorts;
}

export type UpMember = Member & { readonly life: Life & { readonly peer: Peer } };

const createWorld = (seed: string | number): World => {
  const simulation = createSimulation(seed);
  return { simulation, network: createSimulatedNetwork(simulation) };
};

/** Creates the peers without starting them. The first one bootstraps the zone. */
export function createCluster(options: ClusterOptions): Cluster {
  const { zone } = options;
  const { simulation, network, guests } = options.world ?? createWorld(options.seed);
  const world = simulation.peer(zone === undefined ? 'world' : `${zone}-world`);
  const log = createRingLogger(world.clock, ringLines);
  const adapters = createAdapterFaults(createSeededRandom(`adapters ${options.seed} ${zone}`), log);
  const failures: PeerFailure[] = [];
  const lineListeners: LineListener[] = [];
  const listeners: ((member: Member, peer: Peer) => void)[] = [];
  const lightListeners: typeof listeners = [];
  const containerListeners: ContainerListener[] = [];
  const engineListeners: EngineListener[] = [];
  const all: Member[] = [];
  const members = (): readonly Member[] => all.filter(({ standing }) => standing !== 'gone');
  const add = (isWitness = false): Member => {
    const number = all.length + 1;
    const place = `p${String(number).padStart(2, '0')}`;
    const name = zone === undefined ? place : `${zone}-${place}`;
    const machine = createSimulatedMachine({
      name,
      clock: world.clock,
      random: simulation.random.fork(`machine ${name}`),
      containerFaults: options.containerFaults ?? noFaults,
      addressPrefix: `127.70.${number}`,
      told: (...event) => containerListeners.forEach((told) => told(name, ...event)),
    });
    const member: Member = {
      name,
      isWitness,
      machine,
      lives: 0,
      standing: 'staying',
      life: undefined,
    };
    all.push(member);
    return member;
  };
  const { size, witnesses = 0 } = options;
  for (let i = 0; i < size; i++) add(i >= size - witnesses);

  const crash = (member: Member, how: 'process' | 'power' = 'process'): void => {
    const { life, machine } = member;
    if (life === undefined) return;
    member.life = undefined;
    life.host.crash();
    life.driver?.crash();
    if (how === 'power') {
      options.storage?.cutPower(member.name);
      machine.snapshots.cutPower();
      network.vanish(member.name);
      guests?.vanish(member.name);
      machine.containers.reboot();
    } else {
      network.crash(member.name);
      guests?.crash(member.name);
    }
    if (how === 'power') machine.disk.crash();
    else machine.disk.exit();
    log.info(`the world: ${member.name} is killed`, { how });
  };

  const fail = (member: Member, life: Life, path: string, error: Error): void => {
    if (life.host.status() === 'crashed') return;
    const { name: peer } = member;
    failures.push({ peer, atMs: simulation.nowMs(), path, error });
    log.error('the world: a peer failed for good', { peer, path, error: String(error.stack) });
    // A process that failed fatally exits, which ends all its work.
    simulation.schedule(0, () => {
      if (member.life === life) crash(member);
    });
    simulation.schedule(restartAfterMs, () => start(member));
  };

  const start = (member: Member): void => {
    if (member.life !== undefined || member.standing === 'gone') return;
    member.lives++;
    const host = simulation.peer(member.name);
    const life: Life = {
      host,
      number: member.lives,
      peer: undefined,
      wokenAtMs: undefined,
      isStopping: false,
      isShutdown: false,
      driver: undefined,
    };
    member.life = life;
    log.info(`the world: ${member.name} starts`, { life: life.number });
    const starting = new AbortController();
    const received = intercepted(log.child({ peer: member.name }), (level, message, fields) => {
      for (const told of lineListeners) told(member, level, message, fields);
    });
    const ports = portsOf(member, life, { network, guests }, received, {
      onFailure: (path, error) => fail(member, life, path, error),
      restart: () => host.schedule(0, () => restart(member, life, starting)),
      onEngine: (call, moment) =>
        Math.max(0, ...engineListeners.map((told) => told(member, call, moment) ?? 0)),
      backups: options.backups?.(member, life),
      zone,
      storage: options.storage,
      geoVolumes: options.geoVolumes === true,
      notifyReceiver: options.notifyReceiver?.(member),
    });
    host.schedule(0, () => {
      const peerOptions = optionsOf(members(), member, member === all[0], zone ?? 'sim');
      const bytes = options.memoryBytes?.(member);
      const zoneLog = {
        ...ports.zoneLog,
        ...(bytes !== undefined && { memory: { bytes, remedy: '' } }),
      };
      const wrapped = adapters.wrap(options.extendPorts?.(ports, member, life) ?? ports, host);
      const { timeouts } = options;
      startPeer(
        { ...peerOptions, timeouts, signal: starting.signal },
        { ...wrapped, zoneLog },
      ).then(
        (peer) => {
          if (host.status() === 'crashed') return;
          life.peer = peer;
          if (peer === undefined || starting.signal.aborted) return restart(member, life);
          for (const told of peer.fullPeer ? lightListeners : listeners) told(member, peer);
        },
        (error: unknown) =>
          fail(
            member,
            life,
            'startPeer',
            error instanceof Error ? error : new Error(String(error)),
          ),
      );
    });
  };

  /** Restarts a peer as `skein up` does. A start that is under way is cancelled first, and calls this again. */
  const restart = (member: Member, life: Life, starting?: AbortController): void => {
    if (life.peer === undefined && starting !== undefined) return starting.abort();
    if (life.isStopping) return;
    void stop(member).then(() => simulation.schedule(0, () => start(member)));
  };

  const leave = (member: Member): void => {
    if (member.standing === 'gone') return;
    member.standing = 'leaving';
    const { life, name } = member;
    const again = (): void => void simulation.schedule(leaveAgainMs, () => leave(member));
    if (life?.peer === undefined || life.host.status() !== 'running') return again();
    log.info(`the world: ${name} leaves`);
    let isAnswered = false;
    const answered = (left: Result<void>): void => {
      if (isAnswered) return;
      isAnswered = true;
      log.info(`the world: ${name} has left`, {
        ok: left.ok,
        ...(left.ok ? {} : { why: left.error.message }),
      });
      if (!left.ok || member.life !== life) return again();
      member.standing = 'gone';
      crash(member);
      start(add(member.isWitness));
    };
    const { peer, host } = life;
    // The answer of a process that died meanwhile never comes.
    simulation.schedule(leavePatienceMs, () =>
      answered(failed(new SkeinError('timeout', 'no answer'))),
    );
    host.schedule(0, () => {
      void leaveZone(name, peer, peer.gateway, host.clock).then(answered);
    });
  };

  const stop: Cluster['stop'] = async (member, how = 'process') => {
    const { life } = member;
    if (life?.peer === undefined) return crash(member);
    if (life.isStopping) return;
    life.isStopping = true;
    life.isShutdown = how === 'shutdown';
    log.info(`the world: ${member.name} stops`);
    await life.peer.stop();
    if (member.life !== life) return;
    if (life.isShutdown) return crash(member, 'power');
    member.life = undefined;
    life.host.crash();
    network.crash(member.name);
    guests?.crash(member.name);
    member.machine.disk.exit();
  };

  return {
    simulation,
    network,
    members,
    add,
    leave,
    log,
    adapters,
    onLine: (told) => void lineListeners.push(told),
    failures,
    onContainer: (told) => void containerListeners.push(told),
    onEngine: (told) => void engineListeners.push(told),
    onUp: (told) => void listeners.push(told),
    start,
    crash,
    freeze: ({ life }) => life?.host.freeze(),
    resume: ({ life }) => {
      if (life?.host.status() !== 'frozen') return;
      life.wokenAtMs = simulation.nowMs();
      life.host.resume();
    },
    stop,
    deletedByUser: new Set(),
    up: () =>
      members()
        .filter(isUp)
        .filter(({ life }) => life.peer.fullPeer === undefined),
    lightPeers: () =>
      members()
        .filter(isUp)
        .filter(({ life }) => life.peer.fullPeer !== undefined),
    onLightPeer: (told) => void lightListeners.push(told),
  };
}

const isUp = (member: Member): member is UpMember =>
  member.life?.peer !== undefined && member.life.host.status() === 'running';

function optionsOf(
  members: readonly Member[],
  { name, isWitness }: Member,
  isFounder: boolean,
  zone: string,
): Parameters<typeof startPeer>[0] {
  return {
    name,
    zone,
    version: '0.1.0',
    labels: {},
    taints: [],
    isFounder,
    isWitness,
    introductions: isFounder
      ? []
      : members
          .filter((other) => other.name !== name)
          .map((other) => ({ peer: other.name, addresses: [`${other.name}.test:7460`] })),
    api: () => `https://${name}.test:7443`,
  };
}

function portsOf(
  member: Member,
  life: Life,
  { network, guests }: Pick<World, 'network' | 'guests'>,
  log: Logger,
  {
    onFailure,
    restart,
    onEngine,
    backups,
    zone,
    storage,
    geoVolumes,
    notifyReceiver,
  }: Pick<PeerPorts, 'onFailure' | 'restart'> &
    Pick<EngineWatch, 'onEngine'> & {
      readonly backups: PeerPorts['api']['backups'];
      readonly zone: string | undefined;
      readonly storage: SimulatedStorage | undefined;
      readonly geoVolumes: boolean;
      readonly notifyReceiver: PeerPorts['api']['notifyReceiver'];
    },
): PeerPorts {
  const { host } = life;
  const { machine, name } = member;
  return {
    clock: host.clock,
    random: host.random,
    log,
    dispatcher: host.dispatcher,
    mesh: {
      transport: network.transport(name, host),
      signer: createSimulatedSigner(name),
      addressBook: machine.addressBook,
      probeKernel: async ({ peer }) => {
        const responds = network.reachesKernel(name, peer);
        await wait(host.clock, responds ? 1 : kernelProbeTimeoutMs);
        return responds;
      },
      ...(guests !== undefined && {
        guests: createSimulatedGuests(guests.transport(name, host), host.clock),
      }),
    },
    zoneLog: { disk: machine.disk.boot(), directory: '/log', segmentBytes, snapshotFloorBytes },
    machine: {
      description: {
        capacity: { cpu: '1', memory: '2Gi', pods: '10' },
        allocatable: { cpu: '1', memory: '2Gi', pods: '10' },
        operatingSystem: 'linux',
        architecture: 'amd64',
        kernelVersion: '6.1.0',
        bootId: name,
        osImage: 'simulated',
        machineId: name,
      },
      platform: 'linux/amd64',
      sinceBootMs: host.clock.monotonicMs,
      isShuttingDown: () => Promise.resolve(life.isShutdown),
      measureLoad: () => ({ cpu: 0.1, memory: 0.1 }),
      measureProcess: () => [],
      createReader: () => machine.readState,
      survey: () => Promise.resolve({ engines: [], sockets: [] }),
    },
    pods: {
      createDriver: () => {
        const driver = machine.containers.driver(host.clock.monotonicMs);
        life.driver = driver;
        return watchedEngine(driver, { host, onEngine });
      },
      createVolumeDisk: () => machine.volumes.disk(),
      createProber: createSimulatedProber,
      ...(geoVolumes && {
        snapshotStore: machine.snapshots.store(host.clock),
        attachedVolumes: machine.attachedVolumes,
      }),
      ...storage?.ports(name, host),
    },
    services: {
      listener: machine.listener(),
      hasLoopbackRange: true,
      claimAddress: () => Promise.resolve(true),
    },
    api: {
      reviewToken: () => Promise.resolve(undefined),
      accountTokens: {
        sign: () => Promise.resolve(ok('signed')),
        read: () => undefined,
        keys: () => [],
      },
      extras: (parts) =>
        zone === undefined
          ? []
          : federationResources(parts, {
              clock: host.clock,
              zoneName: () => zone,
              federate: () =>
                Promise.resolve(failed(new SkeinError('unavailable', 'joining is not simulated'))),
            }),
      ...(backups === undefined ? {} : { backups }),
      ...(notifyReceiver === undefined ? {} : { notifyReceiver }),
    },
    onFailure,
    restart,
  };
}

/** A logger that also passes its lines to a listener. */
function intercepted(
  log: Logger,
  hear: (level: LogLevel, message: string, fields: LogFields) => void,
  own: LogFields = {},
): Logger {
  const at =
    (level: LogLevel) =>
    (message: string, fields: LogFields = {}): void => {
      log[level](message, fields);
      hear(level, message, { ...own, ...fields });
    };
  return {
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: (fields) => intercepted(log.child(fields), hear, { ...own, ...fields }),
  };
}
