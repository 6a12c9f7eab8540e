// Joins the fragments of long lines in a block of a log, so that a search sees whole lines. Pure.
//
// A line belongs to the block in which it begins, and has the time and the position of its first fragment.

import { parseCriLine, recordsOf, type CriStream } from '../../../objects/logs/cri-log.ts';

/** Text beyond this length of a line is not searched. */
const LINE_LIMIT_BYTES = 16 * 1024 * 1024;
/** The next fragment of a line is looked for in this many blocks. One is too few: a file's last block may be tiny. */
export const FRAGMENT_DISTANCE = 2;
const newline = Buffer.from('\n');

/** May be true for a block that only has such text in a line. */
const hasFragments = (block: Buffer): boolean =>
  block.includes('stdout P') || block.includes('stderr P');

/** The streams whose last line in these consecutive blocks is not complete. */
export function openStreams(blocks: readonly Buffer[]): Set<CriStream> {
  const open = new Set<CriStream>();
  for (const block of blocks.some(hasFragments) ? blocks : []) {
    for (const record of recordsOf(block)) {
      const parsed = parseCriLine(record);
      if (parsed?.tag === 'P') open.add(parsed.stream);
      else if (parsed !== undefined) open.delete(parsed.stream);
    }
  }
  return open;
}

function* restOfLine(stream: CriStream, blocks: Iterable<Buffer>): Generator<Buffer> {
  let bytes = 0;
  let distance = 0;
  for (const block of blocks) {
    distance++;
    for (const record of recordsOf(block)) {
      const parsed = parseCriLine(record);
      if (parsed?.stream !== stream) continue;
      yield parsed.text;
      bytes += record.length;
      distance = 0;
      if (parsed.tag === 'F' || bytes >= LINE_LIMIT_BYTES) return;
    }
    if (distance === FRAGMENT_DISTANCE) return;
  }
}

/**
 * One record for each line that begins in `block`. `previous` has the `FRAGMENT_DISTANCE` blocks before it, in order.
 * `following` is called only if a line continues after it.
 */
export function wholeLines(
  block: Buffer,
  previous: readonly Buffer[] = [],
  following: () => Iterable<Buffer> = () => [],
): Buffer {
  const continued = openStreams(previous);
  if (continued.size === 0 && !hasFragments(block)) return block;
  const lines: Buffer[][] = [];
  const open = new Map<CriStream, Buffer[]>();
  for (const record of recordsOf(block)) {
    const parsed = parseCriLine(record);
    if (parsed === undefined) {
      lines.push([record]);
      continue;
    }
    const { stream, tag, text } = parsed;
    if (open.has(stream)) open.get(stream)!.push(text);
    else if (!continued.has(stream)) open.set(stream, lines[lines.push([record]) - 1]!);
    if (tag === 'P') continue;
    open.delete(stream);
    continued.delete(stream);
  }
  for (const [stream, parts] of open) {
    for (const text of restOfLine(stream, following())) parts.push(text);
  }
  return Buffer.concat(lines.flatMap((parts) => [...parts, newline]));
}
