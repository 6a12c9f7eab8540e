// All container instances of one pod under its keeper: each is started at most once, and its exit is stored on disk.

import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ContainerExit } from '../driver/container-driver.ts';
import type { GracefulStop } from '../driver/graceful-stop.ts';
import { superviseContainerProcess } from './container-process.ts';
import type { Attachment, AttachedOutput } from './attachments.ts';
import type { ContainerProcess, SupervisedInstance } from './container-process.ts';
import {
  leftFirstProcess,
  startFirstProcess,
  startRecordIn,
  UNKNOWN_ENDING,
  type FirstProcess,
} from './first-process.ts';
import type { InstanceStatus, KeeperConfig, ProcessConfig } from './keeper-protocol.ts';
import { containerId } from './pod-files.ts';
import { identityOf, isAlive } from './process-identity.ts';
import { claimRecord, readRecord, readRecordIfWhole, writeRecord } from './record-file.ts';
import { kill, killStrays } from './stray-processes.ts';

/** The directory of instances in the pod's directory. */
export const INSTANCES = 'instances';

export interface Instances {
  /** Adopts the containers that a dead keeper has left, or ends them. Resolves once those have ended. */
  readonly inherit: (mayGoOn: boolean) => Promise<void>;
  /** Starts the instance unless it was started before, by this keeper or an earlier one. */
  readonly start: (instance: string) => void;
  /** `ended` is called once the instance has exited. */
  readonly stop: (instance: string, graceMs: number, ended: () => void) => void;
  /** Throws when the instance is not running. */
  readonly attach: (instance: string, output: AttachedOutput, stdin: boolean) => Attachment;
  readonly killAll: (ended: () => void) => void;
  /** Stops all instances because of the pod's deadline, which is `withinMs` away. */
  readonly expireAll: (stop: GracefulStop) => void;
  readonly list: () => readonly InstanceStatus[];
  readonly runningCount: () => number;
  /** The pids of the leaders of running process groups. */
  readonly groups: () => readonly number[];
}

/** Uses the current directory, which is the pod's. */
export function createInstances(
  config: KeeperConfig,
  changed: (status: InstanceStatus) => void,
): Instances {
  const running = new Map<string, ContainerProcess>();
  const waiting = new Map<string, (() => void)[]>();
  /** Exits that are not stored yet because the disk was full. */
  const unwritten = new Map<string, ContainerExit>();
  const directoryOf = (instance: string): string => join(process.cwd(), INSTANCES, instance);

  const whenEnded = (instance: string, ended: () => void): void => {
    if (!running.has(instance)) return ended();
    waiting.set(instance, [...(waiting.get(instance) ?? []), ended]);
  };
  const ended = (instance: string, exit: ContainerExit): void => {
    running.delete(instance);
    if (exitIn(directoryOf(instance)) === undefined) unwritten.set(instance, exit);
    changed({ instance, state: 'exited', startedAtMs: exit.startedAtMs, exit });
    for (const notify of waiting.get(instance) ?? []) notify();
    waiting.delete(instance);
  };

  const keep = (supervised: SupervisedInstance, first: FirstProcess): void => {
    const { instance } = supervised;
    const child = superviseContainerProcess(config, supervised, first, (exit) =>
      ended(instance, exit),
    );
    running.set(instance, child);
    changed({ instance, state: 'running', startedAtMs: child.startedAtMs });
  };

  return {
    inherit: async (mayGoOn) => {
      const abandoned: string[] = [];
      for (const instance of claimedInstances()) {
        const directory = directoryOf(instance);
        if (exitIn(directory) !== undefined) continue;
        const process = readRecordIfWhole(join(directory, 'config.json')) as
          | ProcessConfig
          | undefined;
        const first = mayGoOn && process !== undefined ? leftFirstProcess(directory) : undefined;
        if (first === undefined) abandoned.push(instance);
        else keep({ instance, directory, config: process! }, first);
      }
      await Promise.all(
        abandoned.map((one) => settleAbandoned(directoryOf(one), containerId(config.podUid, one))),
      );
    },
    start: (instance) => {
      const directory = directoryOf(instance);
      const process = readRecord(join(directory, 'config.json')) as ProcessConfig | undefined;
      if (process === undefined) throw new Error(`no instance "${instance}" was created`);
      // Only the process that created the claim file may start the instance, even if that process died before it could
      // report the start.
      if (!claimRecord(join(directory, 'claim.json'), identityOf(globalThis.process.pid))) return;
      const first = startFirstProcess(
        config,
        directory,
        process,
        containerId(config.podUid, instance),
      );
      keep({ instance, directory, config: process }, first);
    },
    stop: (instance, graceMs, done) => {
      running.get(instance)?.stop(graceMs);
      whenEnded(instance, done);
    },
    attach: (instance, output, stdin) => {
      const attachment = running.get(instance)?.attach(output, stdin);
      if (attachment === undefined) throw new Error(`instance "${instance}" is not running`);
      return attachment;
    },
    killAll: (done) => {
      let left = running.size;
      if (left === 0) return done();
      for (const [instance, child] of running) {
        child.kill();
        whenEnded(instance, () => {
          if (--left === 0) done();
        });
      }
    },
    expireAll: ({ withinMs, hooks }) => {
      for (const [instance, child] of running) {
        child.expire(withinMs, hooks[instance.slice(0, instance.lastIndexOf('_'))]);
      }
    },
    list: () =>
      claimedInstances().flatMap((instance): readonly InstanceStatus[] => {
        const child = running.get(instance);
        if (child !== undefined)
          return [{ instance, state: 'running', startedAtMs: child.startedAtMs }];
        const exit = exitIn(directoryOf(instance)) ?? unwritten.get(instance);
        if (exit === undefined) return [];
        return [{ instance, state: 'exited', startedAtMs: exit.startedAtMs, exit }];
      }),
    runningCount: () => running.size,
    groups: () => [...running.values()].flatMap(({ pid }) => (pid === undefined ? [] : [pid])),
  };
}

/** Ends what is left of a container that cannot be taken over, and stores its exit as unknown. */
async function settleAbandoned(directory: string, mark: string): Promise<void> {
  const started = startRecordIn(directory);
  if (started !== undefined && isAlive(started.process)) kill(-started.process.pid, 'SIGKILL');
  await killStrays(mark);
  const now = Date.now();
  writeRecord(join(directory, 'exit.json'), {
    ...UNKNOWN_ENDING,
    startedAtMs: started?.startedAtMs ?? now,
    finishedAtMs: now,
  } satisfies ContainerExit);
}

const exitIn = (directory: string): ContainerExit | undefined =>
  readRecordIfWhole(join(directory, 'exit.json')) as ContainerExit | undefined;

function claimedInstances(): readonly string[] {
  mkdirSync(INSTANCES, { recursive: true });
  return readdirSync(INSTANCES).filter((name) => existsSync(join(INSTANCES, name, 'claim.json')));
}
