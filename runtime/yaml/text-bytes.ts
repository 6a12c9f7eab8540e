// Decodes text files in UTF-8 or UTF-16, with or without a byte-order mark. Pure.

import { failed, ok, SkeinError, type Result } from '../errors.ts';

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

/**
 * Detects the encoding by the byte-order mark, or else by the zero bytes of the first character, which is ASCII in any
 * manifest.
 */
function encodingOf([first, second, third]: Uint8Array): Encoding {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  if (first === 0 && second !== undefined && second !== 0) return 'utf-16be';
  if (second === 0 && first !== undefined && first !== 0 && third !== 0) return 'utf-16le';
  return 'utf-8';
}

/** The line of the first byte that is not valid UTF-8, and the position of the byte. */
function firstForeignByte(bytes: Uint8Array): { readonly line: number; readonly byte: number } {
  const known = new TextDecoder('utf-8').decode(bytes);
  // Each invalid byte appears as one replacement character. The text before it has the same length in bytes as in the
  // file.
  let at = known.indexOf('\ufffd');
  let counted = 0;
  let before = bytes[0] === 0xef ? 3 : 0;
  while (at >= 0) {
    before += Buffer.byteLength(known.slice(counted, at));
    counted = at;
    if (bytes[before] !== 0xef) {
      return { line: known.slice(0, at).split('\n').length, byte: bytes[before] ?? 0 };
    }
    at = known.indexOf('\ufffd', at + 1);
  }
  return { line: 1, byte: bytes[0] ?? 0 };
}

/** Refuses text in a legacy code page, because the code page cannot be determined from the bytes. */
export function decodeText(bytes: Uint8Array): Result<string> {
  const encoding = encodingOf(bytes);
  try {
    return ok(new TextDecoder(encoding, { fatal: true }).decode(bytes));
  } catch {
    if (encoding !== 'utf-8') {
      return failed(
        new SkeinError(
          'invalid',
          `the text is not valid ${encoding.toUpperCase()}: save it as UTF-8`,
        ),
      );
    }
    const { line, byte } = firstForeignByte(bytes);
    return failed(
      new SkeinError(
        'invalid',
        `line ${line} holds the byte 0x${byte.toString(16)}, which is not UTF-8; the file may be in an older encoding such as Windows-1252: save it as UTF-8`,
      ),
    );
  }
}
