// Runs file operations in volumes without blocking on a hung disk or server.
//
// Such a call never returns, and occupies one of Node's few file system threads. So paths on a separate file system
// are handled by a helper process, which is abandoned if it reports no progress for too long.

import { join } from 'node:path';
import { packageProgram, SkeinError } from '../../../../../runtime/index.ts';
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
  return async (task) => {
    const path = task.type === 'sub-path' ? join(task.root, task.subPath) : task.path;
    const mount = await foreignMountOf(path, home);
    if (mount === undefined) return doFileTask(task);
    // Another process would only block as well.
    if (left.has(mount)) throw timeoutError(mount);
    let hasEnded = false;
    let isLeft = false;
    const args = [packageProgram(PROGRAM), JSON.stringify(task)];
    const onExit = (): void => {
      hasEnded = true;
      if (isLeft) count(mount, -1);
    };
    const done = await run(timeoutMs, process.execPath, args, { onExit });
    if (done.ok) return done.value;
    if (done.error.code !== 'timeout') throw failureIn(done.error);
    if (!hasEnded) {
      isLeft = true;
      count(mount, 1);
    }
    throw timeoutError(mount);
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
