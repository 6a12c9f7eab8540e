// One peer's time series database: the newest samples are in memory and in a journal, and older ones in files of two
// hours each.
//
//   a row --> head, journal --> two hours, or size limit --> file --> a day of files --> downsampled
//                                 `-> a new head                   `-> too old or over the budget: deleted
//
// A crash loses the row that was just scraped, and a power failure those of the last five minutes. If the disk cannot
// be written, the samples in memory are lost when the peer stops.

import { isDiskFull, type Disk, type DiskFile } from '../../../../consensus/index.ts';
import type { Logger } from '../../../../runtime/index.ts';
import { journalRecord, JOURNAL_START, replayJournal, cursorAtEnd } from './journal.ts';
import type { JournalCursor } from './journal.ts';
import { filesToDownsample, type SeriesFile } from './retention.ts';
import { downsample } from './downsampling.ts';
import { COLUMN, sealedFile, type SealedColumn } from './sealed-file.ts';
import { metricNameOf } from './series-text.ts';
import { appendRow, createSeriesHead, layOut, successorOf } from './series-head.ts';
import type { Reading, SeriesHead } from './series-head.ts';
import { openSeriesFiles } from './series-files.ts';
import { filePart, headPart, type SeriesPart } from './series-part.ts';

/** How long rows stay in memory. */
const HEAD_MS = 2 * 3_600_000;
/** The size limit of the head block. With many series, rows therefore stay in memory for a shorter time. */
const HEAD_LIMIT_BYTES = 16 * 1024 * 1024;
/** If the clock was set back by less than this, the store waits for it to catch up. */
const BACK_MS = 60_000;
/** This peer's own series are added until the head has so many, which is twice what pods may use. */
const OWN_SERIES_LIMIT = 100_000;
/** The journal is synced to disk after this many rows. */
const SYNC_ROWS = 10;

export interface SeriesStoreOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly budgetBytes: number;
  readonly log: Logger;
  /** Lets the event loop run during long work. Default: no pauses. */
  readonly pause?: () => Promise<void>;
}

export interface SeriesStore {
  /** The head block to which the next scrape results belong. `add` may replace it with a new head block. */
  readonly head: () => SeriesHead;
  /** The head that has the newest row. */
  readonly newest: () => SeriesHead;
  /**
   * Resolves with the number of this peer's own new series for which there was no room. With `isCrowded`, a new head
   * begins after this row, without the series that have ended.
   */
  readonly add: (
    atMs: number,
    readings: readonly Reading[],
    isCrowded?: boolean,
  ) => Promise<number>;
  /** All parts that can be queried now, oldest first, with downsampled parts before all others. */
  readonly parts: () => readonly SeriesPart[];
  /** Why samples cannot be written to the disk; undefined while they can. */
  readonly problem: () => string | undefined;
  readonly close: () => Promise<void>;
}

interface Journal {
  readonly number: number;
  readonly file: DiskFile | undefined;
  readonly bytes: number;
  readonly told: JournalCursor;
  /** A row is missing from the journal, so later rows would be misread. Journalling resumes with the next head. */
  readonly isBroken: boolean;
}

const newJournal = (number: number): Journal => ({
  number,
  file: undefined,
  bytes: 0,
  told: JOURNAL_START,
  isBroken: false,
});

/** A head that is not yet in a file. */
interface Waiting {
  readonly head: SeriesHead;
  readonly number: number;
}

/** Converts the in-memory head to a sealed file. */
function sealedHead(head: SeriesHead): Iterable<Uint8Array> {
  const { times, tables, texts, tableOf, firstRows, columns } = head;
  const byName = new Map<string, SealedColumn[]>();
  texts.forEach((text, series) => {
    const firstRow = firstRows[series]!;
    if (firstRow >= times.length) return;
    const column: SealedColumn = {
      table: tableOf[series]!,
      text,
      firstRow,
      kind: COLUMN.read,
      bytes: () => columns.bytesOf(series),
    };
    const name = metricNameOf(text);
    byName.getOrInsert(name, []).push(column);
  });
  return sealedFile(Float64Array.from(times), tables, byName);
}

