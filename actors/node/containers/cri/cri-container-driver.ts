// The `cri` driver: runs pods in the machine's container engine, containerd or CRI-O, through CRI v1.
//
// The engine owns the containers, and labels mark those of this peer. So a restarted peer finds its containers again.
// While the engine is down, commands answer `unavailable` and pods continue.

import { join } from 'node:path';
import { ok, type Logger } from '../../../../runtime/index.ts';
import type {
  ContainerDriver,
  ContainerStatus,
  ContainerUsage,
} from '../driver/container-driver.ts';
import { handOverTo, logNameText } from '../../../objects/logs/log-inbox.ts';
import type { LogInbox, LogName } from '../../../objects/logs/log-inbox.ts';
import type { DisposeFile } from '../../../objects/logs/rotated-files.ts';
import { createBuiltInImporter } from './built-in-image.ts';
import { createContainerFreezer } from './container-freezer.ts';
import { createContainerdClient } from './containerd-client.ts';
import { createContainerdContent } from './containerd-content.ts';
import { createCriClient, CALL_TIMEOUT_MS, type CriClient } from './cri-client.ts';
import { createCriImages } from './cri-images.ts';
import { createEngineConfig } from './engine-config.ts';
import { followEngine, type EngineFollower } from './engine-follower.ts';
import { readEngineMachine } from './engine-machine.ts';
import { createEngineStreams } from './engine-streams.ts';
import { createEngineTable } from './engine-table.ts';
import { createImageViews } from './image-views.ts';
import { startLogRotation } from './log-rotation.ts';
import { startOutputRelay } from './output/output-relay.ts';
import { prepareStandbyRelay } from './output/standby-relay.ts';
import { createPodContainers, fencedStopOf, idsOf, notHere } from './pod-containers.ts';
import { createPodFences } from './pod-fences.ts';
import { createPodCgroups } from './pod-groups.ts';
import { createPodSandboxes } from './pod-sandboxes.ts';
import { milliseconds } from './engine-status.ts';
import { LABEL, podLogDirectory } from './sandbox-config.ts';
import { createSandboxNetworks } from './sandbox-networks.ts';
import { createEngineRegistries } from './engine-registries.ts';
import { provideSandboxImage } from './sandbox-image.ts';
import { directoryUsage } from '../volumes/disk/directory-usage.ts';
import type { CriDependencies } from './engine-part.ts';
import { createPodLogDirectories, type VarLog } from './var-log.ts';
import { containerCgroups } from './fence/pod-processes.ts';
import { findCgroup, readLimitCounters } from '../keeper/cgroup.ts';
import type { LimitUsage } from '../../../objects/containers/limit-counters.ts';

export interface CriDriverOptions {
  /** The engine's unix socket. */
  readonly socket: string;
  /** Marks the pods of this peer in the engine: the same after each restart, and different for every peer. */
  readonly owner: string;
  /** The directory for logs, which the engine writes, for deadlines and for image volumes. */
  readonly directory: string;
  /** The address of pods that share the machine's network. Default 127.0.0.1. */
  readonly nodeAddress?: () => string;
  /** The timeout for simple queries to the engine. Default 10 s. */
  readonly responseTimeoutMs?: number;
  /** The size at which a log file is rotated. Default 10 MiB. */
  readonly logFileBytes?: number;
  /** The maximum number of files per container log, including the current file. Default 5. */
  readonly logFiles?: number;
  /** How often log sizes are checked. A log that grows fast may exceed its size in between. Default 10 s. */
  readonly logCheckIntervalMs?: number;
  /** Where logs go that are no longer needed. By default they are deleted. */
  readonly logInbox?: LogInbox | undefined;
  /** Where log collectors read. By default logs are only in `directory`. */
  readonly varLog?: VarLog;
  readonly log: Logger;
}

const LOG_FILE_BYTES = 10 * 1024 * 1024;
const LOG_FILES = 5;
const LOG_CHECK_INTERVAL_MS = 10_000;

/** The peer may have ended before it linked a container's log, and the engine may have forgotten pods. */
function restoreLogLinks({ table, logDirectories }: CriDependencies): void {
  const pods = table.sandboxes.pods().map(({ config }) => config);
  logDirectories.removeOthers(pods);
  for (const { status } of table.containers()) {
    const pod = pods.find(({ uid }) => uid === status.podUid);
    if (pod !== undefined && status.state !== 'created') logDirectories.linkContainer(pod, status);
  }
}

