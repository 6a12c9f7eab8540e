// Searches the logs of this machine, the newest first, until there are enough lines.

import { performance } from 'node:perf_hooks';
import { archivePaths } from '../archive-paths.ts';
import type { SearchTask } from '../archive-tasks.ts';
import type { ResultEnd, FoundLine, LineTime } from '../found-line.ts';
import { mayContain } from '../ngram-bloom-filter.ts';
import { lineTest, type LinePosition, type LineTest } from '../line-matcher.ts';
import { matchesQuery } from '../peer-query.ts';
import { createNewestLines, newerFirst } from '../newest-lines.ts';
import type { NewestLines, PositionedLine } from '../newest-lines.ts';
import type { PodRecord } from '../pod-record.ts';
import { missingSegments } from './gaps.ts';
import { joinedSegment } from './joined-segment.ts';
import { isUtf8 } from 'node:buffer';
import { openSegment, type OpenSegment } from './open-segment.ts';
import { allSegments, readPodRecord, unknownPod, type Segment } from './segments.ts';
import { timeAt } from './raw-blocks.ts';
import { linesAround } from './context-lines.ts';

/** The maximum amount of text in one peer's response. */
const RESPONSE_LIMIT_BYTES = 8 * 1024 * 1024;

/**
 * Neighbouring matches share context lines, so the size of the context is divided by this factor before it counts
 * towards the response limit.
 */
const CONTEXT_OVERLAP = 4;

/** A line with its position. */
interface HeldLine extends PositionedLine {
  readonly line: FoundLine;
  /** The context lines around this line. */
  readonly around: readonly HeldLine[];
}

interface Searching {
  readonly task: SearchTask;
  readonly test: LineTest;
  readonly newest: NewestLines<HeldLine>;
  readonly isLate: () => boolean;
}

/** Yields the lines newest first, then the end marker. */
export function* searchLogs(task: SearchTask): Generator<FoundLine | ResultEnd> {
  const { question, directory, live } = task;
  const untilMs = performance.now() + task.withinMs;
  const searching: Searching = {
    task,
    test: lineTest(question),
    newest: createNewestLines<HeldLine>(question.limit, RESPONSE_LIMIT_BYTES),
    isLate: () => performance.now() > untilMs,
  };
  const records = new Map<string, PodRecord | undefined>();
  const paths = archivePaths(directory);
  const recordOf = (uid: string): PodRecord | undefined => {
    if (!records.has(uid)) {
      const record = readPodRecord(paths, uid) ?? unknownPod(uid);
      records.set(uid, matchesQuery(question, record) ? record : undefined);
    }
    return records.get(uid);
  };
  const { sinceMs = -Infinity, container } = question;
  const listed = (): readonly Segment[] =>
    allSegments(directory, live)
      .filter((segment) => container === undefined || segment.container === container)
      .filter(({ podUid }) => recordOf(podUid) !== undefined)
      .sort((a, b) => b.endedMs - a.endedMs);
  const segments = listed();
  const logs = new Map(segments.map(({ log }) => [log, [] as Segment[]]));
  for (const segment of segments) logs.get(segment.log)!.push(segment);
  for (const gap of missingSegments(segments, question)) {
    searching.newest.add(heldGap(gap, recordOf(gap.after.podUid)!));
  }
  let searchedToMs: number | undefined;
  for (const segment of segments) {
    // The remaining segments ended earlier. File times are in whole milliseconds, while line times have fractions.
    if (segment.endedMs + 1 < Math.max(sinceMs, searching.newest.floorMs())) break;
    if ((segment.begunMs ?? -Infinity) > (question.untilMs ?? Infinity)) continue;
    const open = openSegment(segment) ?? openMoved(segment, segments, listed);
    if (open === undefined) continue;
    try {
      const joined = joinedSegment(open, segment, logs.get(segment.log)!);
      if (!searchSegment(searching, segment, recordOf(segment.podUid)!, joined)) {
        searchedToMs = segment.endedMs;
        break;
      }
    } finally {
      open.close();
    }
  }
  yield* withContext(searching.newest.lines());
  yield { end: true, isCut: searching.newest.isCut(), searchedToMs };
}

/** A file that was moved since it was listed has the same number elsewhere. */
function openMoved(
  segment: Segment,
  before: readonly Segment[],
  listed: () => readonly Segment[],
): OpenSegment | undefined {
  const seen = new Set(before.map(({ path, inode }) => `${path} ${inode}`));
  const moved = listed().find(
    ({ log, number, path, inode }) =>
      log === segment.log && number === segment.number && !seen.has(`${path} ${inode}`),
  );
  return moved && openSegment(moved);
}

