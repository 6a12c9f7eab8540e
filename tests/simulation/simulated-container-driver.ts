// A container engine in virtual time: containers that start slowly, crash and hang, by seed. It outlives the peers that use it, as keepers do.
//
// What a container does is read from its command (for tests), else the seed decides (for whole simulations):
//   simulate exit=CODE after=MS    ends by itself        simulate stubborn    ends only by SIGKILL
//   simulate missing               cannot be started     simulate             runs until it is stopped
//   simulate memory=MIB            uses that much        simulate polite      exits with 0 on SIGTERM
//   simulate stop=MS               takes that long to end after SIGTERM

import { PassThrough } from 'node:stream';
import { programOf } from '../../actors/node/containers/driver/container-config.ts';
import type { ContainerConfig } from '../../actors/node/containers/driver/container-config.ts';
import type { PodConfig } from '../../actors/node/containers/driver/pod-config.ts';
import type {
  ContainerDriver,
  ContainerExit,
  ContainerStatus,
  PodSandbox,
} from '../../actors/node/containers/driver/container-driver.ts';
import { failed, ok, SkeinError } from '../../runtime/index.ts';
import type { Clock, Random, Result, Timer } from '../../runtime/index.ts';

/** Fault probabilities and timings for containers whose command does not specify their behaviour. */
export interface ContainerFaults {
  /** Uniform between these. */
  readonly startMs: readonly [number, number];
  /** Chance that a container crashes, and within which time after its start. */
  readonly crashChance: number;
  readonly crashWithinMs: number;
  /** Chance that a container ignores SIGTERM. */
  readonly hangChance: number;
  /** Chance that a container cannot be started. */
  readonly startErrorChance?: number;
  /** Chance that the engine reports 0 for a time or a usage, as containerd does when it does not know. */
  readonly zeroChance?: number;
  /** A planted bug, to test the checker: the engine accepts deadlines and ignores them. */
  readonly forgetsDeadlines?: boolean;
}

export const noFaults: ContainerFaults = {
  startMs: [5, 50],
  crashChance: 0,
  crashWithinMs: 60_000,
  hangChance: 0,
};

/** The machine's side: lives on when a peer dies. */
export interface SimulatedContainerHost {
  /** The driver for one run of a peer. `crash` disconnects it silently. Deadlines are times of `sinceBootMs`. */
  readonly driver: (sinceBootMs?: () => number) => ContainerDriver & { readonly crash: () => void };
  /** A pod's sandbox ends unasked; its containers run on, as they do when only its first process is killed. */
  readonly loseSandbox: (uid: string) => void;
  readonly hasLostSandbox: (uid: string) => boolean;
  /** Everything ends, as when the machine loses its power; what was on the disk stays. */
  readonly reboot: () => void;
  /** Containers that run now. */
  readonly running: () => readonly ContainerStatus[];
  /** How often each container instance was started. No count may ever reach 2. */
  readonly starts: () => ReadonlyMap<string, number>;
  readonly heldAddresses: () => number;
  /** What running containers use together. */
  readonly memoryBytes: () => number;
}

export interface SimulatedHostOptions {
  readonly clock: Pick<Clock, 'wallMs' | 'monotonicMs' | 'setTimer'>;
  readonly random: Random;
  readonly faults?: ContainerFaults;
  /** First three numbers of the addresses of its pods: `127.70.3`. */
  readonly addressPrefix?: string;
  /** Called for every start and exit, whether or not a peer is running. */
  readonly told?: (status: ContainerStatus, pod: PodConfig, config: ContainerConfig) => void;
}

interface Pod {
  sandbox: PodSandbox;
  deadline: Timer | undefined;
  /** Its deadline has passed: nothing of it starts until it has another. */
  isOverdue: boolean;
}

interface Container {
  readonly config: ContainerConfig;
  status: ContainerStatus;
  readonly behaviour: Behaviour;
  starting: Promise<void> | undefined;
  end: Timer | undefined;
  kill: Timer | undefined;
  killAtMs: number;
  readonly waiting: (() => void)[];
}

interface Behaviour {
  readonly startMs: number;
  readonly isMissing: boolean;
  readonly isStubborn: boolean;
  readonly isPolite?: boolean;
  readonly stopMs?: number | undefined;
  readonly memoryBytes: number;
  readonly exit: { readonly code: number; readonly afterMs: number } | undefined;
}

