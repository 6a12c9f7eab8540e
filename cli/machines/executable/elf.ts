// Reads and extends ELF executables of 64 bits in little-endian order, as described in elf(5).

/** By the field `e_machine`. */
const ARCHITECTURES: ReadonlyMap<number, string> = new Map([
  [62, 'x64'],
  [183, 'arm64'],
]);

/** Offsets in the file's header. */
const E_MACHINE = 0x12;
const E_PHOFF = 0x20;
const E_PHNUM = 0x38;

const PT_LOAD = 1;
const PT_DYNAMIC = 2;
const PT_NOTE = 4;
const PT_PHDR = 6;
const PF_X = 1;
const PF_R = 4;
const PROGRAM_HEADER_BYTES = 56;
const NOTE_HEADER_BYTES = 12;
const NOTE_ALIGNMENT = 4;
const CODE_ALIGNMENT = 16;
/** The largest page size of the supported kernels. */
const PAGE_BYTES = 64 * 1024;

interface Segment {
  readonly type: number;
  readonly flags: number;
  readonly offset: number;
  readonly address: number;
  readonly fileBytes: number;
  readonly memoryBytes: number;
  readonly alignment: number;
}

/** `x64` or `arm64`; undefined for any other file. */
export function architectureOf(file: Buffer): string | undefined {
  const isElf = file.length >= E_MACHINE + 2 && file.toString('latin1', 0, 4) === '\x7fELF';
  return isElf ? ARCHITECTURES.get(file.readUInt16LE(E_MACHINE)) : undefined;
}

export function segmentsOf(elf: Buffer): readonly Segment[] {
  const u64 = (at: number): number => Number(elf.readBigUInt64LE(at));
  return Array.from({ length: elf.readUInt16LE(E_PHNUM) }, (_, index) => {
    const at = u64(E_PHOFF) + index * PROGRAM_HEADER_BYTES;
    return {
      type: elf.readUInt32LE(at),
      flags: elf.readUInt32LE(at + 4),
      offset: u64(at + 8),
      address: u64(at + 16),
      fileBytes: u64(at + 32),
      memoryBytes: u64(at + 40),
      alignment: u64(at + 48),
    };
  });
}

export const dynamicSegmentOf = (elf: Buffer): Segment =>
  segmentsOf(elf).find(({ type }) => type === PT_DYNAMIC)!;

/** Where the bytes at this address are in the file. */
export function offsetOf(elf: Buffer, wanted: number): number {
  const { address, offset } = segmentsOf(elf).find(
    (one) => one.type === PT_LOAD && one.address <= wanted && wanted < one.address + one.fileBytes,
  )!;
  return wanted - address + offset;
}

function encodeSegment(segment: Segment): Buffer {
  const { type, flags, offset, address, fileBytes, memoryBytes, alignment } = segment;
  const header = Buffer.alloc(PROGRAM_HEADER_BYTES);
  header.writeUInt32LE(type, 0);
  header.writeUInt32LE(flags, 4);
  for (const [at, value] of [offset, address, address, fileBytes, memoryBytes, alignment].entries())
    header.writeBigUInt64LE(BigInt(value), 8 + 8 * at);
  return header;
}

const roundUp = (bytes: number, unit: number): number => Math.ceil(bytes / unit) * unit;

/** Changes `elf`: writes the instructions into the padding after the program's own. Returns their address. */
export function appendCode(elf: Buffer, code: Buffer): number {
  const segments = segmentsOf(elf);
  const index = segments.findIndex(({ type, flags }) => type === PT_LOAD && (flags & PF_X) !== 0);
  const text = segments[index]!;
  const next = segments[index + 1]!;
  const start = roundUp(text.fileBytes, CODE_ALIGNMENT);
  const bytes = start + code.length;
  if (text.offset + bytes > next.offset) throw new Error('the executable has no padding for code');
  code.copy(elf, text.offset + start);
  const headerAt = Number(elf.readBigUInt64LE(E_PHOFF)) + index * PROGRAM_HEADER_BYTES;
  encodeSegment({ ...text, fileBytes: bytes, memoryBytes: bytes }).copy(elf, headerAt);
  return text.address + start;
}

function encodeNote(name: string, content: Buffer): Buffer {
  const nameBytes = Buffer.byteLength(name) + 1;
  const contentAt = NOTE_HEADER_BYTES + roundUp(nameBytes, NOTE_ALIGNMENT);
  const note = Buffer.alloc(contentAt + roundUp(content.length, NOTE_ALIGNMENT));
  note.writeUInt32LE(nameBytes, 0);
  note.writeUInt32LE(content.length, 4);
  note.write(name, NOTE_HEADER_BYTES);
  content.copy(note, contentAt);
  return note;
}

/**
 * Returns a copy with a note that is mapped into memory. Nothing of the program moves: a new segment at the end of the
 * file holds the note, and a longer table of program headers.
 */
export function appendNote(elf: Buffer, name: string, content: Buffer): Buffer {
  const segments = segmentsOf(elf);
  const loaded = segments.filter(({ type }) => type === PT_LOAD);
  // Linux before 5.18 finds the table in memory by its offset in the file, so both are equally far from the start.
  const base = loaded[0]!.address - loaded[0]!.offset;
  const ends = loaded.map(({ address, memoryBytes }) => address + memoryBytes - base);
  const start = roundUp(Math.max(elf.length, ...ends), PAGE_BYTES);
  const segmentAt = (type: number, offset: number, bytes: number, alignment: number): Segment => ({
    type,
    flags: PF_R,
    offset,
    address: base + offset,
    fileBytes: bytes,
    memoryBytes: bytes,
    alignment,
  });
  const note = encodeNote(name, content);
  const tableBytes = (segments.length + 2) * PROGRAM_HEADER_BYTES;
  const table = [
    ...segments.map((one) =>
      one.type === PT_PHDR ? segmentAt(PT_PHDR, start, tableBytes, one.alignment) : one,
    ),
    segmentAt(PT_LOAD, start, tableBytes + note.length, loaded[0]!.alignment),
    segmentAt(PT_NOTE, start + tableBytes, note.length, NOTE_ALIGNMENT),
  ];
  const padding = Buffer.alloc(start - elf.length);
  const extended = Buffer.concat([elf, padding, ...table.map(encodeSegment), note]);
  extended.writeBigUInt64LE(BigInt(start), E_PHOFF);
  extended.writeUInt16LE(table.length, E_PHNUM);
  return extended;
}
