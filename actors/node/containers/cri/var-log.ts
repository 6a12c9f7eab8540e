// Puts the logs of containers where collectors such as Fluent Bit and Promtail read them, in the kubelet's layout.
//
//   DATA/engine/logs/NS_POD_UID               --link-->  /var/log/pods/NS_POD_UID
//   /var/log/containers/POD_NS_NAME-ID.log    --link-->  /var/log/pods/NS_POD_UID/NAME/ATTEMPT.log
//
// The files are below /var/log, because a collector mounts nothing else. The engine and the peer reach them through the
// first link, which also records which directories are this peer's. Where /var/log cannot be used, a pod has a
// directory in place of that link.

import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { orUndefined, type Logger } from '../../../../runtime/index.ts';
import type { ContainerStatus } from '../driver/container-driver.ts';
import type { PodConfig } from '../driver/pod-config.ts';
import { podLogDirectory } from './sandbox-config.ts';

/** A file name has at most 255 bytes, and the kubelet shortens the part before `.log`. */
const LINK_NAME_LIMIT = 251;

export interface VarLog {
  /** Such as /var/log. */
  readonly root: string;
  /** A kubelet deletes the directories of pods that it does not know, so none are put beside its own. */
  readonly hasKubelet: () => boolean;
}

export interface PodLogDirectories {
  /** Creates the pod's directory unless it exists. */
  readonly create: (pod: PodConfig) => void;
  /** Never throws: the container runs without the link. */
  readonly linkContainer: (
    pod: PodConfig,
    container: Pick<ContainerStatus, 'id' | 'name' | 'logPath'>,
  ) => void;
  readonly unlinkContainer: (logPath: string) => void;
  readonly remove: (pod: PodConfig) => void;
  /** Removes what pods other than these have left below /var/log. */
  readonly removeOthers: (pods: readonly PodConfig[]) => void;
}

/** Undefined if the path is missing or not a link. */
const targetOf = (path: string): string | undefined => orUndefined(() => readlinkSync(path));

function entriesOf(directory: string): readonly string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name));
  } catch {
    // The directory is missing, or belongs to another user.
    return [];
  }
}

/** Removes the links in `containers` to this file, or into this directory, of the pod directory `shared`. */
function removeLinksTo(shared: string, path = shared): void {
  // Reading all links would make the removal of a node's pods quadratic.
  const [namespace, name] = basename(shared).split('_');
  const prefix = `${name}_${namespace}_`.slice(0, LINK_NAME_LIMIT);
  const links = entriesOf(join(shared, '..', '..', 'containers'));
  for (const link of links.filter((one) => basename(one).startsWith(prefix))) {
    if (`${targetOf(link)}/`.startsWith(`${path}/`)) rmSync(link, { force: true });
  }
}

function removeShared(shared: string): void {
  removeLinksTo(shared);
  if (existsSync(shared)) rmSync(shared, { recursive: true, force: true });
}

/** Removes a pod's directory or link in the data directory, and what the link leads to. */
function removePodLogs(own: string): void {
  const shared = targetOf(own);
  if (shared !== undefined && basename(shared) === basename(own)) removeShared(shared);
  rmSync(own, { recursive: true, force: true });
}

/** Removes all that a peer has below /var/log, apart from the directories in `kept`. `logs` is in its data directory. */
export function removeVarLogs(logs: string, kept: readonly string[] = []): void {
  for (const own of entriesOf(logs)) {
    if (targetOf(own) !== undefined && !kept.includes(own)) removePodLogs(own);
  }
}

export function createPodLogDirectories(
  logs: string,
  varLog: VarLog | undefined,
  log: Logger,
): PodLogDirectories {
  const sharedOf = ({ root }: VarLog, pod: PodConfig): string =>
    podLogDirectory(join(root, 'pods'), pod);
  const isMissing = (path: string): boolean =>
    lstatSync(path, { throwIfNoEntry: false }) === undefined;
  let isReported = false;
  const report = (error: unknown): void => {
    if (!isReported)
      log.warn('log collectors cannot find pod logs in /var/log', { why: String(error) });
    isReported = true;
  };
  const share = (pod: PodConfig): void => {
    if (varLog === undefined) return;
    if (varLog.hasKubelet()) return report('a kubelet on this machine would delete them');
    const shared = sharedOf(varLog, pod);
    try {
      mkdirSync(dirname(shared), { recursive: true, mode: 0o755 });
      // Fails if the directory exists, since another peer may be writing there.
      mkdirSync(shared, { mode: 0o755 });
      symlinkSync(shared, podLogDirectory(logs, pod));
    } catch (error) {
      report(error);
    }
  };

  return {
    create: (pod) => {
      const own = podLogDirectory(logs, pod);
      mkdirSync(logs, { recursive: true, mode: 0o755 });
      if (isMissing(own)) share(pod);
      // The target of an existing link may be gone, if /var/log is in memory or was cleaned.
      mkdirSync(targetOf(own) ?? own, { recursive: true, mode: 0o755 });
    },
    linkContainer: (pod, { id, name, logPath }) => {
      const own = podLogDirectory(logs, pod);
      const shared = targetOf(own);
      if (shared === undefined) return;
      const stem = `${pod.name}_${pod.namespace}_${name}-${id}`.slice(0, LINK_NAME_LIMIT);
      const link = join(shared, '..', '..', 'containers', `${stem}.log`);
      try {
        const target = join(shared, relative(own, logPath));
        if (targetOf(link) === target) return;
        mkdirSync(dirname(link), { recursive: true, mode: 0o755 });
        rmSync(link, { force: true });
        symlinkSync(target, link);
      } catch (error) {
        report(error);
      }
    },
    unlinkContainer: (logPath) => {
      const own = dirname(dirname(logPath));
      const shared = targetOf(own);
      if (shared !== undefined) removeLinksTo(shared, join(shared, relative(own, logPath)));
    },
    remove: (pod) => {
      const own = podLogDirectory(logs, pod);
      // The data directory may have been deleted while the pod ran.
      if (varLog !== undefined && isMissing(own)) removeShared(sharedOf(varLog, pod));
      removePodLogs(own);
    },
    removeOthers: (pods) =>
      removeVarLogs(
        logs,
        pods.map((pod) => podLogDirectory(logs, pod)),
      ),
  };
}
