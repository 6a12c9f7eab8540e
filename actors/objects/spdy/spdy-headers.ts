// Encodes and decodes SPDY/3 header blocks: names and values, compressed with one zlib stream per direction.

import { Deflate, Inflate, Z_SYNC_FLUSH } from 'pako';
import { SkeinError } from '../../../runtime/index.ts';
import { SPDY_DICTIONARY } from './spdy-dictionary.ts';

/** The most bytes of a decompressed block; clients of this API send a few hundred. */
const BLOCK_LIMIT_BYTES = 16 * 1024;

/** The most names in one block. */
const HEADERS_LIMIT = 64;

/** Values by lower-case name; several values of one name are joined by a NUL. */
export type SpdyHeaders = ReadonlyMap<string, string>;

const malformed = (why: string): SkeinError => new SkeinError('invalid', `SPDY headers: ${why}`);

function parsePairs(block: Buffer): SpdyHeaders {
  let at = 0;
  const number = (): number => {
    if (at + 4 > block.length) throw malformed('the block ends inside a length');
    at += 4;
    return block.readUInt32BE(at - 4);
  };
  const text = (): string => {
    const length = number();
    if (length > block.length - at)
      throw malformed(`the block ends inside a string of ${length} bytes`);
    at += length;
    return block.toString('utf8', at - length, at);
  };
  const count = number();
  if (count > HEADERS_LIMIT) throw malformed(`${count} headers; ${HEADERS_LIMIT} are allowed`);
  const headers = new Map<string, string>();
  for (let i = 0; i < count; i++) {
    const name = text().toLowerCase();
    if (name === '' || headers.has(name))
      throw malformed(`the name ${JSON.stringify(name)} is empty or repeated`);
    headers.set(name, text());
  }
  if (at !== block.length) throw malformed(`${block.length - at} bytes follow the last header`);
  return headers;
}

/**
 * Decodes the blocks of one direction, in order. Throws `invalid` for a malformed block, and stops decompressing at
 * the limit.
 */
export function createHeaderReader(): (block: Buffer) => SpdyHeaders {
  const inflate = new Inflate({ dictionary: SPDY_DICTIONARY, chunkSize: 4_096 });
  let chunks: Buffer[] = [];
  let length = 0;
  inflate.onData = (chunk) => {
    length += chunk.length;
    if (length > BLOCK_LIMIT_BYTES) throw malformed(`a block over ${BLOCK_LIMIT_BYTES} bytes`);
    chunks.push(Buffer.from(chunk));
  };
  return (block) => {
    chunks = [];
    length = 0;
    if (!inflate.push(block, Z_SYNC_FLUSH) || inflate.err !== 0) {
      throw malformed(`not compressed as SPDY/3 requires (zlib ${inflate.err})`);
    }
    return parsePairs(Buffer.concat(chunks));
  };
}

/** Encodes the blocks of one direction, in order. */
export function createHeaderWriter(): (headers: SpdyHeaders) => Buffer {
  const deflate = new Deflate({ dictionary: SPDY_DICTIONARY });
  let chunks: Buffer[] = [];
  deflate.onData = (chunk) => chunks.push(Buffer.from(chunk));
  const lengthAndText = (text: string): Buffer => {
    const bytes = Buffer.from(`\0\0\0\0${text}`);
    bytes.writeUInt32BE(bytes.length - 4, 0);
    return bytes;
  };
  return (headers) => {
    chunks = [];
    const count = Buffer.alloc(4);
    count.writeUInt32BE(headers.size, 0);
    deflate.push(Buffer.concat([count, ...[...headers].flat().map(lengthAndText)]), Z_SYNC_FLUSH);
    return Buffer.concat(chunks);
  };
}
