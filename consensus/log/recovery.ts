// Recovers a log from its segments: all acknowledged records are there, or it reports where they are missing.

import { SkeinError } from '../../runtime/index.ts';
import type { Entry, HardState, ReplicaId } from '../raft/types.ts';
import type { Disk, DiskFile } from './disk.ts';
import { recordTypes, type ReadRecord } from './record.ts';
import {
  corruptLog,
  firstRecordOffset,
  isTornTail,
  lastNonZero,
  readHeader,
  scanSegment,
  sequenceOf,
  type SegmentScan,
} from './segment.ts';
import type { SegmentInfo, WriterState } from './segment-writer.ts';

/**
 * The entry just before the start of a log. Its term is unknown if an overwrite of entries began in a segment that has
 * been removed.
 */
export interface LogBase {
  readonly index: number;
  readonly term: number | undefined;
}

/** The contents of the segments, without any snapshot. */
export interface RecoveredSegments {
  readonly replicaId: ReplicaId;
  readonly hardState: HardState;
  /** The last entry that has been removed from the segments; 0 when none has. */
  readonly base: LogBase;
  /** The entries from `base.index + 1` on, without a gap. */
  readonly entries: readonly Entry[];
  readonly writer: WriterState;
}

interface Replay {
  base: LogBase;
  entries: Entry[];
  hardState: HardState;
  segments: SegmentInfo[];
}

/**
 * Recovers a log from its segments; undefined if there is no log. Throws `corrupt` or `unsupported`. Truncates a torn
 * end, unless it runs read-only.
 */
export async function recoverSegments(
  disk: Disk,
  directory: string,
  mayRepair = true,
): Promise<RecoveredSegments | undefined> {
  const paths = await segmentsInUse(disk, directory, mayRepair);
  const replay: Replay = {
    base: { index: 0, term: 0 },
    entries: [],
    hardState: { term: 0, vote: 0, commit: 0 },
    segments: [],
  };
  let before: SegmentScan | undefined;
  for (const path of paths) {
    const { source, scan } = await readSegment(disk, path);
    checkContinuation(path, before, scan);
    if (scan.hasResidue) {
      const isLast = path === paths.at(-1);
      if (!isLast || !isTornTail(source, scan)) {
        throw corruptLog(path, scan.end, 'an acknowledged record fails its checksum');
      }
      if (mayRepair) await cutTail(disk, path, source, scan.end);
    }
    if (mayRepair && path === paths.at(-1)) await settleLastWrite(disk, path, source, scan);
    if (before === undefined) {
      replay.base = { index: scan.header.baseIndex, term: scan.header.baseTerm };
    }
    replaySegment(path, replay, scan);
    before = scan;
  }
  if (before === undefined) return undefined;
  const { base, entries, hardState, segments } = replay;
  const { replicaId } = before.header;
  const lastIndex = base.index + entries.length;
  const lastTerm = entries.at(-1)?.term ?? base.term ?? 0;
  const { end: offset, lastCrc, lastWrite } = before;
  return {
    replicaId,
    hardState,
    base,
    entries,
    writer: { replicaId, segments, offset, lastCrc, lastWrite, lastIndex, lastTerm, hardState },
  };
}

/** What can still be read of a possibly damaged log: the records before the first damage. Changes nothing. */
export async function readableSegments(
  disk: Disk,
  directory: string,
): Promise<{ readonly replicaId: ReplicaId | undefined; readonly records: readonly ReadRecord[] }> {
  const records: ReadRecord[] = [];
  let replicaId: ReplicaId | undefined;
  try {
    for (const path of await segmentsInUse(disk, directory, false)) {
      const { scan } = await readSegment(disk, path);
      replicaId = scan.header.replicaId;
      records.push(...scan.records);
      if (scan.hasResidue) break;
    }
  } catch (error) {
    if (!(error instanceof SkeinError) || error.code !== 'corrupt') throw error;
  }
  return { replicaId, records };
}

/** The segments in order. Those that a restart of the log has replaced are skipped and removed. */
async function segmentsInUse(
  disk: Disk,
  directory: string,
  mayRepair: boolean,
): Promise<readonly string[]> {
  const names = (await disk.list(directory)).filter((name) => sequenceOf(name) !== undefined);
  const paths = names.sort().map((name) => `${directory}/${name}`);
  let start = 0;
  for (const [at, path] of paths.entries()) {
    const file = await disk.open(path, 'read');
    const { header } = readHeader(path, Buffer.from(await file.read(0, firstRecordOffset)));
    await file.close();
    if (header.isRestart) start = at;
  }
  for (const path of mayRepair ? paths.slice(0, start) : []) {
    await disk.remove(path);
    await disk.syncDirectory(directory);
  }
  return paths.slice(start);
}

