// Adapter: the pod log archive, in a directory on this machine.

import {
  appendFileSync,
  mkdirSync,
  existsSync,
  renameSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  watch,
} from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { orUndefined, writeFileAtomicSync, type Logger } from '../../../runtime/index.ts';
import { criText } from '../../objects/logs/cri-log.ts';
import { countInbox } from '../../objects/logs/inbox-space.ts';
import { isLossNote, handOverTo, type LogInbox } from '../../objects/logs/log-inbox.ts';
import { rotateFiles } from '../../objects/logs/rotated-files.ts';
import { archivePaths, replicasIn, containerOfOwnLog, type LiveLog } from './archive-paths.ts';
import type { CompressReport, ShrinkReport } from './archive-tasks.ts';
import { allLogReplicas } from './worker/replica-metadata.ts';
import { createLogWorkers } from './log-workers.ts';
import { createDiskHeldReplicas } from './replicas/disk/disk-held-replicas.ts';
import { createDiskOwnLogs } from './replicas/disk/disk-own-logs.ts';
import { createLokiTarget } from './exports/loki-target.ts';
import type { LogArchive } from './log-archive.ts';
import type { PeerLogQuery } from './peer-query.ts';
import { mergeRecords, podRecord, type PodRecord } from './pod-record.ts';

/** A file of Events is moved to the inbox at this size. */
const EVENTS_FILE_BYTES = 1024 * 1024;
/** Concurrent searches; further ones wait. */
const SEARCHES_LIMIT = 2;
const SEARCH_TIMEOUT_MS = 12_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

export interface DiskLogArchiveOptions {
  readonly directory: string;
  /** With 0, logs are deleted with their pods. */
  readonly budgetBytes: number;
  /** How long logs are retained. Default: as long as the budget allows. */
  readonly keptMs?: number | undefined;
  /** Whether logs are replicated to other peers, and theirs to this one. Default: yes. */
  readonly hasReplicas?: boolean | undefined;
  /** A file with the URL of a Loki to which all lines are exported. */
  readonly exportFile?: string | undefined;
  readonly log: Logger;
}

/** While the peer is down, the inbox of uncompressed logs may exceed the archive's budget by a quarter. */
export const inboxOf = (directory: string, budgetBytes: number): LogInbox | undefined =>
  budgetBytes === 0
    ? undefined
    : { path: archivePaths(directory).inbox, limitBytes: budgetBytes / 4 };

