// Reads and follows the log of one container instance across its rotated files.

import { watch, type FSWatcher } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import { orUndefined } from '../../../../runtime/index.ts';
import { parseCriLine, type CriLine } from '../../../objects/logs/cri-log.ts';
import { createLineAssembler } from '../../../objects/logs/line-assembler.ts';
import { filesOfLog, newestNumber } from '../../../objects/logs/rotated-files.ts';
import { createTailFinder, type TailBegin } from './log-tail.ts';

const CHUNK_BYTES = 64 * 1024;
const NEWLINE = 0x0a;
/** A longer line is passed on in parts, between which lines of the other stream may appear. */
const JOINED_LIMIT_BYTES = 1024 * 1024;
/** Enough for the time, the stream and the tag of a record. */
const RECORD_HEAD_BYTES = 128;

/** Notifications of changes may get lost, so the file is checked at least this often. */
const POLL_INTERVAL_MS = 1_000;

export interface LogReading {
  /** How many of the last lines to read; undefined for all. */
  readonly tailLines: number | undefined;
  /**
   * Undefined: stop at the end of the file. Otherwise continue until this returns true, when nothing more will be
   * written.
   */
  readonly isEnded: (() => boolean | Promise<boolean>) | undefined;
  readonly signal: AbortSignal;
}

/** One file of the log. It may be renamed or deleted while it is read; its number determines the next file. */
interface LogFilePart {
  readonly file: FileHandle;
  readonly number: number;
}

interface LogPosition {
  readonly number: number;
  readonly offset: number;
}

/** The lines of all files in the order in which they end. An incomplete line, or a part of a huge one, has tag P. */
export async function* readLogLines(path: string, reading: LogReading): AsyncGenerator<CriLine> {
  // Caps the line count, because lines written during the read would exceed `tailLines`.
  const most = reading.isEnded === undefined ? (reading.tailLines ?? Infinity) : Infinity;
  if (most <= 0) return;
  const { position, skip } = await findBegin(path, reading.tailLines);
  const assembler = createLineAssembler(JOINED_LIMIT_BYTES);
  let ended = -skip;
  for await (const bytes of recordsOfAll(path, position, reading)) {
    const record = parseCriLine(bytes);
    const line = record && assembler.push(record);
    if (line === undefined) continue;
    if (ended >= 0) yield line;
    if (line.tag === 'F' && ++ended === most) return;
  }
  yield* assembler.flush();
}

async function* recordsOfAll(
  path: string,
  begin: LogPosition,
  reading: LogReading,
): AsyncGenerator<Buffer> {
  let part = await openAfter(path, begin.number - 1);
  let next: LogFilePart | undefined;
  let offset = part?.number === begin.number ? begin.offset : 0;
  let changes: Changes | undefined;
  try {
    if (reading.isEnded !== undefined) changes = watchDirectory(path);
    while (part !== undefined) {
      offset = yield* recordsFrom(part.file, offset, reading.signal);
      if (reading.signal.aborted) return;
      // Checked before the last read, so that everything that the container wrote before it ended is still read.
      const isEnded = reading.isEnded === undefined || (await reading.isEnded());
      next = await openBegunAfter(path, part.number);
      offset = yield* recordsFrom(part.file, offset, reading.signal);
      if (next !== undefined) {
        await part.file.close();
        part = next;
        next = undefined;
        offset = 0;
      } else if (isEnded) {
        return;
      } else {
        await changes?.next(reading.signal);
        if (reading.signal.aborted) return;
      }
    }
  } finally {
    changes?.close();
    await part?.file.close();
    await next?.file.close();
  }
}

/** Returns the complete records from `offset` on, and finally where the incomplete rest begins. */
async function* recordsFrom(
  file: FileHandle,
  offset: number,
  signal: AbortSignal,
): AsyncGenerator<Buffer, number> {
  const buffer = Buffer.alloc(CHUNK_BYTES);
  let held: Buffer = Buffer.alloc(0);
  let at = offset;
  while (!signal.aborted) {
    const { bytesRead } = await file.read(buffer, 0, CHUNK_BYTES, at + held.length);
    if (bytesRead === 0) break;
    held = Buffer.concat([held, buffer.subarray(0, bytesRead)]);
    let from = 0;
    for (let end = held.indexOf(NEWLINE); end !== -1; end = held.indexOf(NEWLINE, from)) {
      yield held.subarray(from, end);
      from = end + 1;
    }
    at += from;
    held = held.subarray(from);
  }
  return at;
}

