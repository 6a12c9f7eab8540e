// String literals in a query: in double or single quotes with Go's escapes, in backquotes without any.

import { errorAt } from '../query-error.ts';

const plain: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
};

/** After a backslash: a byte as two hexadecimal or three octal digits, or a character by its code point. */
const bytes = /x([\da-fA-F]{2})|([0-3][0-7]{2})/y;
const letter = /u([\da-fA-F]{4})|U([\da-fA-F]{8})/y;

interface Piece {
  readonly bytes: readonly number[];
  readonly length: number;
}

const utf8 = new TextEncoder();

function escaped(text: string, at: number, quote: string): Piece {
  const next = text[at] ?? '';
  if (next === quote) return { bytes: [...utf8.encode(next)], length: 1 };
  if (Object.hasOwn(plain, next)) return { bytes: [...utf8.encode(plain[next])], length: 1 };
  bytes.lastIndex = at;
  const byte = bytes.exec(text);
  if (byte !== null) {
    const value = byte[1] === undefined ? parseInt(byte[2]!, 8) : parseInt(byte[1], 16);
    return { bytes: [value], length: byte[0].length };
  }
  letter.lastIndex = at;
  const found = letter.exec(text);
  const point = parseInt(found?.[1] ?? found?.[2] ?? '', 16);
  if (found === null || point > 0x10ffff || (point >= 0xd800 && point < 0xe000)) {
    throw errorAt(text, at - 1, `\\${next} is not a valid escape: write \\\\ for a backslash`);
  }
  return { bytes: [...utf8.encode(String.fromCodePoint(point))], length: found[0].length };
}

/** Reads the string literal whose opening quote is at `start`. Returns its value and the position after it. */
export function readString(text: string, start: number): { value: string; end: number } {
  const quote = text[start]!;
  const unfinished = () => errorAt(text, start, `the string has no closing ${quote}`);
  if (quote === '`') {
    const end = text.indexOf('`', start + 1);
    if (end === -1) throw unfinished();
    return { value: text.slice(start + 1, end), end: end + 1 };
  }
  const parts: Uint8Array[] = [];
  let at = start + 1;
  for (let from = at; ; at++) {
    const next = text[at];
    if (next === undefined || next === '\n') throw unfinished();
    if (next !== quote && next !== '\\') continue;
    parts.push(utf8.encode(text.slice(from, at)));
    if (next === quote) break;
    const piece = escaped(text, at + 1, quote);
    parts.push(Uint8Array.from(piece.bytes));
    at += piece.length;
    from = at + 1;
  }
  const whole = Buffer.concat(parts);
  const value = whole.toString('utf8');
  if (!whole.equals(Buffer.from(value))) throw errorAt(text, start, 'the string is not UTF-8');
  return { value, end: at + 1 };
}
