// The `process` driver: runs pods as plain processes of this machine, each under a keeper that outlives the peer.

import { join } from 'node:path';
import { failed, ok, SkeinError, type Logger, type Result } from '../../../../runtime/index.ts';
import { programOf } from '../driver/container-config.ts';
import type { ContainerDriver, ContainerStatus, PodSandbox } from '../driver/container-driver.ts';
import { createConfinement, reconfine } from './confinement.ts';
import { execProcess } from './exec-process.ts';
import { attachThroughKeeper } from './keeper-attachment.ts';
import { hasTerminal, noTerminal } from '../keeper/script-terminal.ts';
import { mountLinks } from './mount-links.ts';
import { defaultPodUsers, type PodUsers } from './pod-user.ts';
import { containerId } from '../keeper/pod-files.ts';
import { instanceOf, isPodUid } from './pod-directory.ts';
import { createPodTable } from './pod-table.ts';
import type { KeeperPod } from './keeper-pod.ts';
import { createUsageMeter, findWildcardListeners } from './pod-inspection.ts';
import { podAddressing } from './pod-addressing.ts';
import { INSTANCE_VARIABLE } from '../keeper/stray-processes.ts';
import type { LogInbox } from '../../../objects/logs/log-inbox.ts';
import { directoryUsage } from '../volumes/disk/directory-usage.ts';

export interface ProcessDriverOptions {
  /** Contains everything about pods; created with mode 0700 below `pods`. */
  readonly directory: string;
  /** The working directories of pods; by default `work` below `directory`. The pods' users must be able to reach it. */
  readonly workDirectory?: string;
  /**
   * This node's range of loopback addresses, such as `127.70.3.0/24`. Without it, all pods share 127.0.0.1 and ports
   * are mapped.
   */
  readonly addressRange?: string;
  /** By default each pod has its own user if the peer is root; otherwise the peer's user is used. */
  readonly users?: PodUsers;
  /** The size at which a log file is rotated. Default 10 MiB. */
  readonly logFileBytes?: number;
  /** The maximum number of files per container log, including the current file. Default 5. */
  readonly logFiles?: number;
  /** Where logs go that are no longer needed. By default they are deleted. */
  readonly logInbox?: LogInbox | undefined;
  readonly log: Logger;
}

const LOG_FILE_BYTES = 10 * 1024 * 1024;
const LOG_FILES = 5;

export function createProcessContainerDriver(options: ProcessDriverOptions): ContainerDriver {
  const { workDirectory = join(options.directory, 'work') } = options;
  const addressing = podAddressing(options.addressRange);
  const watchers = new Set<(status: ContainerStatus) => void>();
  const pods = createPodTable(
    {
      directory: options.directory,
      workDirectory,
      users: options.users ?? defaultPodUsers(),
      logFileBytes: options.logFileBytes ?? LOG_FILE_BYTES,
      logFiles: options.logFiles ?? LOG_FILES,
      logInbox: options.logInbox,
      log: options.log,
    },
    addressing,
    (status) => {
      for (const changed of watchers) changed(status);
    },
  );
  const meter = createUsageMeter();
  const confine = createConfinement(options.log, pods.all);
  const withInstance = async <T>(
    id: string,
    act: (pod: KeeperPod, instance: string) => Promise<Result<T>>,
  ): Promise<Result<T>> => {
    const at = id.indexOf('/');
    const pod = pods.get(id.slice(0, at));
    const instance = id.slice(at + 1);
    if (pod === undefined || !pod.has(instance)) return notFound(`container ${id}`);
    return act(pod, instance);
  };

  return {
    name: 'process',
    capabilities: { addresses: addressing.kind, tty: hasTerminal(), mounts: 'linked' },
    open: () => pods.open(),
    runPod: async (config): Promise<Result<PodSandbox>> => {
      if (!isPodUid(config.uid)) {
        return failed(
          new SkeinError('invalid', `"${config.uid}" is not a valid name for a pod directory`),
        );
      }
      return pods.run(config);
    },
    createContainer: async (config) => {
      const pod = pods.get(config.podUid);
      if (pod === undefined) return notFound(`pod ${config.podUid}`);
      if (programOf(config).length === 0) {
        return failed(
          new SkeinError(
            'invalid',
            `container "${config.name}" has no command, and the process driver runs no images`,
          ),
        );
      }
      if (config.tty === true && !hasTerminal()) {
        return failed(new SkeinError('unsupported', noTerminal));
      }
      const links = mountLinks(config.mounts ?? []);
      if (!links.ok) return links;
      const instance = instanceOf(config.name, config.attempt);
      const held = confine(config, pod);
      if (!held.ok) return held;
      pod.create(instance, config, { links: links.value, held: held.value });
      return ok(containerId(config.podUid, instance));
    },
    startContainer: (id) => withInstance(id, (pod, instance) => pod.start(instance)),
    stopContainer: (id, graceMs) =>
      withInstance(id, (pod, instance) => pod.stop(instance, graceMs)),
    resizeContainer: (id, resources, podCpuShares) =>
      withInstance(id, async (pod, instance) =>
        reconfine(pod.sandbox().config.cgroupParent, instance, resources, podCpuShares),
      ),
    removeContainer: (id) => withInstance(id, (pod, instance) => pod.removeInstance(instance)),
    stopPod: async (uid) => pods.stop(uid),
    removePod: async (uid) => pods.remove(uid),
    pods: async () => ok(pods.all().map((pod) => pod.sandbox())),
    containers: async (uid) =>
      ok(
        (uid === undefined ? pods.all() : pods.all().filter((pod) => pod.uid === uid)).flatMap(
          (pod) => pod.statuses(),
        ),
      ),
    watch: (changed) => {
      watchers.add(changed);
      return () => watchers.delete(changed);
    },
    // A sandbox never ends by itself: a lost keeper is replaced, and the address stays reserved until the pod is
    // stopped.
    watchSandboxes: () => () => undefined,
    exec: (id, execOptions) =>
      withInstance(id, async (pod, instance) => {
        const config = pod.runningConfig(instance);
        if (config === undefined) return notFound(`running container ${id}`);
        return execProcess(config, { [INSTANCE_VARIABLE]: id }, pod.user(), execOptions);
      }),
    attach: (id, stdin) =>
      withInstance(id, async (pod, instance) =>
        pod.runningConfig(instance) === undefined
          ? notFound(`running container ${id}`)
          : attachThroughKeeper(pod.path, instance, stdin),
      ),
    usage: () => meter(pods.all()),
    diskUsage: async (uid) => {
      const path = pods.get(uid)?.path;
      const directories = path === undefined ? [] : [join(path, 'logs'), join(workDirectory, uid)];
      const used = await Promise.all(directories.map(directoryUsage));
      return used.reduce((sum, { bytes }) => sum + bytes, 0);
    },
    wildcardListeners: () => findWildcardListeners(pods.all()),
    setDeadline: async (uid, killAtMs, graceful) => {
      const pod = pods.get(uid);
      return pod === undefined ? notFound(`pod ${uid}`) : pod.setDeadline(killAtMs, graceful);
    },
    close: async () => pods.close(),
  };
}

function notFound(what: string): Result<never> {
  return failed(new SkeinError('not-found', `${what} not found on this node`));
}
