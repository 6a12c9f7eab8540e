// One container instance as a process group under the keeper.
//
//   start --> running --stop signal--> ending --grace over: SIGKILL--> (exit seen)
//     |          \_________________________________________________/   |
//     | cannot start                             process group and remaining children killed
//     v                                                                v
//   exited (StartError)                        output read to its end --> exit on disk --> exited

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { handOverTo, noteLoss } from '../../../objects/logs/log-inbox.ts';
import type { ContainerExit } from '../driver/container-driver.ts';
import { exitAtDeadline, type StopHook } from '../driver/graceful-stop.ts';
import { createAttachments, type Attachment, type AttachedOutput } from './attachments.ts';
import { closePipes, type ContainerPipes } from './container-pipes.ts';
import { memoryKills, deleteCgroup } from './cgroup.ts';
import { runBeside, type Ending, type FirstProcess } from './first-process.ts';
import type { KeeperConfig, ProcessConfig } from './keeper-protocol.ts';
import { openLogFile, type LogFile } from './log-file.ts';
import { containerId } from './pod-files.ts';
import { writeRecord } from './record-file.ts';
import { runStopHook } from './stop-hook.ts';
import { kill, killStrays } from './stray-processes.ts';

/** A process that escaped all kills may keep the pipes open, so the keeper waits only this long for further output. */
const OUTPUT_WAIT_MS = 1_000;

/** If the disk was full, the write is repeated after this time. */
const RECORD_RETRY_MS = 1_000;

const OUTPUTS = ['stdout', 'stderr'] as const;

export interface ContainerProcess {
  /** The pid of the first process, which leads the process group; undefined when it has not started. */
  readonly pid: number | undefined;
  readonly startedAtMs: number;
  /** Sends SIGTERM now and SIGKILL after `graceMs`; a later call can only shorten that time. */
  readonly stop: (graceMs: number) => void;
  readonly kill: () => void;
  /**
   * Runs the preStop hook, sends the stop signal, and kills the container after `withinMs`. The exit's reason is the
   * deadline.
   */
  readonly expire: (withinMs: number, hook: StopHook | undefined) => void;
  /** Undefined when the container has not started. */
  readonly attach: (output: AttachedOutput, stdin: boolean) => Attachment | undefined;
}

export interface SupervisedInstance {
  readonly instance: string;
  readonly directory: string;
  readonly config: ProcessConfig;
}

/**
 * `exited` is called once, even if the container could not be started. The exit is written to disk first, unless that
 * write fails.
 */
export function superviseContainerProcess(
  keeper: KeeperConfig,
  { instance, directory, config }: SupervisedInstance,
  { startedAtMs, running, ended }: FirstProcess,
  exited: (exit: ContainerExit) => void,
): ContainerProcess {
  const logName = `${keeper.podUid}_${instance}`;
  const log = openLogFile(config.logPath, keeper, handOverTo(keeper.logInbox, logName), () =>
    noteLoss(keeper.logInbox, logName),
  );
  const finish = (ending: Ending): void => {
    closeLog(log);
    if (config.group !== undefined) deleteCgroup(config.group.path);
    const exit = { ...ending, startedAtMs, finishedAtMs: Date.now() };
    recordExit(join(directory, 'exit.json'), exit);
    exited(exit);
  };
  if (running === undefined) {
    void ended.then(finish);
    const nothing = (): undefined => undefined;
    return {
      pid: undefined,
      startedAtMs,
      stop: nothing,
      kill: nothing,
      expire: nothing,
      attach: nothing,
    };
  }

  const { pid, pipes } = running;
  let isExpired = false;
  let isSignalled = false;
  let killAtMs = Infinity;
  let killTimer: NodeJS.Timeout | undefined;
  let isOver = false;

  const attachments = createAttachments(pid, pipes.stdin, config);
  for (const name of OUTPUTS) {
    pipes[name].on('data', (chunk: Buffer) => {
      log.write(name, chunk);
      attachments.output(name, chunk);
    });
  }
  void ended.then(async (ending) => {
    isOver = true;
    clearTimeout(killTimer);
    const isStarved =
      ending.exitCode !== 0 && config.group !== undefined && memoryKills(config.group.path) > 0;
    // As in any container, the exit of the first process ends all other processes.
    kill(-pid, 'SIGKILL');
    await killStrays(containerId(keeper.podUid, instance));
    await restOfOutput(pipes);
    closePipes(pipes);
    attachments.end();
    finish(
      isExpired
        ? exitAtDeadline(ending)
        : { ...ending, reason: isStarved ? 'OOMKilled' : ending.reason },
    );
  });

  const killNow = (): void => {
    if (!isOver) kill(-pid, 'SIGKILL');
  };
  const signal = (): void => {
    if (!isOver && !isSignalled) kill(-pid, config.stopSignal ?? 'SIGTERM');
    isSignalled = true;
  };
  const killAfter = (graceMs: number): void => {
    if (isOver || Date.now() + graceMs >= killAtMs) return;
    killAtMs = Date.now() + graceMs;
    clearTimeout(killTimer);
    // setTimeout fires at once when the delay is longer than this.
    killTimer = setTimeout(killNow, Math.min(graceMs, 2 ** 31 - 1));
  };
  const exec = (command: readonly string[]): Promise<void> =>
    runBeside(keeper, { ...config, command }, containerId(keeper.podUid, instance));
  return {
    pid,
    startedAtMs,
    attach: attachments.attach,
    kill: killNow,
    stop: (graceMs) => {
      signal();
      killAfter(graceMs);
    },
    expire: (withinMs, hook) => {
      if (isOver) return;
      const isStopping = isExpired || isSignalled;
      isExpired = true;
      if (withinMs <= 0) return killNow();
      killAfter(withinMs);
      if (!isStopping) void runStopHook(hook, withinMs, exec).then(signal);
    },
  };
}

function restOfOutput(pipes: ContainerPipes): Promise<void> {
  return new Promise((resolve) => {
    const poll = (): void => {
      if (OUTPUTS.every((name) => pipes[name].destroyed)) resolve();
    };
    for (const name of OUTPUTS) pipes[name].once('close', poll);
    poll();
    // If the keeper was paused, this timer fires before pending output is read. `setImmediate` lets the output be read
    // first.
    setTimeout(() => setImmediate(resolve), OUTPUT_WAIT_MS).unref();
  });
}

/** The write is retried while the disk is full, because a keeper that failed would end its whole pod. */
function recordExit(path: string, exit: ContainerExit): void {
  try {
    writeRecord(path, exit);
  } catch {
    if (existsSync(dirname(path))) setTimeout(() => recordExit(path, exit), RECORD_RETRY_MS);
  }
}

function closeLog(log: LogFile): void {
  for (const name of OUTPUTS) log.endStream(name);
  log.close();
}
