// Presents a log segment as blocks of whole lines, also where a line continues in the next block or the next file.

import { openSegment, type OpenSegment } from './open-segment.ts';
import type { Segment } from './segments.ts';
import { FRAGMENT_DISTANCE, wholeLines } from './whole-lines.ts';

/** A damaged block is reported when it is searched itself. */
export function readOrEmpty(open: Pick<OpenSegment, 'read'>, index: number): Buffer {
  try {
    return open.read(index);
  } catch {
    return Buffer.alloc(0);
  }
}

/** In a replica, a long file is several segments with the same number. */
const inLogOrder = (a: Segment, b: Segment): number =>
  a.number - b.number ||
  a.endedMs - b.endedMs ||
  a.path.localeCompare(b.path, 'en', { numeric: true });

/** The blocks of the segments before or after one, nearest first, up to a gap in the log. */
function* neighbourBlocks(from: Segment, all: readonly Segment[], step: 1 | -1): Generator<Buffer> {
  const ofLog = all.toSorted(inLogOrder);
  for (let at = ofLog.indexOf(from) + step; ofLog[at] !== undefined; at += step) {
    const isAdjacent = Math.abs(ofLog[at]!.number - ofLog[at - step]!.number) <= 1;
    const open = isAdjacent ? openSegment(ofLog[at]!) : undefined;
    if (open === undefined) return;
    try {
      for (let i = 0; i < open.blocks; i++) {
        yield readOrEmpty(open, step === 1 ? i : open.blocks - 1 - i);
      }
    } finally {
      open.close();
    }
  }
}

/** `all` has the segments of the log, `segment` among them. */
export function joinedSegment(
  open: OpenSegment,
  segment: Segment,
  all: readonly Segment[],
): OpenSegment {
  /** A search goes backwards, so the blocks before one are the next that it reads. */
  const recent = new Map<number, Buffer>();
  const readRecent = (index: number): Buffer => {
    const block = recent.getOrInsertComputed(index, () => open.read(index));
    if (recent.size > FRAGMENT_DISTANCE + 1) recent.delete(recent.keys().next().value!);
    return block;
  };
  function* beside(index: number, step: 1 | -1): Generator<Buffer> {
    for (let at = index + step; at >= 0 && at < open.blocks; at += step) {
      yield readOrEmpty(step === 1 ? open : { read: readRecent }, at);
    }
    yield* neighbourBlocks(segment, all, step);
  }
  const read = (index: number): Buffer => {
    const block = readRecent(index);
    const previous: Buffer[] = [];
    for (const one of beside(index, -1)) if (previous.unshift(one) === FRAGMENT_DISTANCE) break;
    return wholeLines(block, previous, () => beside(index, 1));
  };
  return { ...open, read };
}
