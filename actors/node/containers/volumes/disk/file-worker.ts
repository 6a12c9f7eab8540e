// Runs file operations in volumes without blocking on a hung disk or server.
//
// Such a call never returns, and occupies one of Node's few file system threads. So paths on a separate file system
// are handled by a helper process, which is abandoned if it reports no progress for too long.

import { join } from 'node:path';
import { packageProgram, SkeinError, type Result } from '../../../../../runtime/index.ts';
import { foreignMountOf } from './remote-mount.ts';
import { doFileTask, type FileTask } from './file-task.ts';
import { runSystemTool } from './system-tool.ts';

const PROGRAM = 'dist/program/distant-files.js';

/** What the process prints when it fails. */
export interface WorkerFailure {
  readonly code: SkeinError['code'];
  readonly message: string;
}

/** Returns what the task returns, and throws what it throws, or `timeout`. */
export type FileWorker = (task: FileTask) => Promise<string>;

/** `home` is the directory of this peer's own files. A hang of that disk is not guarded against. */
export function createFileWorker(
  home: string,
  timeoutMs: number,
  run: typeof runSystemTool = runSystemTool,
): FileWorker {
  /** How many abandoned helper processes are still blocked at each mount; some cannot be killed while they wait. */
  const left = new Map<string, number>();
  const count = (mount: string, change: number): void => {
    const now = (left.get(mount) ?? 0) + change;
    if (now === 0) left.delete(mount);
    else left.set(mount, now);
  };
  /** Throws if the program hangs. */
  const runAt = async (
    mount: string,
    program: string,
    args: readonly string[],
  ): Promise<Result<string>> => {
    // Another process would only block as well.
    if (left.has(mount)) throw timeoutError(mount);
    let hasEnded = false;
    let isLeft = false;
    const onExit = (): void => {
      hasEnded = true;
      if (isLeft) count(mount, -1);
    };
    const done = await run(timeoutMs, program, args, { onExit });
    if (done.ok || done.error.code !== 'timeout') return done;
    if (!hasEnded) {
      isLeft = true;
      count(mount, 1);
    }
    throw timeoutError(mount);
  };
  /** Most claims need no change. `stat` finds that out much sooner than Node starts, which shortens a failover. */
  const isDone = async (mount: string, task: FileTask): Promise<boolean> => {
    if (task.type !== 'claim' || task.group !== undefined) return false;
    const owner = await runAt(mount, 'stat', ['-c', '%u', `${task.path}/.`]);
    return owner.ok && (task.user === undefined || Number(owner.value) === task.user.uid);
  };
  return async (task) => {
    const path = task.type === 'sub-path' ? join(task.root, task.subPath) : task.path;
    const mount = await foreignMountOf(path, home);
    if (mount === undefined) return doFileTask(task);
    if (await isDone(mount, task)) return '';
    const done = await runAt(mount, process.execPath, [
      packageProgram(PROGRAM),
      JSON.stringify(task),
    ]);
    if (done.ok) return done.value;
    throw failureIn(done.error);
  };
}

const timeoutError = (mount: string): SkeinError =>
  new SkeinError('timeout', `timed out waiting for the disk or server behind ${mount}`);

function failureIn(error: SkeinError): SkeinError {
  try {
    const { code, message } = JSON.parse(error.message) as WorkerFailure;
    return new SkeinError(code, message);
  } catch {
    // The helper process could not be started.
    return error;
  }
}
