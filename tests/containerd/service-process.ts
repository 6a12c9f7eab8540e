// A program that serves until it is ended, and can be killed, frozen and started again.

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readdirSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { statFields } from '../../actors/node/containers/keeper/process-identity.ts';
import { HANG_MS } from '../timeouts.ts';

export interface ServicePlan {
  /** The whole command, including any prefix that runs it elsewhere. */
  readonly command: readonly string[];
  /** What it says once it serves. */
  readonly readyLine: string;
  readonly logFile: string;
}

export interface Service {
  /** Resolves once it serves. Again after a `kill`. */
  readonly start: () => Promise<void>;
  /** Kills it at once, without a graceful shutdown. */
  readonly kill: () => Promise<void>;
  /** It holds its connections and answers nothing, until `thaw`. */
  readonly freeze: () => Promise<void>;
  readonly thaw: () => void;
}

function keep(logFile: string, text: string): void {
  try {
    appendFileSync(logFile, text);
  } catch {
    // A test has filled the disk, which the program itself has to cope with.
  }
}

const isStopped = (pid: number): boolean =>
  readdirSync(`/proc/${pid}/task`).every((id) => statFields(`${pid}/task/${id}`)?.[0] === 'T');

export function createService({ command, readyLine, logFile }: ServicePlan): Service {
  const [program, ...words] = command;
  let child: ChildProcess | undefined;
  const isReady = async (started: ChildProcess): Promise<void> => {
    const signal = AbortSignal.timeout(HANG_MS);
    let said = '';
    await new Promise<void>((resolve, reject) => {
      const fail = (why: string): void =>
        reject(new Error(`${program} ${why}: ${said.slice(-2_000)}`));
      started.stderr!.setEncoding('utf8').on('data', (text: string) => {
        keep(logFile, text);
        if (said.includes(readyLine)) return;
        said += text;
        if (said.includes(readyLine)) resolve();
      });
      started.once('error', ({ message }) => fail(message));
      started.once('exit', (code) => fail(`ended with ${code}`));
      signal.addEventListener('abort', () => fail(`is not ready after ${HANG_MS} ms`));
    });
  };
  return {
    start: async () => {
      writeFileSync(logFile, '', { flag: 'a' });
      child = spawn(program!, words, { stdio: ['ignore', 'ignore', 'pipe'] });
      await isReady(child);
    },
    kill: async () => {
      if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
      const gone = once(child, 'exit');
      child.kill('SIGKILL');
      await gone;
    },
    freeze: async () => {
      child!.kill('SIGSTOP');
      // Its threads stop one by one: the last may still answer.
      while (!isStopped(child!.pid!)) await delay(1);
    },
    thaw: () => void child?.kill('SIGCONT'),
  };
}
