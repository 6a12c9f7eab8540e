// Adapter: reads this machine's pod logs for replication, from its containers' files and from the archive.

import { fstatSync, statSync } from 'node:fs';
import { open, readdir, stat, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { filesOfLog, newestNumber } from '../../../../objects/logs/rotated-files.ts';
import { archivePaths, type LiveLog } from '../../archive-paths.ts';
import { readBlock, readHeads, uncompressedBytes } from '../../worker/compressed-blocks.ts';
import { readPodRecord } from '../../worker/segments.ts';
import { fileName, readSegmentName } from '../../segment-name.ts';
import { isOfEvents } from '../../pod-record.ts';
import type { OwnFile, OwnLogs, ReadBytes } from '../own-logs.ts';
import { zipBatch } from './compressed-batch.ts';

/** An engine may write to a file for a moment after it has opened the next one. */
const SETTLED_MS = 2_000;
const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT';

export function createDiskOwnLogs(directory: string): OwnLogs {
  const paths = archivePaths(directory);
  /** Caches the last file looked up, since it is read in several parts. */
  let sought: OwnFile | undefined;

  const archived = (parent: string, name: string): OwnFile | undefined => {
    const found = readSegmentName(name);
    if (found === undefined || isOfEvents(found.podUid)) return undefined;
    const { log, number, podUid, endedMs } = found;
    return { log, number, podUid, endedMs, bytes: undefined, path: join(parent, name) };
  };
  const allArchived = async (): Promise<readonly OwnFile[]> => {
    const found = await Promise.all(
      [paths.inbox, paths.packed].map(async (parent) =>
        (await readdir(parent)).flatMap((name) => archived(parent, name) ?? []),
      ),
    );
    return found.flat();
  };

  return {
    files: (live) => live.flatMap(filesOf),
    archivedSince: async (sinceMs, mostBytes) => {
      // A file may briefly be in both directories.
      const files = new Map((await allArchived()).map((file) => [fileName(file), file]));
      const newest = [...files.values()]
        .filter(({ endedMs = 0 }) => endedMs >= sinceMs)
        .sort((a, b) => b.endedMs! - a.endedMs!);
      const chosen: OwnFile[] = [];
      for (let bytes = 0; bytes < mostBytes && chosen.length < newest.length;) {
        const file = newest[chosen.length]!;
        chosen.push(file);
        bytes += (await stat(file.path!).catch(() => undefined))?.size ?? 0;
      }
      return chosen;
    },
    // This is also called for files that leave the inbox.
    arrived: (name) =>
      statSync(join(paths.inbox, name), { throwIfNoEntry: false }) && archived(paths.inbox, name),
    read: async (file, offset, mostBytes) => {
      if (file.bytes !== undefined) return readGrowing(file, offset, mostBytes);
      const name = fileName(file);
      const known = sought !== undefined && fileName(sought) === name ? sought : file;
      const seen = known.path === undefined ? undefined : await readAt(known, offset, mostBytes);
      if (seen !== undefined) return seen;
      // The file was moved or compressed since it was listed.
      sought = (await allArchived()).find((one) => fileName(one) === name);
      return sought && readAt(sought, offset, mostBytes);
    },
    podOf: (uid) => readPodRecord(paths, uid),
    zip: zipBatch,
  };
}

function filesOf({ podUid, container, attempt, path: newest }: LiveLog): readonly OwnFile[] {
  const log = `${podUid}_${container}_${attempt}`;
  const settledMs = Date.now() - SETTLED_MS;
  return filesOfLog(newest).flatMap(({ path, number }) => {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined) return [];
    const isOver = path !== newest && found.mtimeMs < settledMs;
    const endedMs = isOver ? Math.trunc(found.mtimeMs) : undefined;
    return [{ log, number, podUid, path, bytes: found.size, endedMs }];
  });
}

/** Reads nothing from a file that is moved meanwhile; the next poll finds it again. */
async function readGrowing(
  { path, number, bytes = 0, endedMs }: OwnFile,
  offset: number,
  mostBytes: number,
): Promise<ReadBytes> {
  const nothing = { bytes: new Uint8Array(), isAll: false, endedMs: undefined };
  const file = await open(path!).catch(() => undefined);
  if (file === undefined) return nothing;
  try {
    // After a rotation, the next file of the log is at the same path.
    if (!isNumbered(path!, number, file)) return nothing;
    const read = await bytesAt(file, offset, Math.min(mostBytes, bytes - offset));
    const isAll = offset + read.length >= bytes;
    return { bytes: read, isAll, endedMs: isAll ? endedMs : undefined };
  } finally {
    await file.close();
  }
}

/** Rotated files have their number in the name. */
const isNumbered = (path: string, number: number, { fd }: FileHandle): boolean =>
  /\.\d+$/.test(path) ||
  (newestNumber(path) === number &&
    statSync(path, { throwIfNoEntry: false })?.ino === fstatSync(fd).ino);

async function bytesAt(file: FileHandle, offset: number, length: number): Promise<Uint8Array> {
  if (length <= 0) return new Uint8Array();
  const buffer = Buffer.allocUnsafe(length);
  return buffer.subarray(0, (await file.read(buffer, 0, length, offset)).bytesRead);
}

/** Reads from a file in the archive. Undefined if it is no longer there. */
async function readAt(
  { path, endedMs }: OwnFile,
  offset: number,
  mostBytes: number,
): Promise<ReadBytes | undefined> {
  let file: FileHandle;
  try {
    file = await open(path!);
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
  try {
    const { size } = await file.stat();
    const read = path!.endsWith('.gz')
      ? unpackedAt(file.fd, size, offset, mostBytes)
      : {
          bytes: await bytesAt(file, offset, Math.min(mostBytes, size - offset)),
          isAll: offset + mostBytes >= size,
        };
    return { ...read, endedMs: read.isAll ? endedMs : undefined };
  } finally {
    await file.close();
  }
}

/** Reads from the block that contains the uncompressed `offset`. */
function unpackedAt(
  file: number,
  size: number,
  offset: number,
  mostBytes: number,
): Pick<ReadBytes, 'bytes' | 'isAll'> {
  const { heads } = readHeads(file, size);
  let begin = 0;
  for (const [index, head] of heads.entries()) {
    const end = begin + uncompressedBytes(file, head);
    if (offset < end) {
      const rest = readBlock(file, head).subarray(offset - begin);
      const isAll = index === heads.length - 1 && rest.length <= mostBytes;
      return { bytes: rest.subarray(0, mostBytes), isAll };
    }
    begin = end;
  }
  return { bytes: new Uint8Array(), isAll: true };
}
