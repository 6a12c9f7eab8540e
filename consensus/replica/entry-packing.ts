// Encodes log entries for other replicas, once for all followers that are sent the same ones.
//
//   for each entry: term (48 bits), type (8), length of data (32), data; the index follows from the place

import { bufferOf, SkeinError } from '../../runtime/index.ts';
import type { Entry } from '../raft/types.ts';

const HEADER_BYTES = 11;
const types = ['normal', 'config'] as const;
const nothing = new Uint8Array(0);

export function packEntries(entries: readonly Entry[]): Uint8Array {
  let size = 0;
  for (const { data } of entries) size += HEADER_BYTES + data.length;
  const packed = Buffer.allocUnsafe(size);
  let at = 0;
  for (const { term, type, data } of entries) {
    packed.writeUIntLE(term, at, 6);
    packed[at + 6] = types.indexOf(type);
    packed.writeUInt32LE(data.length, at + 7);
    packed.set(data, at + HEADER_BYTES);
    at += HEADER_BYTES + data.length;
  }
  return packed;
}

/** Reverses `packEntries`; `firstIndex` is the index of the first entry. The data are views. Throws `invalid`. */
export function unpackEntries(packed: Uint8Array, firstIndex: number): Entry[] {
  if (!(packed instanceof Uint8Array)) throw brokenOff();
  const bytes = bufferOf(packed);
  const entries: Entry[] = [];
  let at = 0;
  while (at < bytes.length) {
    const data = at + HEADER_BYTES;
    const end = data <= bytes.length ? data + bytes.readUInt32LE(at + 7) : Infinity;
    const type = types[bytes[at + 6]!];
    if (end > bytes.length || type === undefined) {
      throw brokenOff();
    }
    entries.push({
      index: firstIndex + entries.length,
      term: bytes.readUIntLE(at, 6),
      type,
      data: bytes.subarray(data, end),
    });
    at = end;
  }
  return entries;
}

const brokenOff = (): SkeinError =>
  new SkeinError('invalid', 'packed entries are truncated: do the replicas run the same version?');

/** Encodes entries for followers and caches the last result, since all up-to-date followers get the same entries. */
export function createEntryPacker(): (entries: readonly Entry[]) => Uint8Array {
  let last: { readonly from: Entry; readonly to: Entry; readonly packed: Uint8Array } | undefined;
  return (entries) => {
    const from = entries[0];
    const to = entries.at(-1);
    if (from === undefined || to === undefined) return nothing;
    // If the first and the last entry are the same objects, all entries between them are the same, too.
    if (last?.from !== from || last.to !== to) last = { from, to, packed: packEntries(entries) };
    return last.packed;
  };
}
