// Finds a file in a tar archive that is in memory.

import { checkedArchive } from '../../storage/tar-entries.ts';

const BLOCK_BYTES = 512;

export interface TarMember {
  readonly name: string;
  readonly content: Buffer;
}

/** The first file whose name matches; undefined if there is none, or if it is cut off. */
export async function findMember(
  tar: Buffer,
  pattern: RegExp,
  shown: string,
): Promise<TarMember | undefined> {
  let offset = 0;
  let found: { readonly name: string; readonly start: number; readonly end: number } | undefined;
  // An entry is reported during the block that ends its header.
  async function* blocks(): AsyncGenerator<Uint8Array> {
    while (offset < tar.length) {
      offset += BLOCK_BYTES;
      yield tar.subarray(offset - BLOCK_BYTES, offset);
    }
  }
  const read = checkedArchive(blocks(), shown, ({ name, sizeBytes }) => {
    if (pattern.test(name)) found = { name, start: offset, end: offset + sizeBytes };
  });
  while (found === undefined && (await read.next()).done !== true);
  if (found === undefined || found.end > tar.length) return undefined;
  return { name: found.name, content: tar.subarray(found.start, found.end) };
}