const SIGTERM_CODE = 143;
const SIGKILL_CODE = 137;
const PODS_LIMIT = 250;
const MIB = 1024 ** 2;
const USUAL_MEMORY_MIB = 10;

export function createSimulatedContainerHost(
  options: SimulatedHostOptions,
): SimulatedContainerHost {
  const { clock, random, faults = noFaults, addressPrefix = '127.70.3' } = options;
  const pods = new Map<string, Pod>();
  const containers = new Map<string, Container>();
  const starts = new Map<string, number>();
  const watchers = new Set<(status: ContainerStatus) => void>();
  const sandboxWatchers = new Set<(lost: PodSandbox) => void>();
  const lostSandboxes = new Set<string>();
  let lastAddress = 1;

  /** Draws nothing without this fault, so that other seeds keep their runs. */
  const orZero = (value: number): number =>
    faults.zeroChance && random.float() < faults.zeroChance ? 0 : value;
  const change = (container: Container, status: ContainerStatus): void => {
    container.status = status;
    options.told?.(status, pods.get(status.podUid)!.sandbox.config, container.config);
    for (const changed of watchers) changed(status);
  };
  const end = (container: Container, code: number, reason?: string): void => {
    if (container.status.state === 'exited') return;
    container.end?.cancel();
    container.kill?.cancel();
    const { exit: _exit, ...status } = container.status;
    const now = clock.wallMs();
    const exit: ContainerExit = {
      exitCode: code,
      signal: code > 128 ? code - 128 : 0,
      reason: reason ?? (code === 0 ? 'Completed' : 'Error'),
      message: '',
      // As in containerd, 0 for a container that never ran.
      startedAtMs: status.startedAtMs,
      finishedAtMs: orZero(now),
    };
    change(container, { ...status, state: 'exited', exit });
    for (const tell of container.waiting.splice(0)) tell();
  };
  const start = (container: Container): Promise<void> => {
    const { id } = container.status;
    starts.set(id, (starts.get(id) ?? 0) + 1);
    return new Promise((resolve) => {
      clock.setTimer(container.behaviour.startMs, () => {
        resolve();
        if (container.status.state !== 'created') return;
        const { behaviour, status } = container;
        if (behaviour.isMissing) return end(container, 128, 'StartError');
        change(container, { ...status, state: 'running', startedAtMs: clock.wallMs() });
        if (behaviour.exit === undefined) return;
        const { code, afterMs } = behaviour.exit;
        container.end = clock.setTimer(afterMs, () => end(container, code));
      });
    });
  };
  const stop = (container: Container, graceMs: number): Promise<void> => {
    if (container.status.state !== 'running') return Promise.resolve();
    if (!container.behaviour.isStubborn) {
      const { isPolite, stopMs = 1 } = container.behaviour;
      clock.setTimer(stopMs, () => end(container, isPolite ? 0 : SIGTERM_CODE));
    }
    const killAtMs = clock.wallMs() + graceMs;
    if (killAtMs < container.killAtMs) {
      container.killAtMs = killAtMs;
      container.kill?.cancel();
      container.kill = clock.setTimer(graceMs, () => end(container, SIGKILL_CODE));
    }
    return new Promise((resolve) => container.waiting.push(resolve));
  };
  const containersOf = (uid: string): readonly Container[] =>
    [...containers.values()].filter(({ config }) => config.podUid === uid);
  const stopPod = (uid: string): void => {
    const pod = pods.get(uid);
    if (pod === undefined) return;
    pod.deadline?.cancel();
    for (const container of containersOf(uid)) {
      if (container.starting !== undefined) end(container, SIGKILL_CODE);
    }
    pod.sandbox = { ...pod.sandbox, state: 'stopped', address: '' };
  };
  const expire = (pod: Pod, withinMs: number): void => {
    pod.isOverdue = true;
    // A container whose start was just requested must not start after this.
    for (const container of containersOf(pod.sandbox.config.uid)) {
      if (container.starting === undefined) continue;
      const kill = (): void => end(container, SIGKILL_CODE, 'DeadlineExceeded');
      if (withinMs === 0) kill();
      else if (container.behaviour.isStubborn) clock.setTimer(withinMs, kill);
      else end(container, SIGTERM_CODE, 'DeadlineExceeded');
    }
  };
  const nextAddress = (): string | undefined => {
    const held = new Set([...pods.values()].map(({ sandbox }) => sandbox.address));
    for (let i = 0; i < PODS_LIMIT; i++) {
      lastAddress = 2 + ((lastAddress - 1) % PODS_LIMIT);
      const address = `${addressPrefix}.${lastAddress}`;
      if (!held.has(address)) return address;
    }
    return undefined;
  };
  const runPod = (config: PodConfig): Result<PodSandbox> => {
    const existing = pods.get(config.uid);
    if (existing?.sandbox.state === 'ready') return ok(existing.sandbox);
    stopPod(config.uid);
    const address = nextAddress();
    if (address === undefined) return failed(new SkeinError('overloaded', 'no address is free'));
    const sandbox: PodSandbox = {
      config,
      state: 'ready',
      address,
      ports: config.ports.map((port) => ({ ...port, servedPort: port.containerPort })),
      createdAtMs: clock.wallMs(),
    };
    pods.set(config.uid, { sandbox, deadline: undefined, isOverdue: false });
    return ok(sandbox);
  };
  const create = (config: ContainerConfig): Result<string> => {
    if (pods.get(config.podUid)?.sandbox.state !== 'ready') return notFound(config.podUid);
    if (programOf(config).length === 0) {
      return failed(new SkeinError('invalid', `container "${config.name}" has no command`));
    }
    const id = `${config.podUid}/${config.name}_${config.attempt}`;
    if (containers.has(id)) return ok(id);
    const { podUid, name, attempt } = config;
    containers.set(id, {
      config,
      status: { id, podUid, name, attempt, state: 'created', startedAtMs: 0, logPath: '' },
      behaviour: behaviourOf(programOf(config), random, faults),
      starting: undefined,
      end: undefined,
      kill: undefined,
      killAtMs: Infinity,
      waiting: [],
    });
    return ok(id);
  };
  const remove = (id: string): Result<void> => {
    if (containers.get(id)?.status.state === 'running') {
      return failed(new SkeinError('conflict', `${id} still runs`));
    }
    return containers.delete(id) ? ok(undefined) : notFound(id);
  };

  const driver = (
    sinceBootMs = clock.monotonicMs,
  ): ContainerDriver & { readonly crash: () => void } => {
    /** Each ends one of its watches. */
    const own = new Set<() => void>();
    const listen = <W>(all: Set<W>, watcher: W): (() => void) => {
      const stop = (): void => {
        all.delete(watcher);
        own.delete(stop);
      };
      all.add(watcher);
      own.add(stop);
      return stop;
    };
    let isGone = false;
    // The answer to a peer that is gone never arrives.
    const answer = <T>(value: T): Promise<T> =>
      isGone ? new Promise(() => {}) : Promise.resolve(value);
    const withContainer = async (
      id: string,
      act: (container: Container) => Promise<void>,
    ): Promise<Result<void>> => {
      const container = containers.get(id);
      if (container === undefined) return answer(notFound(id));
      await act(container);
      return answer(ok(undefined));
    };
    const leave = (): void => {
      isGone = true;
      for (const stop of own) stop();
    };
    return {
      name: 'simulated',
      capabilities: { addresses: 'own', tty: false, mounts: 'mounted' },
      open: () => answer(ok(undefined)),
      runPod: (config) => answer(runPod(config)),
      createContainer: (config) => answer(create(config)),
      startContainer: (id) => {
        const uid = containers.get(id)?.config.podUid ?? '';
        if (pods.get(uid)?.isOverdue === true) {
          return answer(
            failed(new SkeinError('conflict', `the deadline of pod ${uid} has passed`)),
          );
        }
        return withContainer(id, (container) => (container.starting ??= start(container)));
      },
      stopContainer: (id, graceMs) => withContainer(id, (container) => stop(container, graceMs)),
      resizeContainer: (id) => answer(containers.has(id) ? ok(undefined) : notFound(id)),
      removeContainer: (id) => answer(remove(id)),
      stopPod: (uid) => answer(ok(stopPod(uid))),
      removePod: (uid) => {
        stopPod(uid);
        for (const { status } of containersOf(uid)) containers.delete(status.id);
        pods.delete(uid);
        return answer(ok(undefined));
      },
      pods: () => answer(ok([...pods.values()].map(({ sandbox }) => sandbox))),
      containers: (uid) =>
        answer(
          ok(
            [...containers.values()]
              .map(({ status }) => status)
              .filter(({ podUid }) => uid === undefined || podUid === uid),
          ),
        ),
      watch: (changed) => listen(watchers, changed),
      watchSandboxes: (lost) => listen(sandboxWatchers, lost),
      attach: async () =>
        failed(new SkeinError('unsupported', 'simulated containers have no streams')),
      exec: (id, { command }) => {
        if (containers.get(id)?.status.state !== 'running') return answer(notFound(id));
        const code = Number(/^exit=(\d+)$/.exec(command[1] ?? '')?.[1] ?? 0);
        const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
        stdin.resume();
        stdout.end();
        stderr.end();
        const exited = Promise.resolve(ok(code));
        return answer(ok({ stdin, stdout, stderr, exited, resize: () => {}, kill: () => {} }));
      },
      usage: () =>
        answer(
          runningOf(containers).map(({ status, behaviour }) => ({
            podUid: status.podUid,
            name: status.name,
            cpuMs: orZero(Math.round((clock.wallMs() - status.startedAtMs) / 100)),
            memoryBytes: orZero(behaviour.memoryBytes),
          })),
        ),
      wildcardListeners: () => answer([]),
      setDeadline: (uid, killAtMs, graceful) => {
        const remainingMs =
          killAtMs === undefined ? undefined : Math.max(0, killAtMs - sinceBootMs());
        const pod = pods.get(uid);
        if (pod === undefined) return answer(notFound(uid));
        const withinMs = Math.min(graceful?.withinMs ?? 0, remainingMs ?? 0);
        pod.deadline?.cancel();
        pod.isOverdue = remainingMs !== undefined && remainingMs <= withinMs;
        pod.deadline =
          remainingMs === undefined || faults.forgetsDeadlines === true
            ? undefined
            : clock.setTimer(remainingMs - withinMs, () => expire(pod, withinMs));
        return answer(ok(undefined));
      },
      close: async () => leave(),
      crash: leave,
    };
  };

  return {
    driver,
    loseSandbox: (uid) => {
      const pod = pods.get(uid);
      if (pod?.sandbox.state !== 'ready') return;
      pod.sandbox = { ...pod.sandbox, state: 'lost' };
      lostSandboxes.add(uid);
      for (const lost of sandboxWatchers) lost(pod.sandbox);
    },
    hasLostSandbox: (uid) => lostSandboxes.has(uid),
    reboot: () => {
      for (const container of containers.values()) {
        if (container.starting !== undefined) {
          end(container, SIGKILL_CODE, 'ContainerStatusUnknown');
        }
      }
    },
    running: () => runningOf(containers).map(({ status }) => status),
    memoryBytes: () =>
      runningOf(containers).reduce((sum, { behaviour }) => sum + behaviour.memoryBytes, 0),
    starts: () => starts,
    heldAddresses: () => [...pods.values()].filter(({ sandbox }) => sandbox.address !== '').length,
  };
}

