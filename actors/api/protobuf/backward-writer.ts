// Writes protobuf backwards, from its end to its beginning, so that a field's content is written before its length is
// needed.

import { int64BoundOf } from '../../../runtime/index.ts';

/** Bytes that grow towards their beginning. */
export interface Backward {
  bytes: Buffer;
  /** Where the written part begins; everything before it is free. */
  start: number;
}

/** The wire types that Kubernetes' messages use. */
export const VARINT = 0;
export const FIXED64 = 1;
export const DELIMITED = 2;

export const writtenBytes = ({ bytes, start }: Backward): number => bytes.length - start;

/** A shared buffer, large enough for most objects. A larger object gets a bigger buffer, which is not retained. */
const usual = Buffer.allocUnsafe(64 * 1024);

/**
 * Returns the bytes that `write` writes. `write` is synchronous, so all calls share one buffer; it must not call this
 * function.
 */
export function written(write: (out: Backward) => void): Uint8Array {
  const out = { bytes: usual, start: usual.length };
  write(out);
  return Uint8Array.prototype.slice.call(out.bytes, out.start);
}

/** Moves the beginning by `size` bytes, which the caller writes at once. */
function grow(out: Backward, size: number): void {
  if (size > out.start) {
    const length = writtenBytes(out);
    const larger = Buffer.allocUnsafe(Math.max(out.bytes.length * 2, length + size));
    out.bytes.copy(larger, larger.length - length, out.start);
    out.bytes = larger;
    out.start = larger.length - length;
  }
  out.start -= size;
}

/** Writes a whole number, in ten bytes if it is negative. */
export function putNumber(out: Backward, value: number): void {
  if (value < 0 || value > Number.MAX_SAFE_INTEGER) {
    putLong(out, int64BoundOf(value) ?? BigInt(value));
    return;
  }
  let size = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) size++;
  grow(out, size);
  let at = out.start;
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) out.bytes[at++] = (rest % 0x80) | 0x80;
  out.bytes[at] = rest;
}

function putLong(out: Backward, value: bigint): void {
  let rest = BigInt.asUintN(64, value);
  const size = Math.ceil(rest.toString(2).length / 7);
  grow(out, size);
  for (let at = out.start; at < out.start + size; at++, rest >>= 7n) {
    out.bytes[at] = Number(rest & 0x7fn) | 0x80;
  }
  out.bytes[out.start + size - 1]! &= 0x7f;
}

export function putDouble(out: Backward, value: number): void {
  grow(out, 8);
  out.bytes.writeDoubleLE(value, out.start);
}

export function putBytes(out: Backward, bytes: Uint8Array): void {
  grow(out, bytes.length);
  out.bytes.set(bytes, out.start);
}

/** Longer strings are encoded by Node's Buffer. For short strings, a loop is cheaper than the call. */
const SHORT_TEXT = 32;

export function putText(out: Backward, text: string): void {
  const { length } = text;
  if (length <= SHORT_TEXT && putAscii(out, text)) return;
  const size = Buffer.byteLength(text);
  grow(out, size);
  out.bytes.write(text, out.start, size);
}

/** Writes an ASCII string. Returns false and writes nothing if the string has other characters. */
function putAscii(out: Backward, text: string): boolean {
  const { length } = text;
  grow(out, length);
  const { bytes, start } = out;
  for (let at = 0; at < length; at++) {
    const code = text.charCodeAt(at);
    if (code >= 0x80) {
      out.start += length;
      return false;
    }
    bytes[start + at] = code;
  }
  return true;
}

/** Writes the number and wire type that go before a value. */
export const putTag = (out: Backward, field: number, wireType: number): void =>
  putNumber(out, field * 8 + wireType);

/** Writes a length-delimited field whose content `put` writes. */
export function putDelimited(out: Backward, field: number, put: () => void): void {
  const before = writtenBytes(out);
  put();
  putNumber(out, writtenBytes(out) - before);
  putTag(out, field, DELIMITED);
}
