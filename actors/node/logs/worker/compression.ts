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
import { letGoAll, letGoTo } from '../../../objects/logs/log-inbox.ts';
import { archivePlaces, EVENTS_CONTAINER } from '../archive-paths.ts';
import type { ArchivePlaces } from '../archive-paths.ts';
import type { PackReport, PackTask } from '../archive-tasks.ts';
import { identityOf, packedName } from '../segment-name.ts';
import { allCopies } from './replica-metadata.ts';
import { keepWithinBudget } from './retention.ts';
import { openPiece } from './open-segment.ts';
import { packBlock } from './compressed-blocks.ts';
import { arrivedPieces, namesIn, packedPieces } from './segments.ts';
import type { Piece } from './segments.ts';
import { timesOf } from './raw-blocks.ts';

/** Events older than this are compressed even if there are few. */
const EVENTS_MS = 86_400_000;
/** Crash leftovers in the inbox, and loss markers, are deleted after this time. */
const LEFT_OVER_MS = 86_400_000;

export function packArchive(task: PackTask): PackReport {
  const places = archivePlaces(task.directory);
  takeIdleEvents(places);
  const copies = allCopies(task.directory);
  const rounds = [places, ...copies].map(packWaiting);
  return {
    packed: rounds.reduce((sum, { packed }) => sum + packed, 0),
    trouble: rounds.find(({ trouble }) => trouble !== undefined)?.trouble,
    ...keepWithinBudget(task, places, copies),
  };
}

function packWaiting(places: ArchivePlaces): Pick<PackReport, 'packed' | 'trouble'> {
  removeLeftOvers(places);
  const known = new Set(packedPieces(places).map(identityOf));
  const packed: Piece[] = [];
  let trouble: string | undefined;
  for (const piece of arrivedPieces(places)) {
    try {
      if (!known.has(identityOf(piece))) packPiece(places, piece);
      packed.push(piece);
    } catch (error) {
      // The file stays in the inbox, where it can still be searched, and the next round tries again.
      trouble = (error as Error).message;
    }
  }
  if (packed.length > 0) {
    // Delete the originals only once the renames are durable.
    syncDirectory(places.packed);
    for (const { path } of packed) rmSync(path, { force: true });
  }
  return { packed: packed.length, trouble };
}

/** Removes partial files left by a crash. In the inbox, another process may still be writing them. */
function removeLeftOvers({ packed, inbox }: ArchivePlaces): void {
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
function takeIdleEvents({ events, inbox }: ArchivePlaces): void {
  const idleSinceMs = Date.now() - EVENTS_MS;
  for (const name of readdirSync(events)) {
    const path = join(events, name);
    const writtenMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
    if (!name.endsWith('.log') || writtenMs > idleSinceMs) continue;
    const log = `${basename(name, '.log')}_${EVENTS_CONTAINER}_0`;
    letGoAll(path, letGoTo({ path: inbox, limitBytes: Infinity }, log));
  }
}

function packPiece({ packed }: ArchivePlaces, piece: Piece): void {
  const name = basename(piece.path);
  const part = join(packed, `.${name}.${process.pid}.part`);
  const source = openPiece(piece);
  if (source === undefined) return;
  const target = openSync(part, 'w', 0o600);
  let begunMs: number | undefined;
  try {
    for (let index = 0; index < source.blocks; index++) {
      const lines = source.read(index);
      if (lines.length === 0) continue;
      const ended = { time: '', atMs: piece.endedMs };
      const [first, last] = timesOf(lines) ?? [ended, ended];
      begunMs ??= first.atMs;
      writeAll(target, packBlock(lines, first, last));
    }
    fsyncSync(target);
  } catch (error) {
    rmSync(part, { force: true });
    throw error;
  } finally {
    closeSync(target);
    source.close();
  }
  renameSync(part, join(packed, packedName(name, begunMs ?? piece.endedMs)));
}

function syncDirectory(path: string): void {
  const directory = openSync(path, 'r');
  fsyncSync(directory);
  closeSync(directory);
}

function writeAll(file: number, bytes: Buffer): void {
  for (let done = 0; done < bytes.length;) done += writeSync(file, bytes, done);
}
