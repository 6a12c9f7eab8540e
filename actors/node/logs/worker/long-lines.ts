// Formats a log line for a search result. A line that is too long is truncated and marked as such.

import { isUtf8 } from 'node:buffer';
import type { FoundLine } from '../found-line.ts';

/** As JSON a line is up to seven times as long, and readers accept at most 1 MiB per document. */
const TEXT_LIMIT_BYTES = 128 * 1024;
/** The most bytes in a UTF-8 character. */
const CHARACTER_BYTES = 4;

/** `size` is that of the text, in bytes. */
export function shownLine(
  line: Buffer,
): Pick<FoundLine, 'text' | 'bytes'> & { readonly size: number } {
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
