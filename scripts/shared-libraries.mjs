// Reads the shared libraries that an ELF executable needs (DT_NEEDED). Unlike `ldd`, it works for any processor.

import { segmentsOf } from '../dist/cli/machines/executable/elf.js';

/** glibc, libgcc and libstdc++: apt itself needs them, so every Debian has them. */
const MINIMAL_SYSTEM = /^(ld-linux-[\w-]+|lib(c|m|dl|pthread|rt|gcc_s|stdc\+\+))\.so\.\d+$/;

const PT_LOAD = 1;
const PT_DYNAMIC = 2;
const DT_NULL = 0;
const DT_NEEDED = 1;
const DT_STRTAB = 5;

/** @param {Buffer} elf 64-bit and little-endian @returns {string[]} */
function neededLibraries(elf) {
  const u64 = (at) => Number(elf.readBigUInt64LE(at));
  const segments = segmentsOf(elf);
  const dynamic = segments.find(({ type }) => type === PT_DYNAMIC);
  const entries = [];
  for (let at = dynamic.offset; u64(at) !== DT_NULL; at += 16) {
    entries.push({ tag: u64(at), value: u64(at + 8) });
  }
  const table = entries.find(({ tag }) => tag === DT_STRTAB).value;
  const loaded = segments.find(
    ({ type, address, fileBytes }) =>
      type === PT_LOAD && address <= table && table < address + fileBytes,
  );
  return entries
    .filter(({ tag }) => tag === DT_NEEDED)
    .map(({ value }) => table - loaded.address + loaded.offset + value)
    .map((at) => elf.toString('latin1', at, elf.indexOf(0, at)));
}

/** @param {Buffer} elf @returns {string[]} the libraries it needs that a minimal system lacks */
export const extraLibraries = (elf) =>
  neededLibraries(elf).filter((name) => !MINIMAL_SYSTEM.test(name));
