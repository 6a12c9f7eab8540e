// Finds the context lines before and after a match, across block boundaries but not beyond the file.

import { lineTest, type LinePosition } from '../line-matcher.ts';
import { readOrEmpty } from './joined-segment.ts';
import type { OpenSegment } from './open-segment.ts';

const everyLine = lineTest({ contains: [], not: [], regexp: [] });

export function linesAround<T>(
  open: Pick<OpenSegment, 'blocks' | 'read'>,
  index: number,
  lines: Buffer,
  { start, end }: LinePosition,
  count: number,
  held: (block: Buffer, position: LinePosition, index: number) => T,
): readonly T[] {
  const take = (block: Buffer, at: number, from: number, wanted: number): readonly T[] => {
    const positions = [...everyLine.find(block.subarray(0, from < 0 ? undefined : from))];
    return positions.slice(-wanted).map((position) => held(block, position, at));
  };
  const before = [...take(lines, index, start, count)];
  for (let at = index - 1; at >= 0 && before.length < count; at--) {
    before.unshift(...take(readOrEmpty(open, at), at, -1, count - before.length));
  }
  const after = [...following(lines, end + 1, count)].map((position) =>
    held(lines, position, index),
  );
  for (let at = index + 1; at < open.blocks && after.length < count; at++) {
    const block = readOrEmpty(open, at);
    const positions = [...following(block, 0, count - after.length)];
    after.push(...positions.map((position) => held(block, position, at)));
  }
  return [...before, ...after];
}

function* following(block: Buffer, from: number, count: number): Generator<LinePosition> {
  let left = count;
  if (from >= block.length) return;
  for (const { start, text, end } of everyLine.find(block.subarray(from))) {
    if (left-- === 0) return;
    yield { start: start + from, text: text + from, end: end + from };
  }
}