/** Returns false if the search timed out. */
function searchSegment(
  { task, test, newest, isLate }: Searching,
  segment: Segment,
  record: PodRecord,
  open: OpenSegment,
): boolean {
  const { sinceMs = -Infinity, untilMs = Infinity, context } = task.question;
  const beside = (lines: Buffer, position: LinePosition, index: number): HeldLine => {
    const held = heldLine(
      lines,
      position,
      timeIn(lines, position, segment),
      segment,
      record,
      index,
    );
    return { ...held, line: { ...held.line, isContext: true } };
  };
  if (!open.isWhole) {
    const text = 'skein: the end of this file is damaged, and its lines are lost';
    newest.add(heldNote(text, segment.endedMs, segment, record, open.blocks));
  }
  for (let index = open.blocks - 1; index >= 0; index--) {
    if (isLate()) return false;
    const head = open.head(index);
    const fromMs = Math.max(sinceMs, newest.floorMs());
    if (head !== undefined) {
      if (head.endedMs < fromMs) return true;
      if (head.begunMs >= untilMs) continue;
      if (!test.literals.every((text) => mayContain(head.filter, text))) continue;
    }
    const lines = linesOf(open, index, segment, record, newest);
    for (const position of test.find(lines)) {
      const time = timeIn(lines, position, segment);
      if (time.atMs < fromMs || time.atMs >= untilMs) continue;
      const around =
        context === 0 ? [] : linesAround(open, index, lines, position, context, beside);
      const held = heldLine(lines, position, time, segment, record, index);
      const aroundBytes = around.reduce((sum, { size }) => sum + size, 0);
      newest.add({ ...held, around, size: held.size + aroundBytes / CONTEXT_OVERLAP });
    }
    // The lines of a file are in order, so all blocks before are older still.
    if ((timeAt(lines, 0)?.atMs ?? Infinity) < fromMs) return true;
  }
  return true;
}

/** A damaged block loses only its own lines, and is reported as a gap. */
function linesOf(
  open: OpenSegment,
  index: number,
  segment: Segment,
  record: PodRecord,
  newest: NewestLines<HeldLine>,
): Buffer {
  try {
    return open.read(index);
  } catch (error) {
    const atMs = open.head(index)?.endedMs ?? segment.endedMs;
    const text = `skein: a part of this log is damaged and cannot be read: ${(error as Error).message}`;
    newest.add(heldNote(text, atMs, segment, record, index));
    return Buffer.alloc(0);
  }
}

/** As JSON a line is up to seven times as long, and readers accept at most 1 MiB per document. */
const TEXT_LIMIT_BYTES = 128 * 1024;
/** The most bytes in a UTF-8 character. */
const CHARACTER_BYTES = 4;

/** Truncates a line that is too long for a search result, and marks it. `size` is that of the text, in bytes. */
function shownLine(line: Buffer): Pick<FoundLine, 'text' | 'bytes'> & { readonly size: number } {
  const bytes = line.subarray(0, endWithin(line, TEXT_LIMIT_BYTES));
  const left = line.length - bytes.length;
  const note = left === 0 ? '' : ` … skein: ${left} more bytes of this line are not shown`;
  return {
    text: `${bytes.toString('utf8')}${note}`,
    ...(isUtf8(bytes) ? {} : { bytes: bytes.toString('base64') }),
    size: bytes.length,
  };
}

/** Where to cut, so that no character is cut through. */
function endWithin(line: Buffer, limit: number): number {
  if (line.length <= limit) return line.length;
  let end = limit;
  while (end > limit - CHARACTER_BYTES && (line[end]! & 0xc0) === 0x80) end--;
  return end;
}

function heldLine(
  lines: Buffer,
  { start, text: from, end }: LinePosition,
  time: LineTime,
  segment: Segment,
  record: PodRecord,
  block: number,
): HeldLine {
  const { size, ...shown } = shownLine(lines.subarray(from, end));
  return {
    atMs: time.atMs,
    log: segment.log,
    place: [segment.number, block, start],
    size,
    around: [],
    line: {
      ...time,
      namespace: record.namespace,
      pod: record.name,
      podUid: record.uid,
      container: segment.container,
      ...shown,
    },
  };
}

/** A damaged line gets the end time of its file. */
const timeIn = (lines: Buffer, { start }: LinePosition, { endedMs }: Segment): LineTime =>
  timeAt(lines, start) ?? noteTime(endedMs);

const noteTime = (atMs: number): LineTime => {
  const time = new Date(atMs).toISOString();
  return { time: `${time.slice(0, -1)}000000Z`, atMs: Math.trunc(atMs) };
};

function heldNote(
  text: string,
  atMs: number,
  segment: Segment,
  record: PodRecord,
  block: number,
): HeldLine {
  const { namespace, name: pod, uid: podUid } = record;
  const { container, log, number } = segment;
  const line = { ...noteTime(atMs), namespace, pod, podUid, container, text, isGap: true };
  return { atMs: line.atMs, log, place: [number, block, 0], size: text.length, around: [], line };
}

const heldGap = (
  { text, atMs, after }: ReturnType<typeof missingSegments>[number],
  record: PodRecord,
): HeldLine => heldNote(text, atMs, after, record, Infinity);

/** A context line shared by several matches is returned once, and a matching line is never marked as context. */
function withContext(found: readonly HeldLine[]): readonly FoundLine[] {
  if (found.every(({ around }) => around.length === 0)) return found.map(({ line }) => line);
  const all = new Map<string, HeldLine>();
  const keyOf = ({ log, place }: HeldLine): string => [log, ...place].join();
  for (const { around } of found) for (const one of around) all.set(keyOf(one), one);
  for (const one of found) all.set(keyOf(one), one);
  return [...all.values()].sort(newerFirst).map(({ line }) => line);
}
