// Reads and removes what an ELF executable imports from shared libraries: its dynamic section, as described in elf(5).

import { dynamicSegmentOf, offsetOf } from './elf.ts';

const DT_NULL = 0;
const DT_NEEDED = 1;
const DT_PLTRELSZ = 2;
const DT_STRTAB = 5;
const DT_SYMTAB = 6;
const DT_JMPREL = 23;
const DT_VERSYM = 0x6ffffff0;
const DT_VERNEED = 0x6ffffffe;
const DT_VERNEEDNUM = 0x6fffffff;

const ENTRY_BYTES = 16;
const RELOCATION_BYTES = 24;
const SYMBOL_BYTES = 24;

/** Offsets in a relocation, a symbol, and an entry of the needed versions. */
const R_SYMBOL = 12;
const ST_OTHER = 5;
const ST_SHNDX = 6;
const ST_VALUE = 8;
const VN_FILE = 4;
const VN_NEXT = 12;

const STV_HIDDEN = 2;
const VER_NDX_GLOBAL = 1;

interface DynamicEntry {
  /** Its offset in the file. */
  readonly at: number;
  readonly tag: number;
  readonly value: number;
}

function entriesOf(elf: Buffer): readonly DynamicEntry[] {
  const entries: DynamicEntry[] = [];
  for (let at = dynamicSegmentOf(elf).offset; ; at += ENTRY_BYTES) {
    const tag = Number(elf.readBigUInt64LE(at));
    if (tag === DT_NULL) return entries;
    entries.push({ at, tag, value: Number(elf.readBigUInt64LE(at + 8)) });
  }
}

const entryOf = (elf: Buffer, tag: number): DynamicEntry =>
  entriesOf(elf).find((entry) => entry.tag === tag)!;

const tableOf = (elf: Buffer, tag: number): number => offsetOf(elf, entryOf(elf, tag).value);

const setValue = (elf: Buffer, { at }: DynamicEntry, value: number): void =>
  void elf.writeBigUInt64LE(BigInt(value), at + 8);

function stringAt(elf: Buffer, index: number): string {
  const at = tableOf(elf, DT_STRTAB) + index;
  return elf.toString('latin1', at, elf.indexOf(0, at));
}

const neededEntries = (elf: Buffer): readonly DynamicEntry[] =>
  entriesOf(elf).filter(({ tag }) => tag === DT_NEEDED);

/** Unlike `ldd`, this works for any processor. */
export const neededLibraries = (elf: Buffer): readonly string[] =>
  neededEntries(elf).map(({ value }) => stringAt(elf, value));

/** Changes `elf` so that the calls of an imported function go to `address` in the executable itself. */
export function defineImport(elf: Buffer, name: string, address: number): void {
  const relocations = tableOf(elf, DT_JMPREL);
  const symbols = tableOf(elf, DT_SYMTAB);
  const length = entryOf(elf, DT_PLTRELSZ).value / RELOCATION_BYTES;
  const index = Array.from({ length }, (_, at) =>
    elf.readUInt32LE(relocations + at * RELOCATION_BYTES + R_SYMBOL),
  ).find((symbol) => stringAt(elf, elf.readUInt32LE(symbols + symbol * SYMBOL_BYTES)) === name);
  if (index === undefined) throw new Error(`the executable does not import ${name}`);
  const symbol = symbols + index * SYMBOL_BYTES;
  // The loader looks up no hidden symbol. Any section makes the address relative to the executable's base.
  elf.writeUInt8(STV_HIDDEN, symbol + ST_OTHER);
  elf.writeUInt16LE(1, symbol + ST_SHNDX);
  elf.writeBigUInt64LE(BigInt(address), symbol + ST_VALUE);
  elf.writeUInt16LE(VER_NDX_GLOBAL, tableOf(elf, DT_VERSYM) + 2 * index);
}

/** The needed versions are a linked list, with an entry for each library. */
function removeNeededVersions(elf: Buffer, library: string): void {
  const first = entryOf(elf, DT_VERNEED);
  const count = entryOf(elf, DT_VERNEEDNUM);
  const nextOf = (at: number): number => elf.readUInt32LE(at + VN_NEXT);
  let previous: number | undefined;
  let at = offsetOf(elf, first.value);
  while (stringAt(elf, elf.readUInt32LE(at + VN_FILE)) !== library) {
    if (nextOf(at) === 0) return;
    previous = at;
    at += nextOf(at);
  }
  if (previous === undefined) setValue(elf, first, first.value + nextOf(at));
  else elf.writeUInt32LE(nextOf(at) === 0 ? 0 : at + nextOf(at) - previous, previous + VN_NEXT);
  setValue(elf, count, count.value - 1);
}

/** Changes `elf` so that it does not load the library. It must import nothing from it. */
export function removeLibrary(elf: Buffer, library: string): void {
  const needed = neededEntries(elf).find(({ value }) => stringAt(elf, value) === library);
  if (needed === undefined) throw new Error(`the executable does not need ${library}`);
  removeNeededVersions(elf, library);
  // The later entries move up, with the one that ends them.
  const end = entriesOf(elf).at(-1)!.at + 2 * ENTRY_BYTES;
  elf.copyWithin(needed.at, needed.at + ENTRY_BYTES, end);
}
