// One pod of the `process` driver, as this peer sees it: its files on disk, and the connection to its keeper.

import { setTimeout } from 'node:timers/promises';
import type { PodUser } from '../volumes/volume-disk.ts';
import { asSkeinError, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Logger, Result } from '../../../../runtime/index.ts';
import { programOf, type ContainerConfig } from '../driver/container-config.ts';
import type { ContainerStatus, PodSandbox } from '../driver/container-driver.ts';
import type {
  InstanceStatus,
  ProcessConfig,
  ProcessRights,
  KeeperCommand,
} from '../keeper/keeper-protocol.ts';
import type { GracefulStop } from '../driver/graceful-stop.ts';
import { INSTANCES } from '../keeper/instances.ts';
import { startRecordIn } from '../keeper/first-process.ts';
import { connectKeeper, type KeeperClient } from './keeper-client.ts';
import { findKeeper, launchKeeper } from './keeper-launcher.ts';
import { withOwnNode } from './own-node.ts';
import { linkedDirectory, makeLinks, ROOT_VARIABLE, type MountLinks } from './mount-links.ts';
import { statusOf, type PodDirectory, type PodRecord } from './pod-directory.ts';

/** The part of a ProcessConfig that confines the process. */
export type Confinement = Pick<ProcessConfig, 'group' | 'oomScoreAdjust' | 'rights'>;

/** What a program of the machine gets in place of an engine's mounts and rights. */
interface ProcessBounds {
  readonly links: MountLinks;
  readonly held: Confinement;
}

export interface KeeperPod {
  readonly uid: string;
  /** The pod's directory. */
  readonly path: string;
  readonly sandbox: () => PodSandbox;
  readonly user: () => PodUser | undefined;
  /** The users and groups of the pod's containers, including containers that have exited. */
  readonly rights: () => readonly ProcessRights[];
  readonly statuses: () => readonly ContainerStatus[];
  readonly has: (instance: string) => boolean;
  readonly create: (instance: string, config: ContainerConfig, bounds: ProcessBounds) => void;
  readonly start: (instance: string) => Promise<Result<void>>;
  readonly stop: (instance: string, graceMs: number) => Promise<Result<void>>;
  readonly removeInstance: (instance: string) => Promise<Result<void>>;
  readonly setDeadline: (
    atMs: number | undefined,
    graceful?: GracefulStop,
  ) => Promise<Result<void>>;
  /** The configuration of a running instance. */
  readonly runningConfig: (instance: string) => ProcessConfig | undefined;
  /** The running instances, with the pid of their first process. */
  readonly leaders: () => readonly { readonly name: string; readonly pid: number }[];
  /** Makes sure that a keeper answers; starts one when none is running. */
  readonly keep: () => Promise<Result<void>>;
  /** Whether there is a running keeper to take over, or an exit that must be recorded. */
  readonly needsKeeper: () => boolean;
  /** Kills all containers and ends the keeper. */
  readonly endKeeper: () => Promise<Result<void>>;
  readonly close: () => void;
}

export interface KeeperPodOptions {
  readonly directory: PodDirectory;
  readonly path: string;
  readonly record: () => PodRecord;
  readonly log: Logger;
  readonly changed: (status: ContainerStatus) => void;
}

/** The attempts to reach a keeper in one call: it may die and be restarted in between. */
const CONNECT_ATTEMPTS = 9;
/**
 * A keeper that another process has started may be running but not listening yet. The wait doubles after each attempt,
 * to ten seconds in total.
 */
const CONNECT_RETRY_MS = 20;

