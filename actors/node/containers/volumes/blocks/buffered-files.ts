// Sequential, synchronous reading and writing of frames, for the process that scans and fills volumes.

import { readSync, writeSync } from 'node:fs';
import { FRAME_HEAD_BYTES, frameHead } from '../../../../objects/storage/change-stream.ts';

const BUFFER_BYTES = 256 << 10;

export interface Writer {
  readonly write: (bytes: Uint8Array) => void;
  readonly writeJson: (type: number, value: object) => void;
  readonly flush: () => void;
  /** The time spent in writes, which includes waiting for a slow reader. */
  readonly waitedMs: () => number;
}

export function writeAll(file: number, bytes: Uint8Array, position?: number): void {
  for (let done = 0; done < bytes.length;)
    done += writeSync(
      file,
      bytes,
      done,
      bytes.length - done,
      position === undefined ? null : position + done,
    );
}

export function createWriter(file: number): Writer {
  const buffer = Buffer.allocUnsafe(BUFFER_BYTES);
  let length = 0;
  let waitedMs = 0;
  const send = (bytes: Uint8Array): void => {
    const startMs = performance.now();
    writeAll(file, bytes);
    waitedMs += performance.now() - startMs;
  };
  const flush = (): void => {
    send(buffer.subarray(0, length));
    length = 0;
  };
  const write = (bytes: Uint8Array): void => {
    if (length + bytes.length > BUFFER_BYTES) flush();
    if (bytes.length > BUFFER_BYTES) return send(bytes);
    buffer.set(bytes, length);
    length += bytes.length;
  };
  const writeJson = (type: number, value: object): void => {
    const payload = Buffer.from(JSON.stringify(value));
    write(frameHead(type, payload.length));
    write(payload);
  };
  return { write, writeJson, flush, waitedMs: () => waitedMs };
}

export interface Reader {
  /** Throws if the input ends before that. The bytes are valid until the next call. */
  readonly read: (length: number) => Buffer;
  /** Undefined at the end of the input. */
  readonly readFrame: () => { readonly type: number; readonly payload: Buffer } | undefined;
}

export function createReader(file: number): Reader {
  let buffer = Buffer.allocUnsafe(BUFFER_BYTES);
  let start = 0;
  let end = 0;
  const has = (length: number): boolean => {
    if (end - start >= length) return true;
    const next = length > buffer.length ? Buffer.allocUnsafe(length) : buffer;
    end = buffer.copy(next, 0, start, end);
    start = 0;
    buffer = next;
    while (end < length) {
      const count = readSync(file, buffer, end, buffer.length - end, null);
      if (count === 0) return false;
      end += count;
    }
    return true;
  };
  const read = (length: number): Buffer => {
    if (!has(length)) throw new Error('the stream ended early');
    start += length;
    return buffer.subarray(start - length, start);
  };
  return {
    read,
    readFrame: () => {
      if (!has(1)) return undefined;
      const head = read(FRAME_HEAD_BYTES);
      return { type: head[0]!, payload: read(head.readUInt32LE(1)) };
    },
  };
}
