// Compresses the log files in the archive's inbox, safely against crashes.
//
//   inbox/X --compressed to packed/.X.PID.part--> synced --renamed to packed/X.BEGUN.gz--> inbox/X deleted
//
// After a crash at any point, either the file in the inbox or the complete compressed file is used. The worker of a
// killed peer may still be running beside that of the next run, so each writes to its own temporary files.

import {
  closeSync,
  fsyncSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { flushPathSync } from '../../../../runtime/index.ts';
import { handOverAll, handOverTo } from '../../../objects/logs/log-inbox.ts';
import { archivePaths, containerOfOwnLog, type ArchivePaths } from '../archive-paths.ts';
import type { CompressReport, CompressTask } from '../archive-tasks.ts';
import { identityOf, compressedName } from '../segment-name.ts';
import { allLogReplicas } from './replica-metadata.ts';
import { keepWithinBudget } from './retention.ts';
import { openSegment } from './open-segment.ts';
import { compressBlock } from './compressed-blocks.ts';
import { inboxSegments, namesIn, compressedSegments, type Segment } from './segments.ts';
import { timesOf } from './raw-blocks.ts';

/** Events older than this are compressed even if there are few. */
const EVENTS_MS = 86_400_000;
/** Crash leftovers in the inbox, and loss markers, are deleted after this time. */
const LEFT_OVER_MS = 86_400_000;

export function compressArchive(task: CompressTask): CompressReport {
  const paths = archivePaths(task.directory);
  takeIdleEvents(paths);
  const replicas = allLogReplicas(task.directory);
  const rounds = [paths, ...replicas].map(compressInbox);
  return {
    packed: rounds.reduce((sum, { packed }) => sum + packed, 0),
    trouble: rounds.find(({ trouble }) => trouble !== undefined)?.trouble,
    ...keepWithinBudget(task, paths, replicas),
  };
}

function compressInbox(paths: ArchivePaths): Pick<CompressReport, 'packed' | 'trouble'> {
  removeLeftOvers(paths);
  const known = new Set(compressedSegments(paths).map(identityOf));
  const packed: Segment[] = [];
  let problem: string | undefined;
  for (const segment of inboxSegments(paths)) {
    try {
      if (!known.has(identityOf(segment))) compressSegment(paths, segment);
      packed.push(segment);
    } catch (error) {
      // The file stays in the inbox, where it can still be searched, and the next round tries again.
      problem = (error as Error).message;
    }
  }
  if (packed.length > 0) {
    // Delete the originals only once the renames are durable.
    flushPathSync(paths.packed);
    for (const { path } of packed) rmSync(path, { force: true });
  }
  return { packed: packed.length, trouble: problem };
}

/** Removes partial files left by a crash. In the inbox, another process may still be writing them. */
function removeLeftOvers({ packed, inbox }: ArchivePaths): void {
  for (const name of namesIn(packed)) {
    if (name.startsWith('.')) rmSync(join(packed, name), { force: true });
  }
  const untilMs = Date.now() - LEFT_OVER_MS;
  for (const name of namesIn(inbox).filter((one) => one.startsWith('.'))) {
    const path = join(inbox, name);
    const writtenMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
    if (writtenMs < untilMs) rmSync(path, { force: true });
  }
}

/** Moves idle Event logs to the inbox, so that the budget and the age limit also apply to namespaces that are gone. */
function takeIdleEvents({ events, inbox }: ArchivePaths): void {
  const idleSinceMs = Date.now() - EVENTS_MS;
  for (const name of readdirSync(events)) {
    const path = join(events, name);
    const writtenMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
    if (!name.endsWith('.log') || writtenMs > idleSinceMs) continue;
    const log = `${basename(name, '.log')}_${containerOfOwnLog(name)}_0`;
    handOverAll(path, handOverTo({ path: inbox, limitBytes: Infinity }, log));
  }
}

function compressSegment({ packed }: ArchivePaths, segment: Segment): void {
  const name = basename(segment.path);
  const part = join(packed, `.${name}.${process.pid}.part`);
  const source = openSegment(segment);
  if (source === undefined) return;
  const target = openSync(part, 'w', 0o600);
  let begunMs: number | undefined;
  try {
    for (let index = 0; index < source.blocks; index++) {
      const lines = source.read(index);
      if (lines.length === 0) continue;
      const ended = { time: '', atMs: segment.endedMs };
      const [first, last] = timesOf(lines) ?? [ended, ended];
      begunMs ??= first.atMs;
      writeAll(target, compressBlock(lines, first, last));
    }
    fsyncSync(target);
  } catch (error) {
    rmSync(part, { force: true });
    throw error;
  } finally {
    closeSync(target);
    source.close();
  }
  renameSync(part, join(packed, compressedName(name, begunMs ?? segment.endedMs)));
}

function writeAll(file: number, bytes: Buffer): void {
  for (let done = 0; done < bytes.length;) done += writeSync(file, bytes, done);
}