/** For this peer's running containers; empty while the engine is down. */
async function readUsage(client: CriClient, owner: string): Promise<readonly ContainerUsage[]> {
  const filter = { labelSelector: { [LABEL.owner]: owner } };
  const response = await client.call('ListContainerStats', { filter });
  if (!response.ok) return [];
  return response.value.stats.flatMap(({ attributes, cpu, memory, writableLayer }) => {
    // Without a timestamp the container is not running.
    if (attributes === null || cpu === null || cpu.timestamp === 0) return [];
    return [
      {
        podUid: attributes.labels[LABEL.podUid] ?? '',
        name: attributes.metadata?.name ?? '',
        cpuMs: milliseconds(cpu.usageCoreNanoSeconds?.value ?? 0),
        memoryBytes: memory?.workingSetBytes?.value ?? 0,
        diskBytes: writableLayer?.usedBytes?.value ?? 0,
      },
    ];
  });
}

/** CRI has none of these counters, so they are read from the cgroups. */
async function readLimitUsage(
  containers: readonly ContainerStatus[],
  podCgroupOf: (id: string) => Promise<string | undefined>,
): Promise<readonly LimitUsage[]> {
  const usage: LimitUsage[] = [];
  for (const { id, podUid, name } of containers.filter(({ state }) => state === 'running')) {
    const podCgroup = await podCgroupOf(id);
    const [directory] = podCgroup === undefined ? [] : containerCgroups([id], podCgroup);
    if (directory !== undefined) usage.push({ podUid, name, ...readLimitCounters(directory) });
  }
  return usage;
}

