// The files of the metrics store: append-only journals, and immutable sealed files.
//
//   journal-00000007   the rows of a head, until its file is on the disk
//   00000007_FROM_UNTIL.series
//
// If a journal's sealed file exists, the journal is a leftover that was not deleted in time.

import type { Disk, DiskFile } from '../../../../consensus/index.ts';

import type { Logger } from '../../../../runtime/index.ts';
import { filesToDelete, nameOfFile, oldestFiles, readFileName } from './retention.ts';
import type { FileKind, SeriesFile } from './retention.ts';

const PIECE_BYTES = 256 * 1024;
const PART = '.part';

export interface SeriesFilesOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly budgetBytes: number;
  readonly log: Logger;
}

export interface SeriesFiles {
  readonly kept: () => readonly SeriesFile[];
  /** Writes a file atomically, then enforces retention. */
  readonly write: (
    file: { readonly kind: FileKind; readonly number: number; readonly times: Float64Array },
    parts: Iterable<Uint8Array>,
  ) => Promise<void>;
  readonly openJournal: (number: number) => Promise<DiskFile>;
  readonly readJournal: (number: number) => Promise<Uint8Array>;
  readonly removeJournal: (number: number) => Promise<void>;
  /** Deletes files to free about this many bytes on a full disk. Resolves with the bytes freed. */
  readonly freeSpace: (bytes: number) => Promise<number>;
}

const journalName = (number: number): string => `journal-${String(number).padStart(8, '0')}`;

/** Also returns the numbers of the remaining journals, in order. */
export async function openSeriesFiles(
  options: SeriesFilesOptions,
): Promise<{ readonly files: SeriesFiles; readonly journals: readonly number[] }> {
  const { disk, directory, budgetBytes, log } = options;
  const pathOf = (name: string): string => `${directory}/${name}`;
  await disk.makeDirectory(directory);
  const names = await disk.list(directory);
  let stored: readonly SeriesFile[] = await Promise.all(
    names
      .flatMap((name) => readFileName(name) ?? [])
      .map(async (file) => ({
        ...file,
        bytes: await disk.sizeBytes(pathOf(file.name)),
      })),
  );
  const isSealed = (number: number): boolean =>
    stored.some((file) => file.kind === 'series' && file.number === number);
  const journals: number[] = [];
  for (const name of names) {
    const number = Number(/^journal-(\d+)$/.exec(name)?.[1] ?? NaN);
    if (name.endsWith(PART) || isSealed(number)) await disk.remove(pathOf(name));
    else if (!Number.isNaN(number)) journals.push(number);
  }

  const remove = async (gone: readonly SeriesFile[]): Promise<void> => {
    for (const file of gone) {
      stored = stored.filter((one) => one !== file);
      await disk.remove(pathOf(file.name));
    }
  };

  const write: SeriesFiles['write'] = async ({ kind, number, times }, parts) => {
    const fromMs = Math.floor(times[0]!);
    const untilMs = Math.ceil(times.at(-1)!);
    const file = { kind, number, fromMs, untilMs };
    const name = nameOfFile(file);
    const path = pathOf(name);
    const bytes = await writeWhole(disk, `${path}${PART}`, parts);
    await disk.rename(`${path}${PART}`, path);
    await disk.syncDirectory(directory);
    stored = [...stored, { ...file, name, bytes }];
    await remove(filesToDelete(stored, budgetBytes));
  };

  const files: SeriesFiles = {
    kept: () => stored,
    write,
    openJournal: async (number) => {
      const file = await disk.open(pathOf(journalName(number)), 'write');
      await disk.syncDirectory(directory);
      return file;
    },
    readJournal: async (number) => {
      const path = pathOf(journalName(number));
      const file = await disk.open(path, 'read');
      try {
        return await file.read(0, await disk.sizeBytes(path));
      } finally {
        await file.close();
      }
    },
    removeJournal: (number) => disk.remove(pathOf(journalName(number))),
    freeSpace: async (bytes) => {
      const gone = oldestFiles(stored, bytes);
      await remove(gone);
      const freed = gone.reduce((sum, file) => sum + file.bytes, 0);
      if (freed > 0)
        log.warn('the disk is full: the oldest metrics were deleted', { bytes: freed });
      return freed;
    },
  };
  return { files, journals: journals.sort((a, b) => a - b) };
}

/** Leaves nothing behind when it fails. Resolves with the size. */
async function writeWhole(disk: Disk, path: string, parts: Iterable<Uint8Array>): Promise<number> {
  const file = await disk.open(path, 'write');
  let written = 0;
  let held: Uint8Array[] = [];
  let bytes = 0;
  const flush = async (): Promise<void> => {
    await file.write(written, Buffer.concat(held));
    written += bytes;
    held = [];
    bytes = 0;
  };
  try {
    for (const part of parts) {
      held.push(part);
      bytes += part.length;
      if (bytes >= PIECE_BYTES) await flush();
    }
    await flush();
    await file.sync();
  } catch (error) {
    await file.close();
    await disk.remove(path);
    throw error;
  }
  await file.close();
  return written;
}