function checkContinuation(path: string, before: SegmentScan | undefined, scan: SegmentScan): void {
  const { header, headerRecord } = scan;
  if (before === undefined) return;
  if (header.sequence !== before.header.sequence + 1) {
    throw corruptLog(path, 0, `segment ${before.header.sequence + 1} before it is missing`);
  }
  if (header.replicaId !== before.header.replicaId) {
    throw corruptLog(path, 0, 'it belongs to a different replica than the previous segment');
  }
  if (headerRecord.previousCrc !== before.lastCrc) {
    throw corruptLog(path, 0, 'the end of the previous segment is missing');
  }
}

function replaySegment(path: string, replay: Replay, scan: SegmentScan): void {
  let maxIndex = scan.header.baseIndex;
  for (const record of scan.records) {
    if (record.type === recordTypes.hardState) {
      const vote = Buffer.from(record.data).readUIntLE(0, 6);
      replay.hardState = { term: record.term, vote, commit: record.index };
      continue;
    }
    // This entry may overwrite entries in segments that have since been removed, after the entry itself was compacted.
    if (record.index <= replay.base.index) {
      replay.base = { index: record.index - 1, term: undefined };
    }
    const at = Math.min(record.index - replay.base.index - 1, replay.entries.length);
    if (record.index !== replay.base.index + at + 1) {
      throw corruptLog(path, record.end, `entry ${record.index} does not continue the log`);
    }
    replay.entries.length = at;
    replay.entries.push(toEntry(record));
    maxIndex = Math.max(maxIndex, record.index);
  }
  const { sequence, bytes } = scan.header;
  replay.segments.push({ sequence, path, bytes, maxIndex });
}

/** Copies the data, so that an entry does not keep its whole segment in memory. */
function toEntry(record: ReadRecord): Entry {
  const type = record.type === recordTypes.config ? 'config' : 'normal';
  return { index: record.index, term: record.term, type, data: new Uint8Array(record.data) };
}

/** Overwrites a torn end with zeros durably, so that none of it can be mistaken for a later write. */
async function cutTail(disk: Disk, path: string, source: Buffer, end: number): Promise<void> {
  const file = await disk.open(path, 'write-through');
  await file.write(end, Buffer.alloc(lastNonZero(source, end) + 1 - end));
  await file.close();
}

/**
 * The data that was read may be only in the page cache, because the process before this one ended while it waited for
 * its last write. This process will acknowledge that write, so it writes it again, durably.
 */
async function settleLastWrite(
  disk: Disk,
  path: string,
  source: Buffer,
  { lastWriteStart, end }: SegmentScan,
): Promise<void> {
  const file = await disk.open(path, 'write-through');
  await file.write(lastWriteStart, source.subarray(lastWriteStart, end));
  await file.close();
}

/**
 * A new segment is 64 MB of zeros, and reading all of them would cost a small peer its memory. So only the used part
 * is read. If that cuts off zeros at the end of a record, the record looks damaged, and the whole file is read after
 * all.
 */
async function readSegment(
  disk: Disk,
  path: string,
): Promise<{ readonly source: Buffer; readonly scan: SegmentScan }> {
  const bytes = await disk.sizeBytes(path);
  const file = await disk.open(path, 'read');
  try {
    const used = await readUsed(file, bytes);
    const scan = scanSegment(path, used, bytes);
    if (!scan.hasResidue || used.length === bytes) return { source: used, scan };
    const source = asBuffer(await file.read(0, bytes));
    return { source, scan: scanSegment(path, source, bytes) };
  } finally {
    await file.close();
  }
}

/** The bytes read at a time. */
const chunkBytes = 1 << 20;

/** Reads the file up to its last chunk that is not all zeros. */
async function readUsed(file: DiskFile, bytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let used = 0;
  for (let offset = 0; offset < bytes; offset += chunkBytes) {
    chunks.push(asBuffer(await file.read(offset, Math.min(chunkBytes, bytes - offset))));
    if (lastNonZero(chunks.at(-1)!, 0) >= 0) used = chunks.length;
    // Chunks of zeros are replaced by one shared chunk, so that their memory is freed.
    else if (chunks.length > used + 1) chunks[chunks.length - 1] = chunks[used]!;
  }
  return Buffer.concat(chunks.slice(0, used));
}

const asBuffer = ({ buffer, byteOffset, length }: Uint8Array): Buffer =>
  Buffer.from(buffer, byteOffset, length);