export function createCriContainerDriver(options: CriDriverOptions): ContainerDriver {
  const { owner, directory, nodeAddress = () => '127.0.0.1', log } = options;
  const client = createCriClient(options.socket, options.responseTimeoutMs);
  const containerd = createContainerdClient(options.socket);
  const fences = createPodFences(join(directory, 'deadlines'));
  let follower: EngineFollower | undefined;
  const groups = createPodCgroups(client, findCgroup, () => follower?.engineRun());
  const table = createEngineTable({ client, owner, nodeAddress, fences, groups });
  const logs = join(directory, 'logs');
  const letGo = (name: LogName): DisposeFile => handOverTo(options.logInbox, logNameText(name));
  const machine = readEngineMachine();
  const views = createImageViews({
    client,
    containerd,
    owner,
    directory: join(directory, 'views'),
  });
  const logDirectories = createPodLogDirectories(logs, options.varLog, log);
  const part = {
    client,
    containerd,
    table,
    fences,
    owner,
    logs,
    logDirectories,
    letGo,
    groups,
    views,
    machine,
  };
  const importBuiltIn = createBuiltInImporter(containerd, client);
  const config = createEngineConfig(client, containerd);
  const sandboxImage = provideSandboxImage(client, config, importBuiltIn, log);
  const networks = createSandboxNetworks(client, table);
  const sandboxes = createPodSandboxes(part, sandboxImage.provide, networks);
  const containers = createPodContainers(part);
  const podCgroupOf = (id: string): Promise<string | undefined> => {
    const sandbox = table.sandboxes.of(table.container(id)?.status.podUid ?? '').at(-1)?.sandbox;
    return groups.directory(sandbox?.config.cgroupParent);
  };
  const streams = createEngineStreams(client, podCgroupOf);
  const statuses = (): readonly ContainerStatus[] => table.containers().map(({ status }) => status);
  let stopRotation = (): void => undefined;
  let handOverOutput = (): void => undefined;

  /** Returns the function that starts to relay within this process. Only containerd has a state directory. */
  const prepareOutputRelay = (stateDirectory: string | undefined): (() => () => void) => {
    if (stateDirectory === undefined) return () => () => undefined;
    const onError = (error: unknown): void =>
      log.warn('a container may block in a write while the engine is down', { why: String(error) });
    try {
      handOverOutput = prepareStandbyRelay({
        directory: join(directory, 'output'),
        socket: options.socket,
        stateDirectory,
        responseTimeoutMs: options.responseTimeoutMs ?? CALL_TIMEOUT_MS,
        table,
        onError,
      });
    } catch (error) {
      // A peer must start on a full disk.
      onError(error);
    }
    const running = (): readonly ContainerStatus[] =>
      statuses().filter(({ state }) => state === 'running');
    return () => startOutputRelay(stateDirectory, running(), onError);
  };

  return {
    name: 'cri',
    capabilities: { addresses: 'own', tty: true, mounts: 'mounted' },
    images: {
      ...createCriImages(
        client,
        config,
        createContainerdContent(containerd, client),
        importBuiltIn,
      ),
      ...createEngineRegistries(config),
    },
    open: async () => {
      const seen = await table.refresh();
      if (!seen.ok) return seen;
      // A pod that the engine has forgotten will never be stopped, so its image views are closed here. Failures are
      // retried at the next start.
      for (const uid of await views.pods()) {
        if (table.sandboxes.of(uid).length === 0) await views.close(uid);
      }
      if (follower === undefined) restoreLogLinks(part);
      const stateDirectory = await config.stateDirectory();
      follower ??= followEngine(client, table, prepareOutputRelay(stateDirectory), log);
      const { logFileBytes = LOG_FILE_BYTES, logFiles = LOG_FILES } = options;
      const limits = {
        logFileBytes,
        logFiles,
        logCheckIntervalMs: options.logCheckIntervalMs ?? LOG_CHECK_INTERVAL_MS,
      };
      const reopen = (containerId: string) => client.call('ReopenContainerLog', { containerId });
      stopRotation = startLogRotation(limits, statuses, reopen, letGo);
      return ok(undefined);
    },
    runPod: sandboxes.run,
    stopPod: sandboxes.stop,
    removePod: sandboxes.remove,
    createContainer: containers.create,
    startContainer: async (id) => {
      const started = await containers.start(id);
      follower?.expect();
      return started;
    },
    stopContainer: containers.stop,
    resizeContainer: containers.resize,
    removeContainer: containers.remove,
    pods: async () => ok(table.sandboxes.pods()),
    containers: async (podUid) =>
      ok(podUid === undefined ? statuses() : statuses().filter((each) => each.podUid === podUid)),
    watch: table.watch,
    watchSandboxes: table.sandboxes.watch,
    exec: async (id, execOptions) =>
      table.container(id)?.status.state === 'running'
        ? streams.exec(id, execOptions)
        : notHere(`running container ${id}`),
    run: async (id, command, limitMs) =>
      table.container(id)?.status.state === 'running'
        ? streams.run(id, command, limitMs)
        : notHere(`running container ${id}`),
    attach: async (id, stdin) => {
      const held = table.container(id);
      if (held?.status.state !== 'running') return notHere(`running container ${id}`);
      return streams.attach(id, { stdin, tty: held.isTerminal });
    },
    connect: async (uid, port) => {
      const held = table.sandboxes.of(uid).at(-1);
      return held?.sandbox.state === 'ready'
        ? streams.connect(held.id, port)
        : notHere(`running pod ${uid}`);
    },
    ...createContainerFreezer(),
    usage: () => readUsage(client, owner),
    limitUsage: () => readLimitUsage(statuses(), podCgroupOf),
    networkUsage: networks.usage,
    listeningPorts: networks.listeningPorts,
    isClosingConnections: networks.isClosingConnections,
    diskUsage: async (uid) => {
      const [held] = table.sandboxes.of(uid);
      if (held === undefined) return 0;
      // The slash leads through the link to /var/log.
      return (await directoryUsage(`${podLogDirectory(logs, held.sandbox.config)}/`)).bytes;
    },
    engine: async () => {
      const response = await client.call('Version', {});
      return response.ok
        ? ok(`${response.value.runtimeName}://${response.value.runtimeVersion}`)
        : response;
    },
    // Each pod has a network of its own, so it may listen on all addresses.
    wildcardListeners: () => Promise.resolve([]),
    setDeadline: async (uid, killAtMs, stop) => {
      const held = table.sandboxes.of(uid).at(-1);
      if (held === undefined) return notHere(`pod ${uid}`);
      const set = await fences.set(
        uid,
        killAtMs,
        () => ({
          ...idsOf(part, uid),
          graceful: stop && fencedStopOf(part, uid, stop, options.socket),
        }),
        () => groups.directory(held.sandbox.config.cgroupParent),
      );
      if (set.ok || set.error.code !== 'unsupported') return set;
      // If no processes are visible, either they are hidden from this peer or the sandbox has just ended. So the
      // sandbox's state is checked first.
      const seen = await table.sandboxes.inspect(held.id);
      if (!seen.ok) return seen;
      return seen.value?.sandbox.state === 'ready' ? set : notHere(`the sandbox of pod ${uid}`);
    },
    close: async () => {
      stopRotation();
      sandboxImage.stop();
      follower?.stop();
      handOverOutput();
      containerd.close();
      client.close();
    },
  };
}
