// Tracks how much of each log file has been replicated, and decides what to send next. Pure.
//
//   grows --sent as it comes--> complete --its last bytes sent--> whole --no longer here--> forgotten

import { fileName, readLogName } from '../segment-name.ts';
import type { ReplicationBatchPart } from './replica-batch.ts';
import type { HeldFiles } from './replica-protocol.ts';
import type { OwnFile } from './own-logs.ts';

interface Entry {
  readonly file: OwnFile;
  /** How many bytes of the file the replica has. */
  readonly sent: number;
  readonly isWhole: boolean;
  /** Whether the file was missing from the last listing. */
  readonly isGone: boolean;
}

/** A file that is still to be sent, from this offset on. */
export interface OwedFile {
  readonly file: OwnFile;
  readonly offset: number;
}

export interface ReplicationProgress {
  /** Call this with the current log files of this machine's containers. */
  readonly seen: (files: readonly OwnFile[]) => void;
  /** Call this with each file that arrives in the archive. */
  readonly arrived: (file: OwnFile) => void;
  /**
   * The files to send next. Logs with little to send come first, so that they do not wait for a noisy log. Archived
   * files come last.
   */
  readonly next: () => readonly OwedFile[];
  /** Records that the replica now has `bytes` of this part's file. */
  readonly taken: (part: ReplicationBatchPart, bytes: number) => void;
  /** Call this for a file that must not be replicated, or is gone. */
  readonly skip: (file: OwnFile) => void;
}

/** `files` are the containers' files, and `archived` the archived files that are newer than what the replica has. */
export function createReplicationProgress(
  held: HeldFiles,
  files: readonly OwnFile[],
  archived: readonly OwnFile[],
): ReplicationProgress {
  const entries = new Map<string, Entry>();
  const put = (name: string, change: Partial<Entry> & Pick<Entry, 'file'>): void => {
    const begun = { sent: 0, isWhole: false, isGone: false };
    entries.set(name, { ...begun, ...entries.get(name), ...change });
  };
  const whole = new Set(held.whole);
  for (const [name, sent] of Object.entries(held.growing)) {
    const file = fileNamed(name);
    if (file !== undefined) put(name, { file, sent });
  }
  for (const file of archived) {
    const name = fileName(file);
    if (!whole.has(name)) put(name, { file });
  }
  let freeBytes = held.roomBytes;
  for (const file of files.toSorted(newestFirst)) {
    const name = fileName(file);
    if (file.endedMs === undefined || entries.has(name)) continue;
    const isHeld = file.endedMs < held.upToMs || whole.has(name);
    if (!isHeld) freeBytes -= file.bytes ?? 0;
    put(name, { file, isWhole: isHeld || freeBytes < 0 });
  }

  return {
    seen: (now) => {
      const here = new Set(now.map(fileName));
      for (const file of now) put(fileName(file), { file, isGone: false });
      for (const [name, { file, isWhole, isGone }] of entries) {
        if (here.has(name)) continue;
        // A file is forgotten only when it is missing from a second listing, because its arrival in the archive may be
        // reported after the first.
        if (isWhole && isGone) entries.delete(name);
        else if (isWhole) put(name, { file, isGone: true });
        else if (file.bytes !== undefined) {
          put(name, { file: { ...file, bytes: undefined, path: undefined } });
        }
      }
    },
    arrived: (file) => {
      const known = entries.get(fileName(file));
      if (known?.isWhole !== true) put(fileName(file), { file });
    },
    next: () =>
      [...entries.values()]
        .filter(isOwed)
        .sort((a, b) => compare(restOf(a), restOf(b)) || newestFirst(a.file, b.file))
        .map(({ file, sent }) => ({ file, offset: sent })),
    taken: (part, bytes) => {
      const name = fileName(part);
      const known = entries.get(name);
      const isWhole = part.endedMs !== undefined && bytes >= part.offset + part.bytes.length;
      if (known !== undefined) put(name, { file: known.file, sent: bytes, isWhole });
    },
    skip: (file) => put(fileName(file), { file, isWhole: true }),
  };
}

function fileNamed(name: string): OwnFile | undefined {
  const at = name.lastIndexOf('.');
  const log = name.slice(0, at);
  const number = Number(name.slice(at + 1));
  const podUid = readLogName(log)?.podUid;
  if (podUid === undefined || !Number.isInteger(number)) return undefined;
  return { log, number, podUid, bytes: undefined, endedMs: undefined, path: undefined };
}

const isOwed = ({ file, sent, isWhole }: Entry): boolean =>
  !isWhole && (file.bytes === undefined || file.bytes > sent || file.endedMs !== undefined);

const restOf = ({ file, sent }: Entry): number =>
  file.bytes === undefined ? Infinity : file.bytes - sent;

const compare = (a: number, b: number): number => (a === b ? 0 : a < b ? -1 : 1);

const newestFirst = (a: OwnFile, b: OwnFile): number =>
  compare(b.endedMs ?? Infinity, a.endedMs ?? Infinity);