/** The oldest file with a higher number; undefined when there is none. */
async function openAfter(path: string, number: number): Promise<LogFilePart | undefined> {
  for (const next of filesOfLog(path)) {
    const file = next.number > number ? await openNumber(path, next.number) : undefined;
    if (file !== undefined) return { file, number: next.number };
  }
  return undefined;
}

/**
 * An engine opens the new log file slightly before it stops writing to the old file, so the new file is used only once
 * it has content.
 */
async function openBegunAfter(path: string, number: number): Promise<LogFilePart | undefined> {
  const next = await openAfter(path, number);
  if (next === undefined || (await next.file.stat()).size > 0) return next;
  await next.file.close();
  return undefined;
}

/** Undefined when the log file was deleted, or when its writer has not opened it yet. */
async function openNumber(path: string, number: number): Promise<FileHandle | undefined> {
  const found = filesOfLog(path).find((one) => one.number === number);
  if (found === undefined) return undefined;
  const file = await openIfThere(found.path);
  if (found.path !== path || newestNumber(path) === number) return file;
  // The log was rotated meanwhile, so the file at this path may be a later one. The wanted file now has a name of its
  // own.
  await file?.close();
  return openNumber(path, number);
}

/** Where the last `tailLines` lines begin. */
async function findBegin(
  path: string,
  tailLines: number | undefined,
): Promise<TailBegin<LogPosition>> {
  const oldest = { number: 1, offset: 0 };
  if (tailLines === undefined) return { position: oldest, skip: 0 };
  const finder = createTailFinder(tailLines, oldest);
  for (const { number } of filesOfLog(path).toReversed()) {
    const file = await openNumber(path, number);
    if (file === undefined) continue;
    try {
      for await (const records of recordsBackwards(file)) {
        for (const { head, begin, end } of records) {
          const record = parseCriLine(head);
          if (record === undefined) continue;
          if (tailLines === 0) return { position: { number, offset: end }, skip: 0 };
          if (!finder.take(record, { number, offset: begin })) return finder.begin();
        }
      }
    } finally {
      await file.close();
    }
  }
  return finder.begin();
}

interface RecordPlace {
  /** The first bytes of the record. */
  readonly head: Buffer;
  readonly begin: number;
  /** After its line feed. */
  readonly end: number;
}

/** The complete records of a file from the last to the first, a chunk at a time. */
async function* recordsBackwards(file: FileHandle): AsyncGenerator<readonly RecordPlace[]> {
  const buffer = Buffer.alloc(CHUNK_BYTES + RECORD_HEAD_BYTES);
  let end: number | undefined;
  for (let to = (await file.stat()).size; to > 0; to -= CHUNK_BYTES) {
    const from = Math.max(0, to - CHUNK_BYTES);
    await file.read(buffer, 0, to - from + RECORD_HEAD_BYTES, from);
    const records: RecordPlace[] = [];
    // At -1 is the beginning of the file, where a record begins too.
    for (let i = to - from - 1; i >= (from === 0 ? -1 : 0); i--) {
      if (i >= 0 && buffer[i] !== NEWLINE) continue;
      const begin = from + i + 1;
      const headBytes = Math.min(RECORD_HEAD_BYTES, (end ?? 0) - begin);
      if (end !== undefined) {
        records.push({ head: buffer.subarray(i + 1, i + 1 + headBytes), begin, end });
      }
      end = begin;
    }
    yield records;
  }
}

interface Changes {
  /** Resolves at the next change, or after a short time in any case. */
  readonly next: (signal: AbortSignal) => Promise<void>;
  readonly close: () => void;
}

function watchDirectory(path: string): Changes {
  let wake = (): void => {};
  // Remembers changes between two waits.
  let hasChanged = false;
  const watcher = tryToWatch(dirname(path), () => {
    hasChanged = true;
    wake();
  });
  // The directory was deleted, which the next check notices.
  watcher?.on('error', () => wake());
  return {
    next: async (signal) => {
      if (!hasChanged && !signal.aborted) {
        await new Promise<void>((resolve) => {
          const timer = setTimeout(resolve, POLL_INTERVAL_MS);
          wake = () => {
            clearTimeout(timer);
            resolve();
          };
          signal.addEventListener('abort', wake, { once: true });
        });
      }
      signal.removeEventListener('abort', wake);
      hasChanged = false;
    },
    close: () => watcher?.close(),
  };
}

/** Undefined if the user has reached the limit of inotify watches. The log is then checked regularly instead. */
function tryToWatch(directory: string, changed: () => void): FSWatcher | undefined {
  return orUndefined(() => watch(directory, { persistent: false }, changed));
}

async function openIfThere(path: string): Promise<FileHandle | undefined> {
  try {
    return await open(path, 'r');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return undefined;
  }
}
