// Chooses the directory and the disk budget for this machine's pod logs.

import { statfsSync } from 'node:fs';
import { inboxOf, openDiskLogArchive } from '../../../node/logs/disk-log-archive.ts';
import type { DiskLogArchiveOptions } from '../../../node/logs/disk-log-archive.ts';
import type { LogArchive } from '../../../node/logs/log-archive.ts';
import type { LogInbox } from '../../../objects/logs/log-inbox.ts';
import type { HostOptions } from '../host-options.ts';

/** The default budget is this fraction of the file system, within limits that suit small and large disks. */
const SHARE = 0.05;
const LEAST_BYTES = 256 * 1024 ** 2;
const DEFAULT_LIMIT_BYTES = 10 * 1024 ** 3;

export interface HostLogs {
  /** Where drivers move the logs of removed containers. Undefined if those logs are deleted instead. */
  readonly inbox: LogInbox | undefined;
  readonly open: () => LogArchive;
}

export function hostLogs(
  directory: string,
  { logBudgetBytes, logKeptMs, hasLogCopies, logExportFile, log, dataDirectory }: HostOptions,
): HostLogs {
  const options: DiskLogArchiveOptions = {
    directory,
    budgetBytes: logBudgetBytes ?? usualBudget(dataDirectory),
    keptMs: logKeptMs,
    hasReplicas: hasLogCopies,
    exportFile: logExportFile,
    log: log.child({ part: 'logs' }),
  };
  return {
    inbox: inboxOf(directory, options.budgetBytes),
    open: () => openDiskLogArchive(options),
  };
}

function usualBudget(directory: string): number {
  const { blocks, bsize } = statfsSync(directory);
  return Math.min(DEFAULT_LIMIT_BYTES, Math.max(LEAST_BYTES, blocks * bsize * SHARE));
}
