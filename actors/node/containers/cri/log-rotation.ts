// Rotates the logs that an engine writes, since the engine appends forever unless it is told to reopen the file.

import { stat } from 'node:fs/promises';
import type { Result } from '../../../../runtime/index.ts';
import type { ContainerStatus } from '../driver/container-driver.ts';
import { rotateFiles, type DisposeFile } from '../../../objects/logs/rotated-files.ts';

export interface LogLimits {
  readonly logFileBytes: number;
  /** The maximum number of files per container log, including the current file. */
  readonly logFiles: number;
  /** How often log sizes are checked. */
  readonly logCheckIntervalMs: number;
}

/** Periodically checks the log sizes of running containers. Returns a function that stops the checks. */
export function startLogRotation(
  limits: LogLimits,
  statuses: () => readonly ContainerStatus[],
  reopen: (id: string) => Promise<Result<unknown>>,
  letGo: (status: ContainerStatus) => DisposeFile,
): () => void {
  let timer: NodeJS.Timeout | undefined;
  let isStopped = false;
  const check = async (): Promise<void> => {
    for (const status of statuses().filter(({ state }) => state === 'running')) {
      const { id, logPath } = status;
      // The disk may be full, or the log deleted with its pod; the next check tries again.
      await rotateLog(logPath, limits, () => reopen(id), letGo(status)).catch(() => null);
    }
    next();
  };
  const next = (): void => {
    if (!isStopped) timer = setTimeout(() => void check(), limits.logCheckIntervalMs);
  };
  next();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}

/**
 * Renames a log file that is too large, and asks the engine to open a new file. If the engine fails, the log is missing
 * until the next check asks again. The old file is not renamed back, since it could replace a new file that the engine
 * opens late.
 */
export async function rotateLog(
  path: string,
  { logFileBytes, logFiles }: Omit<LogLimits, 'logCheckIntervalMs'>,
  reopen: () => Promise<Result<unknown>>,
  letGo?: DisposeFile,
): Promise<void> {
  const size = await stat(path).then(
    (found) => found.size,
    () => undefined,
  );
  if (size !== undefined && size <= logFileBytes) return;
  rotateFiles(path, logFiles, letGo);
  await reopen();
}