export function createKeeperPod(uid: string, options: KeeperPodOptions): KeeperPod {
  const { directory, log, record } = options;
  const known = new Map(directory.statuses().map((status) => [keyOf(status), status]));
  let client: KeeperClient | undefined;
  let connecting: Promise<Result<KeeperClient>> | undefined;
  /** The last deadline that the keeper was given, for its possible successor. */
  let deadlineAtMs: number | undefined;
  let graceful: GracefulStop | undefined;
  let isClosed = false;

  const hasRunning = (): boolean => [...known.values()].some(({ state }) => state === 'running');
  const update = ({ instance, state, startedAtMs, exit }: InstanceStatus): void => {
    const base = statusOf(uid, instance, directory.logPath(instance), exit);
    const next: ContainerStatus = state === 'exited' ? base : { ...base, state, startedAtMs };
    const before = known.get(instance);
    // An exit is final, and a removed instance does not return.
    if (before === undefined || before.state === 'exited' || before.state === next.state) return;
    known.set(instance, next);
    options.changed(next);
  };
  const reach = async (): Promise<Result<KeeperClient>> => {
    let last: Result<never> = failed(new SkeinError('unavailable', `pod ${uid} has no keeper`));
    for (let i = 0; i < CONNECT_ATTEMPTS; i++) {
      if (isClosed) break;
      const { living, nextGeneration } = findKeeper(options.path);
      if (living === undefined) {
        const inheritedMs = hasRunning() ? deadlineAtMs : undefined;
        const launched = await launchKeeper(options.path, nextGeneration, inheritedMs);
        if (!launched.ok) last = launched;
      }
      const connected = await connectKeeper(options.path, { changed: update, lost });
      if (!connected.ok) {
        last = connected;
        await setTimeout(CONNECT_RETRY_MS * 2 ** i);
        continue;
      }
      client = connected.value;
      const listed = await client.request({ type: 'list' });
      if (!listed.ok) continue;
      for (const status of listed.value) update(status);
      return ok(client);
    }
    return last;
  };
  const keeper = async (): Promise<Result<KeeperClient>> => {
    if (client !== undefined) return ok(client);
    connecting ??= reach()
      .catch((error: unknown) => failed(asSkeinError(error)))
      .finally(() => (connecting = undefined));
    return connecting;
  };
  function lost(): void {
    client = undefined;
    if (isClosed || !hasRunning() || record().state === 'stopped') return;
    log.warn('the keeper of a pod exited; starting another', { pod: uid });
    void keeper().then((reached) => {
      if (!reached.ok)
        log.error('failed to start a keeper for a pod', { pod: uid, why: reached.error.message });
    });
  }
  const ask = async (command: KeeperCommand): Promise<Result<void>> => {
    const reached = await keeper();
    if (!reached.ok) return reached;
    const response = await reached.value.request(command);
    return response.ok ? ok(undefined) : response;
  };

  return {
    uid,
    path: options.path,
    sandbox: record,
    user: () => record().user,
    rights: () => [...known.keys()].flatMap((instance) => directory.config(instance)?.rights ?? []),
    statuses: () => [...known.values()].sort(byAttempt),
    has: (instance) => known.has(instance),
    create: (instance, config, { links, held }) => {
      if (known.has(instance)) return;
      if (links.size > 0) makeLinks(directory.mountsPath(instance), links);
      const process = processConfig(directory, instance, config, links);
      directory.saveConfig(instance, { ...process, ...held });
      known.set(instance, statusOf(uid, instance, directory.logPath(instance), undefined));
    },
    start: async (instance) => {
      if (known.get(instance)?.state !== 'created') return ok(undefined);
      if (record().state === 'stopped') {
        return failed(new SkeinError('not-found', `pod ${uid} has been stopped`));
      }
      return ask({
        type: 'start',
        instance,
        ...(deadlineAtMs !== undefined && { deadlineAtMs, graceful }),
      });
    },
    stop: async (instance, graceMs) => {
      if (known.get(instance)?.state !== 'running') return ok(undefined);
      return ask({ type: 'stop', instance, graceMs });
    },
    removeInstance: async (instance) => {
      if (known.get(instance)?.state === 'running') {
        return failed(
          new SkeinError('conflict', `instance ${instance} of pod ${uid} is still running`),
        );
      }
      known.delete(instance);
      directory.removeInstance(instance);
      return ok(undefined);
    },
    setDeadline: (atMs, stop) => {
      deadlineAtMs = atMs;
      graceful = stop;
      // Nothing runs and there is no keeper; the next start passes the deadline on.
      if (client === undefined && !hasRunning()) return Promise.resolve(ok(undefined));
      return ask({ type: 'deadline', ...(atMs !== undefined && { atMs, graceful }) });
    },
    runningConfig: (instance) =>
      known.get(instance)?.state === 'running' ? directory.config(instance) : undefined,
    leaders: () =>
      [...known.entries()].flatMap(([instance, { name, state }]) => {
        if (state !== 'running') return [];
        const started = startRecordIn(`${options.path}/${INSTANCES}/${instance}`);
        return started === undefined ? [] : [{ name, pid: started.process.pid }];
      }),
    keep: async () => {
      const reached = await keeper();
      return reached.ok ? ok(undefined) : reached;
    },
    needsKeeper: () =>
      findKeeper(options.path).living !== undefined || directory.unsettled().length > 0,
    endKeeper: async () => {
      const isNeeded = client !== undefined || connecting !== undefined;
      if (!isNeeded && findKeeper(options.path).living === undefined) {
        if (directory.unsettled().length === 0) return ok(undefined);
      }
      const ended = await ask({ type: 'end' });
      client?.close();
      client = undefined;
      return ended;
    },
    close: () => {
      isClosed = true;
      client?.close();
    },
  };
}

const keyOf = ({ name, attempt }: ContainerStatus): string => `${name}_${attempt}`;

function byAttempt(a: ContainerStatus, b: ContainerStatus): number {
  return a.name === b.name ? a.attempt - b.attempt : a.name < b.name ? -1 : 1;
}

/** The directory of the program that runs this peer comes last, so that pods find the same `node`. */
const PATH = `/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:${process.execPath.replace(/\/[^/]*$/, '')}`;

function processConfig(
  directory: PodDirectory,
  instance: string,
  config: ContainerConfig,
  links: MountLinks,
): ProcessConfig {
  const root = directory.mountsPath(instance);
  return {
    command: withOwnNode(programOf(config), config.environment['PATH'] ?? PATH),
    environment: {
      PATH,
      HOME: directory.workPath,
      ...config.environment,
      ...(links.size === 0 ? {} : { [ROOT_VARIABLE]: root }),
    },
    workingDirectory:
      config.workingDirectory === ''
        ? directory.workPath
        : linkedDirectory(links, root, config.workingDirectory),
    logPath: directory.logPath(instance),
    ...(config.stdin === true ? { stdin: true, stdinOnce: config.stdinOnce === true } : {}),
    ...(config.tty === true ? { tty: true } : {}),
    ...(config.stopSignal === undefined ? {} : { stopSignal: config.stopSignal as NodeJS.Signals }),
  };
}
