// The V8 code cache of each script, so that a start need not compile the script again.
//
// V8 compares only the length of the script and its own version, and it crashes on damaged code. So a label before the
// code identifies the Node build, the script's source and the code's own bytes.

import { crc32 } from 'node:zlib';

export interface Origin {
  /** Identifies the build of Node. */
  readonly node: string;
  readonly source: Uint8Array;
}

const labelOf = ({ node, source }: Origin, code: Uint8Array): string =>
  `${[node, source, code].map((part) => crc32(part).toString(16).padStart(8, '0')).join('')}\n`;

/** Tells caches of one script apart, without reading all of its source. `tag` is V8's hash of its version and flags. */
export const variantOf = ({ node, source }: Origin, tag: number): string =>
  [crc32(node), source.length, tag].map((part) => part.toString(16)).join('-');

/** V8 needs the code aligned to eight bytes, and copies it otherwise. */
const LABEL_BYTES = 32;

export const cacheOf = (origin: Origin, code: Uint8Array): Buffer =>
  Buffer.concat([Buffer.from(labelOf(origin, code).padStart(LABEL_BYTES)), code]);

/** Undefined if the cache is for another Node or another text, or damaged. */
export function codeIn(cache: Buffer, origin: Origin): Buffer | undefined {
  const code = cache.subarray(LABEL_BYTES);
  const label = cache.toString('latin1', 0, LABEL_BYTES);
  return label === labelOf(origin, code).padStart(LABEL_BYTES) ? code : undefined;
}
