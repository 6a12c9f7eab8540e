// Adapter: runs log workers, separate processes that compress and search logs so that the peer is not slowed down.
//
//   none --task--> busy --done--> idle --task--> busy
//                   `-- the caller has gone --> killed        idle --unused for a minute--> stopped

import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { constants, setPriority } from 'node:os';
import type { Readable, Writable } from 'node:stream';
import { packageProgram, SkeinError } from '../../../runtime/index.ts';
import { jsonLines } from '../../objects/logs/json-lines.ts';
import { isTaskEnd, type ArchiveTask } from './archive-tasks.ts';
import { spawnUnprotected } from '../../objects/containers/processes/peer-protection.ts';

const PROGRAM = 'dist/program/archivist.js';
const IDLE_TIMEOUT_MS = 60_000;
/** Limits the worker's heap. The data that it reads is outside the heap. */
const OPTIONS = '--max-old-space-size=256 --no-warnings';
/** How many tasks may wait for a worker; further ones are refused. */
const WAITING_LIMIT = 32;
/** A search checks its deadline between blocks. A regular expression can take far longer for one block. */
const OVERRUN_MS = 2_000;

interface Program {
  readonly child: ChildProcessByStdio<Writable, Readable, null>;
  readonly answers: AsyncGenerator;
  idle?: NodeJS.Timeout;
}

export interface LogWorkers {
  /** Yields the documents of the response. Errors: unavailable, overloaded. */
  readonly ask: (task: ArchiveTask) => AsyncGenerator;
  readonly close: () => void;
}

/** At most `limit` workers run at once. Background workers run at low CPU priority. */
export function createLogWorkers(limit: number, isInBackground: boolean): LogWorkers {
  const all = new Set<Program>();
  const idle: Program[] = [];
  const waiting: (() => void)[] = [];

  const end = (program: Program): void => {
    clearTimeout(program.idle);
    all.delete(program);
    program.child.kill('SIGKILL');
  };
  const start = (): Program => {
    const child = spawnUnprotected(() =>
      spawn(process.execPath, [packageProgram(PROGRAM)], {
        stdio: ['pipe', 'pipe', 'ignore'],
        env: { PATH: process.env['PATH'], NODE_OPTIONS: OPTIONS },
      }),
    );
    // A worker's exit is noticed when its output ends.
    child.on('error', () => undefined);
    child.stdin.on('error', () => undefined);
    if (isInBackground && child.pid !== undefined) lowerPriority(child.pid);
    const program: Program = { child, answers: jsonLines(child.stdout) };
    all.add(program);
    return program;
  };
  const take = async (): Promise<Program> => {
    if (idle.length === 0 && all.size >= limit) {
      if (waiting.length >= WAITING_LIMIT) {
        throw new SkeinError(
          'overloaded',
          'too many log searches are queued on this peer: try again soon',
        );
      }
      await new Promise<void>((free) => waiting.push(free));
    }
    const program = idle.pop() ?? start();
    clearTimeout(program.idle);
    return program;
  };
  const giveBack = (program: Program, isFit: boolean): void => {
    if (isFit && all.has(program)) {
      program.idle = setTimeout(() => {
        idle.splice(idle.indexOf(program), 1);
        end(program);
      }, IDLE_TIMEOUT_MS).unref();
      idle.push(program);
    } else {
      end(program);
    }
    waiting.shift()?.();
  };

  /** The caller has enough lines. Draining the rest is cheaper than starting another worker. */
  const readOn = async (program: Program): Promise<void> => {
    for (;;) {
      const { done, value } = await program.answers.next();
      if (done === true) return giveBack(program, false);
      if (isTaskEnd(value)) return giveBack(program, true);
    }
  };

  return {
    ask: async function* (task) {
      const program = await take();
      let isAnswered = false;
      let hasBegun = false;
      let overrun: SkeinError | undefined;
      const stopAfter = (limitMs: number): NodeJS.Timeout =>
        setTimeout(() => {
          overrun = new SkeinError(
            'timeout',
            `the search was stopped at its limit of ${limitMs / 1_000} s`,
          );
          program.child.kill('SIGKILL');
        }, limitMs);
      const timer = task.type === 'search' ? stopAfter(task.withinMs + OVERRUN_MS) : undefined;
      try {
        program.child.stdin.write(`${JSON.stringify(task)}\n`);
        for (;;) {
          const { done, value } = await program.answers.next();
          clearTimeout(timer);
          if (done === true) {
            throw overrun ?? new SkeinError('unavailable', 'the log worker has exited');
          }
          if (isTaskEnd(value)) {
            isAnswered = true;
            if ('done' in value) return;
            throw new SkeinError('unavailable', value.failed);
          }
          hasBegun = true;
          yield value;
        }
      } finally {
        clearTimeout(timer);
        if (isAnswered || !hasBegun) giveBack(program, isAnswered && overrun === undefined);
        else readOn(program).catch(() => giveBack(program, false));
      }
    },
    close: () => {
      for (const program of all) end(program);
    },
  };
}

function lowerPriority(pid: number): void {
  try {
    setPriority(pid, constants.priority.PRIORITY_LOW);
  } catch {
    // The worker has already exited.
  }
}
