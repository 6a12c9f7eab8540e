// The files of a pod in the `process` driver: one directory per pod, readable by the peer's user alone.
//
//   pods/UID/pod.json  keeper.json  keeper.N.claim  keeper.sock  fuse.json
//            instances/NAME_ATTEMPT/config.json  claim.json  started.json  exit.json  stdin  stdout  stderr
//            logs/NAME_ATTEMPT.log ...
//   work/UID/          the working directory and HOME of its processes, owned by the pod's user
//   work/UID.mounts/   links to what is mounted in each instance, owned by the peer

import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { PodUser } from '../volumes/volume-disk.ts';
import type { PodConfig } from '../driver/pod-config.ts';
import type { ContainerExit, ContainerStatus, ServedPort } from '../driver/container-driver.ts';
import { INSTANCES } from '../keeper/instances.ts';
import type { KeeperConfig, ProcessConfig } from '../keeper/keeper-protocol.ts';
import { containerId, KEEPER_CONFIG } from '../keeper/pod-files.ts';
import { readRecord, readRecordIfWhole, writeRecord } from '../keeper/record-file.ts';
import { handOverAll, handOverTo, type LogInbox } from '../../../objects/logs/log-inbox.ts';

/** The contents of `pod.json`. */
export interface PodRecord {
  readonly config: PodConfig;
  readonly state: 'ready' | 'stopped';
  readonly address: string;
  readonly ports: readonly ServedPort[];
  readonly createdAtMs: number;
  readonly user?: PodUser;
}

export interface PodDirectory {
  readonly path: string;
  readonly workPath: string;
  /** Throws if the file is damaged. */
  readonly record: () => PodRecord | undefined;
  readonly save: (record: PodRecord) => void;
  readonly saveKeeper: (config: KeeperConfig) => void;
  readonly config: (instance: string) => ProcessConfig | undefined;
  /** Does not change an instance that was already started. */
  readonly saveConfig: (instance: string, config: ProcessConfig) => void;
  readonly logPath: (instance: string) => string;
  /** The SKEIN_ROOT of an instance with mounts. */
  readonly mountsPath: (instance: string) => string;
  readonly statuses: () => readonly ContainerStatus[];
  /** The instances that were started and have no recorded exit. */
  readonly unsettled: () => readonly string[];
  readonly removeInstance: (instance: string) => void;
  readonly remove: () => Promise<void>;
}

/** The instance's part of a container id; the names of containers cannot contain underscores. */
export const instanceOf = (name: string, attempt: number): string => `${name}_${attempt}`;

/** The uid is used as a directory's name, so unsafe ones are refused. */
export const isPodUid = (uid: string): boolean => /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/.test(uid);

export function podDirectory(
  root: string,
  workRoot: string,
  uid: string,
  logInbox?: LogInbox,
): PodDirectory {
  const path = join(root, 'pods', uid);
  const workPath = join(workRoot, uid);
  const instances = join(path, INSTANCES);
  const inInstance = (instance: string, name: string): string => join(instances, instance, name);
  const logPath = (instance: string): string => join(path, 'logs', `${instance}.log`);
  // Beside the working directory and not in it, because the peer must not write where a pod can exchange files.
  const mountsRoot = `${workPath}.mounts`;
  const mountsPath = (instance: string): string => join(mountsRoot, instance);
  const exitOf = (instance: string): ContainerExit | undefined =>
    readRecordIfWhole(inInstance(instance, 'exit.json')) as ContainerExit | undefined;
  const names = (): readonly string[] =>
    existsSync(instances) ? readdirSync(instances).filter((name) => /_\d+$/.test(name)) : [];

  const letLogGo = (instance: string): void =>
    handOverAll(logPath(instance), handOverTo(logInbox, `${uid}_${instance}`));

  return {
    path,
    workPath,
    logPath,
    mountsPath,
    record: () => readRecord(join(path, 'pod.json')) as PodRecord | undefined,
    save: (record) => {
      for (const directory of [path, instances, join(path, 'logs')]) {
        mkdirSync(directory, { recursive: true, mode: 0o700 });
      }
      mkdirSync(workPath, { recursive: true, mode: 0o700 });
      // Containers with another user are also members of the pod's group.
      chmodSync(workPath, 0o770);
      if (record.user !== undefined) chownSync(workPath, record.user.uid, record.user.gid);
      writeRecord(join(path, 'pod.json'), record);
    },
    saveKeeper: (config) => writeRecord(join(path, KEEPER_CONFIG), config),
    config: (instance) =>
      readRecord(inInstance(instance, 'config.json')) as ProcessConfig | undefined,
    saveConfig: (instance, config) => {
      if (existsSync(inInstance(instance, 'claim.json'))) return;
      mkdirSync(join(instances, instance), { recursive: true, mode: 0o700 });
      writeRecord(inInstance(instance, 'config.json'), config);
    },
    statuses: () =>
      names()
        .filter((instance) => existsSync(inInstance(instance, 'config.json')))
        .map((instance) => statusOf(uid, instance, logPath(instance), exitOf(instance))),
    unsettled: () =>
      names().filter(
        (instance) =>
          existsSync(inInstance(instance, 'claim.json')) && exitOf(instance) === undefined,
      ),
    removeInstance: (instance) => {
      letLogGo(instance);
      rmSync(mountsPath(instance), { recursive: true, force: true });
      rmSync(join(instances, instance), { recursive: true, force: true });
    },
    remove: async () => {
      names().forEach(letLogGo);
      // pod.json is removed last, so that a restarted peer knows that the removal is incomplete.
      await rm(workPath, { recursive: true, force: true });
      rmSync(mountsRoot, { recursive: true, force: true });
      for (const name of existsSync(path) ? readdirSync(path) : []) {
        if (name !== 'pod.json') await rm(join(path, name), { recursive: true, force: true });
      }
      rmSync(path, { recursive: true, force: true });
    },
  };
}

/** The uids of all pods with a directory. */
export function podUids(root: string): readonly string[] {
  const path = join(root, 'pods');
  return existsSync(path) ? readdirSync(path).filter(isPodUid) : [];
}

/** The status according to the files on disk; `created` when there is no exit. */
export function statusOf(
  podUid: string,
  instance: string,
  logPath: string,
  exit: ContainerExit | undefined,
): ContainerStatus {
  const at = instance.lastIndexOf('_');
  const base = {
    id: containerId(podUid, instance),
    podUid,
    name: instance.slice(0, at),
    attempt: Number(instance.slice(at + 1)),
    logPath,
  };
  return exit === undefined
    ? { ...base, state: 'created', startedAtMs: 0 }
    : { ...base, state: 'exited', startedAtMs: exit.startedAtMs, exit };
}
