// All pods of the `process` driver: created, taken over from earlier runs of this peer, stopped and removed.

import { chmodSync, mkdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { asSkeinError, createSingleFlight, failed, ok } from '../../../../runtime/index.ts';
import type { Logger, Result } from '../../../../runtime/index.ts';
import type { PodConfig } from '../driver/pod-config.ts';
import type { ContainerStatus, PodSandbox } from '../driver/container-driver.ts';
import type { LogInbox } from '../../../objects/logs/log-inbox.ts';
import { deleteCgroup } from '../keeper/cgroup.ts';
import { KEEPER_VERSION } from '../keeper/keeper-protocol.ts';
import { killStrays } from '../keeper/stray-processes.ts';
import { connectKeeper } from './keeper-client.ts';
import { createKeeperPod, type KeeperPod } from './keeper-pod.ts';
import type { PodAddressing } from './pod-addressing.ts';
import { instanceOf, podDirectory, podUids } from './pod-directory.ts';
import type { PodDirectory, PodRecord } from './pod-directory.ts';
import { userOf, type PodUsers } from './pod-user.ts';

export interface PodTable {
  readonly open: () => Promise<Result<void>>;
  readonly run: (config: PodConfig) => Promise<Result<PodSandbox>>;
  readonly stop: (uid: string) => Promise<Result<void>>;
  readonly remove: (uid: string) => Promise<Result<void>>;
  readonly get: (uid: string) => KeeperPod | undefined;
  readonly all: () => readonly KeeperPod[];
  readonly close: () => void;
}

export interface PodTableOptions {
  readonly directory: string;
  readonly workDirectory: string;
  readonly users: PodUsers;
  readonly logFileBytes: number;
  readonly logFiles: number;
  readonly logInbox?: LogInbox | undefined;
  readonly log: Logger;
}

interface Entry {
  record: PodRecord;
  readonly directory: PodDirectory;
  readonly pod: KeeperPod;
}

export function createPodTable(
  options: PodTableOptions,
  addressing: PodAddressing,
  changed: (status: ContainerStatus) => void,
): PodTable {
  const entries = new Map<string, Entry>();
  const running = createSingleFlight<Result<PodSandbox>>();
  const directoryOf = (uid: string): PodDirectory =>
    podDirectory(options.directory, options.workDirectory, uid, options.logInbox);

  const enter = (record: PodRecord, directory: PodDirectory): Entry => {
    const { uid } = record.config;
    const pod = createKeeperPod(uid, {
      directory,
      path: directory.path,
      record: () => entry.record,
      log: options.log,
      changed,
    });
    const entry: Entry = { record, directory, pod };
    entries.set(uid, entry);
    return entry;
  };
  const make = async (config: PodConfig): Promise<Result<PodSandbox>> => {
    const taken = await addressing.take(config.uid, config.ports);
    if (!taken.ok) return taken;
    const user = userOf(options.users, addressing.indexOf(taken.value));
    const directory = directoryOf(config.uid);
    try {
      directory.save({
        config,
        state: 'ready',
        ...taken.value,
        createdAtMs: Date.now(),
        ...(user === undefined ? {} : { user }),
      });
      directory.saveKeeper({
        version: KEEPER_VERSION,
        podUid: config.uid,
        logFileBytes: options.logFileBytes,
        logFiles: options.logFiles,
        ...(options.logInbox === undefined ? {} : { logInbox: options.logInbox }),
        ...(user === undefined ? {} : { user }),
      });
    } catch (error) {
      addressing.release(config.uid);
      await directory.remove();
      return failed(asSkeinError(error));
    }
    const { pod } = enter(directory.record()!, directory);
    const supervised = await pod.keep();
    return supervised.ok ? ok(pod.sandbox()) : supervised;
  };
  const stop = async (uid: string): Promise<Result<void>> => {
    const entry = entries.get(uid);
    if (entry === undefined || entry.record.state === 'stopped') return ok(undefined);
    const ended = await entry.pod.endKeeper();
    if (!ended.ok) return ended;
    entry.record = { ...entry.record, state: 'stopped', address: '' };
    addressing.release(uid);
    entry.directory.save(entry.record);
    return ok(undefined);
  };

  return {
    open: async () => {
      try {
        prepare(options);
        for (const uid of podUids(options.directory)) {
          const directory = directoryOf(uid);
          try {
            await adopt(directory);
          } catch (error) {
            await discard(uid, directory, error);
          }
        }
      } catch (error) {
        return failed(asSkeinError(error));
      }
      return takeOver([...entries.values()]);
    },
    run: (config) =>
      running(config.uid, async () => {
        const entry = entries.get(config.uid);
        if (entry?.record.state !== 'ready') {
          // A container that never started is configured for the address and the user of the former sandbox.
          for (const { name, attempt, state } of entry?.pod.statuses() ?? []) {
            if (state === 'created') await entry!.pod.removeInstance(instanceOf(name, attempt));
          }
          return make(config);
        }
        const supervised = await entry.pod.keep();
        return supervised.ok ? ok(entry.pod.sandbox()) : supervised;
      }),
    stop,
    remove: async (uid) => {
      const stopped = await stop(uid);
      if (!stopped.ok) return stopped;
      const group = entries.get(uid)?.record.config.cgroupParent;
      if (group !== undefined) deleteCgroup(group);
      await entries.get(uid)?.directory.remove();
      entries.get(uid)?.pod.close();
      entries.delete(uid);
      return ok(undefined);
    },
    get: (uid) => entries.get(uid)?.pod,
    all: () => [...entries.values()].map(({ pod }) => pod),
    close: () => {
      for (const { pod } of entries.values()) pod.close();
    },
  };

  /** The pod's record is damaged, so nothing of it may continue. If the pod is still wanted, it is created again. */
  async function discard(uid: string, directory: PodDirectory, error: unknown): Promise<void> {
    const why = asSkeinError(error).message;
    options.log.error('the files of a pod from an earlier run are corrupt; restarting the pod', {
      uid,
      why,
    });
    try {
      const keeper = await connectKeeper(directory.path, {
        changed: () => undefined,
        lost: () => undefined,
      });
      if (keeper.ok) await keeper.value.request({ type: 'end' });
      await killStrays(`${uid}/`);
      await directory.remove();
    } catch (failure) {
      options.log.error('failed to remove the files of a corrupt pod', {
        uid,
        why: String(failure),
      });
    }
  }

  async function adopt(directory: PodDirectory): Promise<void> {
    const record = directory.record();
    // Without pod.json nothing was started: the peer died while it created or removed the directory.
    if (record === undefined) return directory.remove();
    if (record.state === 'ready') addressing.keep(record.config.uid, record);
    enter(record, directory);
  }

  async function takeOver(found: readonly Entry[]): Promise<Result<void>> {
    const waiting = found.filter(
      ({ record, pod }) => record.state === 'ready' && pod.needsKeeper(),
    );
    for (const { pod } of waiting) {
      const supervised = await pod.keep();
      if (!supervised.ok) {
        options.log.error('failed to adopt a pod from an earlier run', {
          pod: pod.uid,
          why: supervised.error.message,
        });
      }
    }
    return ok(undefined);
  }
}

/** Creates the directories, and logs a warning when the pods' users cannot reach theirs. */
function prepare({ directory, workDirectory, users, log }: PodTableOptions): void {
  mkdirSync(join(directory, 'pods'), { recursive: true, mode: 0o700 });
  mkdirSync(workDirectory, { recursive: true, mode: 0o711 });
  if (users === 'own') return;
  chmodSync(workDirectory, 0o711);
  if (workDirectory.startsWith(directory)) chmodSync(directory, 0o711);
  for (let path = resolve(workDirectory); path !== '/'; path = dirname(path)) {
    if ((statSync(path).mode & 0o001) !== 0) continue;
    log.warn('pods run as other users, which cannot traverse this parent of their directories', {
      path,
      remedy: `chmod o+x ${path}, or choose another work directory`,
    });
  }
}