function behaviourOf(
  command: readonly string[],
  random: Random,
  faults: ContainerFaults,
): Behaviour {
  const [fromMs, toMs] = faults.startMs;
  const startMs = fromMs + random.integer(Math.max(1, toMs - fromMs));
  // Drawn whether used or not, so that one command does not shift the chances of the next.
  const [crash, within, hang] = [random.float(), random.float(), random.float()];
  if (command[0] === 'simulate') {
    const word = (name: string): number | undefined => {
      const found = command.find((text) => text.startsWith(`${name}=`));
      return found === undefined ? undefined : Number(found.slice(name.length + 1));
    };
    const code = word('exit');
    return {
      startMs,
      isMissing: command.includes('missing'),
      isStubborn: command.includes('stubborn'),
      isPolite: command.includes('polite'),
      stopMs: word('stop'),
      memoryBytes: (word('memory') ?? USUAL_MEMORY_MIB) * MIB,
      exit: code === undefined ? undefined : { code, afterMs: word('after') ?? 0 },
    };
  }
  return {
    startMs,
    isMissing: 1 - crash <= (faults.startErrorChance ?? 0),
    isStubborn: hang < faults.hangChance,
    memoryBytes: USUAL_MEMORY_MIB * MIB,
    exit:
      crash < faults.crashChance
        ? { code: 1, afterMs: Math.round(within * faults.crashWithinMs) }
        : undefined,
  };
}

const runningOf = (containers: ReadonlyMap<string, Container>): readonly Container[] =>
  [...containers.values()].filter(({ status }) => status.state === 'running');

function notFound(what: string): Result<never> {
  return failed(new SkeinError('not-found', `${what} is not here`));
}