export async function openSeriesStore(options: SeriesStoreOptions): Promise<SeriesStore> {
  const { disk, directory, log } = options;
  const { files, journals } = await openSeriesFiles(options);
  const newest = Math.max(0, ...files.kept().map(({ number }) => number), ...journals);
  let head = createSeriesHead();
  let journal = newJournal(newest + 1);
  let waiting: Waiting | undefined;
  /** The previous head block, kept until the current head block has a row. */
  let sealed: SeriesHead | undefined;
  let diskError: string | undefined;
  let isClosed = false;

  const logged = new Set<string>();
  const damaged = (file: SeriesFile, why: Error): void => {
    // The file may just have been deleted by retention.
    if (logged.has(file.name) || !files.kept().includes(file)) return;
    logged.add(file.name);
    log.warn('failed to read a metrics file; skipping it', {
      file: file.name,
      why: why.message,
    });
  };
  const partOf = (file: SeriesFile): SeriesPart => filePart(disk, directory, file, damaged);

  const troubled = (error: unknown): void => {
    const why = (error as Error).message;
    if (diskError === undefined) log.warn('metrics cannot be written to the disk', { why });
    diskError = why;
  };

  /** Writes the waiting head block to a file. True once it is written. */
  const sealWaiting = async (): Promise<boolean> => {
    if (waiting === undefined) return true;
    const { head: full, number } = waiting;
    try {
      const times = Float64Array.from(full.times);
      await files.write({ kind: 'series', number, times }, sealedHead(full));
      await files.removeJournal(number).catch(() => undefined);
    } catch (error) {
      troubled(error);
      if (isDiskFull(error)) await files.freeSpace(2 * full.columns.usedBytes()).catch(troubled);
      return false;
    }
    waiting = undefined;
    diskError = undefined;
    return true;
  };

  const downsampleDay = async (): Promise<void> => {
    const day = filesToDownsample(files.kept(), options.budgetBytes);
    const last = day.at(-1);
    if (last === undefined) return;
    const downsampled = await downsample(day.map(partOf));
    if (downsampled === undefined) return;
    const { times, parts } = downsampled;
    await files.write({ kind: 'outline', number: last.number, times }, parts);
  };

  /** Starts a new head. A head that does not reach the disk in time is dropped in favour of newer data. */
  const seal = async (): Promise<void> => {
    if (!(await sealWaiting()) && waiting !== undefined) {
      const { times } = waiting.head;
      log.error('dropping metrics that could not be written to the disk', {
        from: new Date(times[0]!).toISOString(),
        until: new Date(times.at(-1)!).toISOString(),
      });
      await files.removeJournal(waiting.number).catch(() => undefined);
    }
    await journal.file?.close().catch(() => undefined);
    waiting = { head, number: journal.number };
    sealed = head;
    head = successorOf(head);
    journal = newJournal(journal.number + 1);
    await options.pause?.();
    if (await sealWaiting()) await downsampleDay().catch(troubled);
  };

  const write = async (record: Uint8Array): Promise<void> => {
    if (journal.isBroken || isClosed) return;
    try {
      const file = journal.file ?? (await files.openJournal(journal.number));
      if (isClosed) return await file.close();
      journal = { ...journal, file };
      await file.write(journal.bytes, record);
      if (head.times.length % SYNC_ROWS === 0) await file.sync();
      journal = { ...journal, bytes: journal.bytes + record.length, told: cursorAtEnd(head) };
    } catch (error) {
      journal = { ...journal, isBroken: true };
      troubled(error);
    }
  };

  const withPauses = async <T>(slices: Generator<void, T>): Promise<T> => {
    let slice = slices.next();
    for (; slice.done !== true; slice = slices.next()) await options.pause?.();
    return slice.value;
  };

  for (const number of journals) {
    const left = createSeriesHead();
    try {
      const bytes = await withPauses(replayJournal(await files.readJournal(number), left));
      if (left.times.length === 0) {
        await files.removeJournal(number);
        continue;
      }
      if (number === journals.at(-1)) {
        head = left;
        journal = { ...newJournal(number), bytes, told: cursorAtEnd(head) };
        continue;
      }
    } catch (error) {
      log.warn('failed to read a metrics journal; skipping it', {
        journal: number,
        why: (error as Error).message,
      });
      await files.removeJournal(number).catch(() => undefined);
      continue;
    }
    waiting = { head: left, number };
    await sealWaiting();
  }

  const isDue = (atMs: number): boolean => {
    const [firstMs] = head.times;
    if (firstMs === undefined) return false;
    return (
      atMs - firstMs >= HEAD_MS ||
      head.columns.usedBytes() >= HEAD_LIMIT_BYTES ||
      (journal.isBroken && waiting === undefined)
    );
  };

  return {
    head: () => head,
    newest: () => sealed ?? head,
    add: async (atMs, readings, isCrowded = false) => {
      const backMs = (head.times.at(-1) ?? -Infinity) - atMs;
      if (backMs >= 0) {
        // Times in a head must rise.
        if (backMs >= BACK_MS) await seal();
        return 0;
      }
      const { row, refused } = layOut(head, readings, OWN_SERIES_LIMIT);
      const slices = journalRecord(head, journal.told, atMs, row);
      appendRow(head, atMs, row);
      sealed = undefined;
      await write(await withPauses(slices));
      await sealWaiting();
      if (isCrowded || isDue(atMs)) await seal();
      return refused;
    },
    parts: () => [
      ...['outline', 'series'].flatMap((kind) =>
        files
          .kept()
          .filter((file) => file.kind === kind)
          .sort((a, b) => a.number - b.number)
          .map(partOf),
      ),
      ...(waiting === undefined ? [] : [headPart(waiting.head)]),
      headPart(head),
    ],
    problem: () => diskError,
    close: async () => {
      isClosed = true;
      await journal.file?.close();
    },
  };
}
