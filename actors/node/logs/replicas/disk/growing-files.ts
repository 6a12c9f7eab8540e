// Replicas of log files that another peer is still writing. Long files are moved to the archive in segments.
//
//   LOG.NUMBER.BEGIN.AFTER      BEGIN: where its bytes begin in the file of the other peer
//                               AFTER: when the previous segment ended, so that names in the archive are unique

import { appendFile, readdir, rename, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { SkeinError } from '../../../../../runtime/index.ts';
import type { LogReplicaPaths } from '../../archive-paths.ts';
import { arrivedName, fileName, growingName, readGrowingName } from '../../segment-name.ts';
import type { NumberedFile } from '../../segment-name.ts';
import type { ReplicationBatchPart } from '../replica-batch.ts';

/** The segment size. Segments get compressed, while growing files do not. */
const SEGMENT_BYTES = 2 * 1024 * 1024;
const NEWLINE = 0x0a;

interface Tail {
  readonly begin: number;
  readonly afterMs: number;
  readonly bytes: number;
}

export interface GrowingFiles {
  /** How many bytes of each file have been received, including those already archived. */
  readonly sizes: () => Readonly<Record<string, number>>;
  /** The disk space that the files use. */
  readonly bytes: () => number;
  /**
   * Appends the bytes that are new; `atMs` is when they were read. Returns the file's received size. After an error,
   * the files must be reopened.
   */
  readonly add: (part: ReplicationBatchPart, atMs: number) => Promise<number>;
}

export async function openGrowingFiles(
  paths: LogReplicaPaths,
  arrived: () => void,
): Promise<GrowingFiles> {
  const tails = new Map<string, Tail>();

  const complete = async (file: NumberedFile, tail: Tail, endedMs: number): Promise<void> => {
    const name = arrivedName(file, Math.max(endedMs, tail.afterMs + 1));
    await rename(join(paths.growing, growingName(file, tail)), join(paths.inbox, name));
    arrived();
  };
  const append = async (
    file: NumberedFile,
    tail: Tail,
    bytes: Uint8Array,
    atMs: number,
  ): Promise<Tail> => {
    const path = join(paths.growing, growingName(file, tail));
    const size = (await stat(path).catch(() => undefined))?.size ?? 0;
    // The files of a machine that sent nothing for a long time may have been deleted.
    if (size !== tail.bytes) throw new SkeinError('corrupt', `${fileName(file)} has changed`);
    await appendFile(path, bytes, { mode: 0o600 });
    // The mtime follows the sender's clock, like the lines in the file.
    await utimes(path, atMs / 1_000, atMs / 1_000);
    return { ...tail, bytes: tail.bytes + bytes.length };
  };

  const found = await Promise.all(
    (await readdir(paths.growing)).flatMap((name) => {
      const named = readGrowingName(name);
      if (named === undefined) return [];
      return stat(join(paths.growing, name)).then(({ size: bytes }) => ({ ...named, bytes }));
    }),
  );
  for (const file of found.toSorted((a, b) => a.begin - b.begin)) {
    const before = tails.get(fileName(file));
    // A crash happened after this segment was started and before the previous one was archived.
    if (before !== undefined) await complete(file, before, file.afterMs);
    const { begin, afterMs, bytes } = file;
    tails.set(fileName(file), { begin, afterMs, bytes });
  }

  return {
    sizes: () =>
      Object.fromEntries([...tails].map(([name, { begin, bytes }]) => [name, begin + bytes])),
    bytes: () => [...tails.values()].reduce((sum, { bytes }) => sum + bytes, 0),
    add: async (part, atMs) => {
      const name = fileName(part);
      const tail = tails.get(name) ?? { begin: 0, afterMs: 0, bytes: 0 };
      const size = tail.begin + tail.bytes;
      if (size < part.offset) return size;
      const fresh = part.bytes.subarray(size - part.offset);
      const { endedMs } = part;
      const isLong = tail.bytes + fresh.length >= SEGMENT_BYTES;
      const edge = isLong && endedMs === undefined ? fresh.lastIndexOf(NEWLINE) + 1 : 0;
      const grown = await append(part, tail, edge === 0 ? fresh : fresh.subarray(0, edge), atMs);
      if (edge > 0) {
        const afterMs = Math.max(atMs, tail.afterMs + 1);
        const next = { begin: size + edge, afterMs, bytes: 0 };
        tails.set(name, await append(part, next, fresh.subarray(edge), atMs));
        await complete(part, grown, afterMs);
      } else if (endedMs === undefined) {
        tails.set(name, grown);
      } else {
        await complete(part, grown, endedMs);
        tails.delete(name);
      }
      return size + fresh.length;
    },
  };
}