export function openDiskLogArchive(options: DiskLogArchiveOptions): LogArchive {
  const { directory, budgetBytes, keptMs, log, hasReplicas = true, exportFile } = options;
  const paths = archivePaths(directory);
  const inbox = inboxOf(directory, budgetBytes);
  let isPrepared = false;
  const prepare = (): void => {
    if (isPrepared) return;
    // Keepers that were started with a budget keep handing logs over. Without an inbox directory, they delete them.
    const needed = inbox === undefined ? [paths.pods] : Object.values(paths);
    for (const path of needed) mkdirSync(path, { recursive: true, mode: 0o700 });
    isPrepared = true;
  };
  try {
    const unwanted = [
      ...(inbox === undefined ? Object.values(paths) : []),
      ...(inbox === undefined || !hasReplicas ? [replicasIn(directory)] : []),
    ];
    unwanted.forEach(deleteInBackground);
    prepare();
  } catch (error) {
    // A peer starts even if its disk is full, and tries again with the next record.
    log.warn('cannot prepare the archive for the logs of deleted pods; retrying later', {
      why: (error as Error).message,
    });
  }
  const searchers = createLogWorkers(SEARCHES_LIMIT, false);
  const packer = createLogWorkers(1, true);
  // A separate worker, because a disk that is filling up cannot wait for other tasks.
  const shrinker = createLogWorkers(1, false);
  const searchIn = (root: string, query: PeerLogQuery, live: readonly LiveLog[] = []) =>
    searchers.ask({
      type: 'search',
      directory: root,
      live,
      question: query,
      withinMs: SEARCH_TIMEOUT_MS,
    });
  const watchers = new Set<() => void>();
  const arrived = (): void => {
    for (const notify of watchers) notify();
  };
  /** When logs were last evicted for space, and the time of their newest lines. */
  let deleted:
    | ({ readonly atMs: number; readonly toMs: number } & Pick<CompressReport, 'largest'>)
    | undefined;
  const noteDeleted = ({
    deletedToMs: toMs,
    largest,
  }: Pick<CompressReport, 'deletedToMs' | 'largest'>): void => {
    if (toMs !== undefined) deleted = { atMs: Date.now(), toMs, ...(largest && { largest }) };
  };

  return {
    isKept: inbox !== undefined,
    hasAgeLimit: inbox !== undefined && keptMs !== undefined,
    remember: async (record) => {
      prepare();
      const path = join(paths.pods, `${record.uid}.json`);
      const before = recordAt(path);
      const text = JSON.stringify(before === undefined ? record : mergeRecords(before, record));
      if (text === JSON.stringify(before)) return;
      // Synchronous, because the same record may be written again before this write is done.
      writeFileAtomicSync(path, text);
    },
    forget: async (uid) => rmSync(join(paths.pods, `${uid}.json`), { force: true }),
    addLines: async ({ uid }, lines) => {
      const path = join(paths.events, `${uid}.log`);
      const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
      if (size > EVENTS_FILE_BYTES) {
        rotateFiles(path, 2, handOverTo(inbox, `${uid}_${containerOfOwnLog(uid)}_0`));
      }
      appendFileSync(path, criText(lines), { mode: 0o600 });
    },
    waitingBytes: async () => {
      let bytes = 0;
      for (const { inbox: waiting } of [paths, ...allLogReplicas(directory)]) {
        bytes += await countInbox(waiting).catch(() => 0);
      }
      return bytes;
    },
    watch: (notify) => {
      const notifyAny = (): void => notify();
      watchers.add(notifyAny);
      let close = (): void => undefined;
      try {
        const watcher = watch(paths.inbox, { persistent: false }, (_, name) =>
          notify(name ?? undefined),
        );
        watcher.on('error', () => undefined);
        close = () => watcher.close();
      } catch (error) {
        // New files can still be searched, and are compressed when pods of this peer end.
        log.warn('failed to watch the log archive for new files', {
          why: (error as Error).message,
        });
      }
      return () => {
        watchers.delete(notifyAny);
        close();
      };
    },
    pack: async (living) => {
      const retainedSinceMs = keptMs === undefined ? undefined : Date.now() - keptMs;
      const task = {
        type: 'pack',
        directory,
        budgetBytes,
        keptSinceMs: retainedSinceMs,
        living,
      } as const;
      let report: CompressReport = { packed: 0, deletedBytes: 0, bytes: 0 };
      for await (const output of packer.ask(task)) report = output as CompressReport;
      noteDeleted(report);
      return report;
    },
    shrink: async () => {
      let report: ShrinkReport = { deletedBytes: 0 };
      for await (const output of shrinker.ask({ type: 'shrink', directory })) {
        report = output as ShrinkReport;
      }
      noteDeleted(report);
      return report.deletedBytes;
    },
    search: (query, live) => searchIn(directory, query, live),
    losses: async () => {
      const nowMs = Date.now();
      const isDayOld = deleted === undefined || nowMs - deleted.atMs > DAY_MS;
      return {
        logs: inbox === undefined ? 0 : notedLosses(paths.inbox, nowMs - HOUR_MS),
        deletedAgeMs: isDayOld ? undefined : Math.max(0, deleted!.atMs - deleted!.toMs),
        ...(!isDayOld && deleted?.largest && { largest: deleted.largest }),
      };
    },
    own: inbox && createDiskOwnLogs(directory),
    target:
      exportFile === undefined
        ? undefined
        : createLokiTarget({ file: exportFile, cursor: join(directory, 'exported.json'), log }),
    replication:
      inbox === undefined || !hasReplicas
        ? undefined
        : {
            held: createDiskHeldReplicas({ directory, budgetBytes, arrived, searchIn }),
            keptMs,
          },
    close: () => {
      searchers.close();
      packer.close();
      shrinker.close();
    },
  };
}

/** The directory is gone at once. Its files may be many; those that are left are deleted at the next start. */
function deleteInBackground(path: string): void {
  const aside = `${path}.deleted`;
  try {
    if (existsSync(path)) renameSync(path, aside);
  } finally {
    rm(aside, { recursive: true, force: true }).catch(() => undefined);
  }
}

/** The number of logs that have lost lines since `sinceMs`. */
const notedLosses = (inbox: string, sinceMs: number): number =>
  readdirSync(inbox)
    .filter(isLossNote)
    .filter(
      (name) => (statSync(join(inbox, name), { throwIfNoEntry: false })?.mtimeMs ?? 0) >= sinceMs,
    ).length;

/** Undefined if there is no record yet, or it is damaged. */
function recordAt(path: string): PodRecord | undefined {
  return orUndefined(() => podRecord.parse(JSON.parse(readFileSync(path, 'utf8'))));
}
